/** What the agent refuses to do to a service's files, and who can read them. */
import { chmod, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { AgentMemory } from '../../../src/daemons/file-agent/memory.js'
import { putInPlace } from '../../../src/daemons/file-agent/put-in-place.js'
import { readPlan } from '../../../src/daemons/file-agent/read-plan.js'
import { renderFiles } from '../../../src/daemons/file-agent/render-files.js'
import { Validator } from '../../../src/daemons/file-agent/validator.js'
import type { Json } from '../../../src/core/signing/index.js'

async function agentOf(t: Test, files: string) {
  const folder = t.testdir({
    peers: '{{ each /app/peers/ }}\n{{ value }}\n{{ else }}\n\n{{ end }}\n',
    key: '{{ /app/key }}',
    'plan.yaml': `service: app\nreload: [reload]\nfiles: [${files}]`,
  })
  const at = (name: string) => path.join(folder, name)
  const plan = await readPlan(at('plan.yaml'))
  const memory = await AgentMemory.open(plan.memory, ['x'])
  return {
    at,
    modeOf: async (name: string) => (await stat(at(name))).mode & 0o777,
    /** Returns the warnings. */
    install: async (
      given: Readonly<Record<string, Json>>,
      opened: readonly string[] = [],
      failure: string | null = null,
    ) => {
      const warnings: string[] = []
      const values = new Map(Object.entries(given))
      const failures = failure === null ? [] : [{ how: failure }]
      const options = { plan, memory, run: () => Promise.resolve(failures.pop() ?? null) }
      const secrets = new Map(opened.map((path) => [path, { kind: 'opened' } as const]))
      await putInPlace(options, { values, secrets }, (text) => warnings.push(text))
      return warnings.join('\n')
    },
  }
}

await t.test('an empty file replaces no good one, and then no other file changes', async (t) => {
  const { at, install } = await agentOf(t, '{template: key, to: k}, {template: peers, to: p}')
  t.match(await install({ '/app/key': 'a' }), /p is empty.*allowEmpty/, 'nothing is lost yet')
  await install({ '/app/key': 'b', '/app/peers/a': 1 })
  const refusal = { code: 'INPUT_INVALID', message: /p would become empty.*allowEmpty: true/ }
  await t.rejects(install({ '/app/key': 'c' }), refusal)
  t.equal(await readFile(at('k'), 'utf8'), 'b')
  t.equal(await readFile(at('p'), 'utf8'), '1\n')
  await writeFile(at('p'), '')
  await install({ '/app/key': 'c' })
  t.equal(await readFile(at('k'), 'utf8'), 'c', 'emptying it by hand lets the change through')
})

await t.test('a plan can allow an empty file', async (t) => {
  const { at, install } = await agentOf(t, '{template: peers, to: p, allowEmpty: true}')
  await install({ '/app/peers/a': 1 })
  t.equal(await install({}), '')
  t.equal(await readFile(at('p'), 'utf8'), '\n')
})

await t.test('only its owner can read a new file with an opened secret', async (t) => {
  const files = '{template: key, to: k}, {template: key, to: m, mode: "0644"}'
  const { at, install, modeOf } = await agentOf(t, `${files}, {template: peers, to: p}`)
  const values = { '/app/key': 'secret', '/app/peers/a': 1 }
  t.equal(await install(values, ['/app/key']), '')
  const modes = await Promise.all(['k', 'm', 'p', 'plan.yaml.memory'].map(modeOf))
  t.strictSame(modes, [0o600, 0o644, 0o644, 0o600])

  await rm(at('k'))
  await t.rejects(install({ ...values, '/app/key': 'plain' }, [], 'failed'), /Restored/)
  t.equal(await readFile(at('k'), 'utf8'), 'secret')
  t.equal(await modeOf('k'), 0o600, 'also when it comes back from the memory')

  await chmod(at('k'), 0o640)
  t.equal(await install(values, ['/app/key']), '')
  await chmod(at('k'), 0o644)
  t.match(await install(values, ['/app/key']), /k holds an opened secret, and every user can read/)
  t.equal(await modeOf('k'), 0o644, 'the service may need that')
  await t.rejects(install({ ...values, '/app/key': 'next' }, ['/app/key']), /k would get an opened/)
  t.strictSame(
    [await readFile(at('k'), 'utf8'), await readFile(at('m'), 'utf8')],
    ['secret', 'secret'],
  )
  await chmod(at('k'), 0o640)
  await install({ ...values, '/app/key': 'next' }, ['/app/key'])
  t.equal(await readFile(at('m'), 'utf8'), 'next', 'its plan names the mode')
})

await t.test('the check gets the real secret, which stays in no message or folder', async (t) => {
  const folder = t.testdir({
    key: 'old',
    lint: 'pwd >"$0.folder"; od -c key; ! grep tiger key',
    'plan.yaml': `service: app\nfiles: [{from: /app/key, to: key}]\ncheck: {name: lint, run: [sh, ${t.testdirName}/lint]}`,
  })
  const plan = await readPlan(path.join(folder, 'plan.yaml'))
  const options = {
    plan,
    memory: await AgentMemory.open(plan.memory, ['x']),
    variables: process.env,
  }
  const values = new Map([['/app/key', 'tiger']])
  const files = renderFiles(plan, { values, secrets: new Map([['/app/key', { kind: 'opened' }]]) })
  t.has(plan.check && (await new Validator(plan.check, options).objectTo(files, values)), {
    text: 'The check lint failed with exit code 1 (its output is withheld, because it may quote secrets).',
  })
  const used = await readFile(path.join(folder, 'lint.folder'), 'utf8')
  await t.rejects(readdir(used.trim()), { code: 'ENOENT' })
})
