/** Files that a plan names with `from`, without a template. */
import path from 'node:path'
import t, { type Test } from 'tap'
import { readFile, writeFile } from 'node:fs/promises'
import { markSealed, sealedIn } from '../../../src/client/api/secrets/sealed-mark.js'
import { AgentMemory } from '../../../src/daemons/file-agent/memory.js'
import { readPlan } from '../../../src/daemons/file-agent/read-plan.js'
import { openValues, renderFiles } from '../../../src/daemons/file-agent/render-files.js'
import type { Json } from '../../../src/core/signing/index.js'

const values = new Map<string, Json>([
  ['/app/~layout', { order: { '': ['port', 'mail'] } }],
  ['/app/port', 80],
  ['/app/mail/host', 'mx'],
  ['/text', '{ "a":1 }\r\n\n'],
  ['/plain', { ciphertext: 'YQ==', keyReference: 'age:x' }],
  ['/twice/~layout/a', 1],
  ['/twice/~7Elayout/b', 1],
  ['/object', { a: 1 }],
  ['/keys/a', markSealed({ ciphertext: 'YQ==', keyReference: 'age:x' })],
])

function renderer(t: Test): (entry: string) => Promise<string | undefined> {
  const file = path.join(t.testdir(), 'plan.yaml')
  return async (entry) => {
    await writeFile(file, `service: app\nfiles: [{${entry}}]`)
    const plan = await readPlan(file)
    return renderFiles(plan, await openValues(plan, { revision: 1, values }))[0]?.text
  }
}

await t.test('the format comes from the plan, or from the name of the file', async (t) => {
  const render = renderer(t)
  for (const [entry, expected] of [
    ['from: /app/, to: a.yml', 'port: 80\nmail:\n  host: mx\n'],
    ['from: /app/, to: a.conf, format: yaml', 'port: 80\nmail:\n  host: mx\n'],
    ['from: /app/mail/, to: a.properties', 'host=mx\n'],
    ['from: /object, to: a.yaml', 'a: 1\n'],
    ['from: /text, to: a.json', '{ "a":1 }\r\n\n'],
    ['from: /none, to: a.txt, allowEmpty: true', ''],
    ['from: /none/, to: a.json, allowEmpty: true', '{}\n'],
  ] as const) {
    t.equal(await render(entry), expected, entry)
  }
})

await t.test('what gives no good file is refused', async (t) => {
  const render = renderer(t)
  for (const [entry, message] of [
    ['from: /none/, to: a.json', /Nothing is set at \/none\//],
    ['from: /app, to: a.json', /Nothing is set at \/app,/],
    ['from: /keys/, to: a.json', /\/keys\/a is sealed/],
    ['from: /keys/a, to: a.txt', /\/keys\/a is sealed/],
    ['from: /app/, to: a.conf', /files\[0\]\.format must be one of json, /],
    ['from: /app/, to: a.json, format: text', /format must be one of/],
    ['from: /text, to: a.json, format: xml', /format must be one of .*text/],
    ['from: app/, to: a.json', /from is not a path/],
    ['from: /app/, to: a.json, template: t', /cannot go with a template/],
    ['from: /app/, to: a.json, allowEmpty: yes', /allowEmpty must be true or false/],
  ] as const) {
    await t.rejects(render(entry), { message }, entry)
  }
})

await t.test('two folders with one name are refused', async (t) => {
  await t.rejects(renderer(t)('from: /twice/, to: a.json'), { message: /both have the name/ })
})

await t.test(
  'the memory knows what was signed as sealed, and an older one still opens',
  async (t) => {
    const file = path.join(t.testdir(), 'memory.json')
    const sealedPaths = async (): Promise<string[]> =>
      [...((await AgentMemory.open(file, [])).configuration?.values ?? [])].flatMap(([at, value]) =>
        sealedIn(value) ? at : [],
      )
    const memory = await AgentMemory.open(file, [])
    memory.learn({ revision: 1, values })
    await memory.keep()
    t.strictSame(await sealedPaths(), ['/keys/a'])
    await writeFile(file, (await readFile(file, 'utf8')).replace(/,"signed":\{.*?\}/, ''))
    t.strictSame(await sealedPaths(), ['/plain', '/keys/a'])
  },
)

await t.test('a secret adds no setting to an INI file', async (t) => {
  const file = path.join(t.testdir({ tag: 'key = {{ ini /db/key }}' }), 'plan.yaml')
  const render = async (entry: string, secret: Json, opened = ['/db/key']) => {
    await writeFile(file, `service: db\nfiles: [{${entry}}]`)
    const secrets = new Map(opened.map((at) => [at, { kind: 'opened' } as const]))
    return renderFiles(await readPlan(file), { values: new Map([['/db/key', secret]]), secrets })[0]
      ?.text
  }
  const refusal = { message: /^The secret at \/db\/key has a further line/ }
  await t.rejects(render('from: /db/, to: php.ini', 'x\ndisplay_errors = On'), refusal)
  await t.rejects(render('from: /db/, to: a, format: ini', { a: 'x\n[client]' }), refusal)
  await t.rejects(render('template: tag, to: my.cnf', 'x\nskip-grant-tables'), refusal)
  const pem = '-----BEGIN KEY-----\nYQ==\n-----END KEY-----'
  t.match(await render('from: /db/, to: a.ini', pem), '    YQ==\n')
  t.match(await render('from: /db/, to: a.yaml', 'x\na = 1'), 'a = 1')
  t.equal(await render('from: /db/key, to: a.ini', '[x]\na = 1'), '[x]\na = 1')
  t.match(await render('from: /db/, to: a.ini', 'x\na = 1', []), 'a = 1', 'approvers saw this one')
})
