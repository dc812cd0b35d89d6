/** The linter splits several assignments in one statement, unless that could change what they do. */
import { ESLint } from 'eslint'
import t from 'tap'
import { repositoryRoot } from '../support/repository.js'

const eslint = new ESLint({
  cwd: repositoryRoot,
  fix: ({ ruleId }) => ruleId === 'local/one-assignment',
})

async function outcomeOf(code: string): Promise<string> {
  const [result] = await eslint.lintText(code, { filePath: 'scripts/example.js' })
  if (result!.messages.some(({ ruleId }) => ruleId === 'local/one-assignment')) return 'refused'
  return result!.output?.replaceAll('\n', ' ') ?? 'allowed'
}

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
  for (const [code, outcome] of cases) t.equal(await outcomeOf(code), outcome, code)
})
