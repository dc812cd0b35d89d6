// @integration
/** The parts of the check runner that need no cluster. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { cleanLines, shortened } from '../../../src/daemons/output-text.js'
import { coveringPaths } from '../../../src/daemons/runner/read-values.js'
import { runCommand } from '../../../src/daemons/sandbox/run-command.js'
import { readPlan } from '../../../src/daemons/file-agent/read-plan.js'
import { parseTemplate } from '../../../src/daemons/file-agent/template.js'
import type { Json } from '../../../src/core/signing/index.js'

const folder = t.testdir({ template: 'text' })

const shell = (script: string, timeoutMs = 300_000) =>
  runCommand(
    { program: 'sh', parameters: ['-c', script], timeoutMs },
    { folder, variables: { PATH: process.env['PATH'] }, signal: new AbortController().signal },
  )

await t.test('only exit code 0 is a pass, and only the content can cause a fail', async (t) => {
  for (const [script, ending] of [
    ['exit 0', 'passed'],
    ['exit 1', 'failed'],
    ['kill -USR1 $$', 'failed'],
    ['exit 75', 'trouble'],
    ['no-such-program', 'trouble'],
    ['kill -TERM $$', 'trouble'],
  ] as const) {
    t.equal((await shell(script)).ending, ending, script)
  }
  t.has(await shell('sleep 600', 50), { ending: 'failed', how: 'timed out after 0.05 s' })
})

await t.test(
  'the children of a command end with it',
  { skip: process.platform !== 'linux' },
  async (t) => {
    const { ending, output } = await shell('sleep 600 & echo $!')
    t.equal(ending, 'passed')
    const state = () => readFile(`/proc/${output.trim()}/stat`, 'utf8').catch(() => ') Z')
    while (!(await state()).includes(') Z')) await delay(20)
    t.match(await state(), ') Z', 'gone, or dead and not collected yet')
  },
)

await t.test('of a long output, whole lines of both ends are kept', async (t) => {
  const { output } = await shell('echo first; yes middle | head -n 500000; echo last')
  t.ok(output.length <= 8200)
  t.strictSame([...new Set(output.trimEnd().split('\n'))], ['first', 'middle', '...', 'last'])
})

await t.test('output loses escapes and secrets', (t) => {
  const values = new Map<string, Json>([['/db', { host: 'db.example', password: 'tr0ub4dor x' }]])
  const token = ['ghp', 'Zx81kQp0Lm27VbNc94RtYw35HsDf60GjAe12'].join('_')
  const marker = 'PRIVATE KEY-----'
  for (const [output, expected] of [
    ['\u001b[31mred\u001b[0m\r\n\n\u001b]0;title\u0007a\u202eb\u0000\tc', ['red', 'ab c']],
    ['cannot log in to db.example with tr0ub4dor x', ['cannot log in to db.example with (secret)']],
    [`unknown directive "${token}" in a.conf:3`, ['unknown directive "(secret)" in a.conf:3']],
    [`a\n-----BEGIN ${marker}\nMC4C\n-----END ${marker}\nb`, ['a', '(secret)', 'b']],
    ['/etc/nginx/conf.d/shop.conf:12', ['/etc/nginx/conf.d/shop.conf:12']],
  ] as const) {
    t.strictSame(cleanLines(output, values), expected)
  }
  t.equal(shortened('é'.repeat(100), 20), 'éééé ... ééé')
  t.end()
})

await t.test('a result names what the templates read, as exactly as its limit allows', (t) => {
  const template = parseTemplate('{{ /a/b/c }}{{ /a/b/d }}{{ json /a/e/ }}{{ /f }}', '')
  const paths = (countMax: number) => coveringPaths(template.reads, countMax)
  t.strictSame(paths(4), ['/a/b/c', '/a/b/d', '/a/e', '/f'])
  t.strictSame(paths(3), ['/a/b', '/a/e', '/f'])
  t.strictSame(paths(1), ['/'])
  t.end()
})

await t.test('files keep their places relative to each other', async (t) => {
  for (const [targets, names] of [
    [['/etc/x/a.conf'], ['a.conf']],
    [
      ['/etc/x/a.conf', '/etc/x/d/b.conf'],
      ['a.conf', 'd/b.conf'],
    ],
    [
      ['/etc/a.conf', '/run/a.conf'],
      ['etc/a.conf', 'run/a.conf'],
    ],
  ] as const) {
    const files = targets.map((to) => ({ template: 'template', to }))
    const file = path.join(folder, 'plan.json')
    await writeFile(file, JSON.stringify({ service: 's', files, check: { name: 'c', run: ['c'] } }))
    t.strictSame((await readPlan(file)).check?.names, names)
  }
})
