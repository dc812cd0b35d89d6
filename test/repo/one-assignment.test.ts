/** The linter splits several assignments in one statement, unless that could change what they do. */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { lint } from './check-programs.js'

await t.test('several assignments are split, refused or allowed', async (t) => {
  const cases: readonly (readonly [code: string, outcome: string])[] = [
    ['const [a, b] = [f(), g()]', 'const a = f(); const b = g();'],
    ['export const [a, { b }] = [1, c]', 'export const a = 1; export const { b } = c;'],
    ['let a = 1, b = 2', 'let a = 1; let b = 2;'],
    ['if (x) [a, b.c] = [f(), 2]', 'if (x) {a = f(); b.c = 2}'],
    ['[a, b] = [1, f()]', 'refused'],
    ['a = b = 1', 'refused'],
    ['const [a = 1, b] = [c, d]', 'refused'],
    ['const [a, b] = [1, /* why */ 2]', 'refused'],
    ['for (let [a, b] = [1, 2]; ; );', 'refused'],
    ['for (let a = 1, b = 2; ; );', 'allowed'],
    ['[a, b] = [b, a]', 'allowed'],
    ['const [a, b] = pair', 'allowed'],
    ['const [a, b] = [c, ...d]', 'allowed'],
  ]
  const directory = t.testdir()
  // No other rule that has a fix is on for `.mjs` files.
  const files = Object.fromEntries(cases.map(([code], n) => [`${n}.mjs`, code]))
  const found = lint(directory, files, '--fix')
  for (const [n, [code, outcome]] of cases.entries()) {
    const fixed = readFileSync(path.join(directory, `${n}.mjs`), 'utf8').replaceAll('\n', ' ')
    const isRefused = found.has(`${n}.mjs:1 local/one-assignment`)
    t.equal(isRefused ? 'refused' : fixed === code ? 'allowed' : fixed, outcome, code)
  }
})
