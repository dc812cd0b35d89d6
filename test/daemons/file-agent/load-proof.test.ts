// @integration
/** The stamp of a plan's files, and a service that shows it by a command. */
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { LoadProof } from '../../../src/daemons/file-agent/load-proof.js'
import { readPlan, type AgentPlan } from '../../../src/daemons/file-agent/read-plan.js'
import { contentOf, renderFiles } from '../../../src/daemons/file-agent/render-files.js'
import {
  blankStamp,
  findStamp,
  openStampKey,
  stampKeyFileOf,
} from '../../../src/daemons/file-agent/stamp.js'

const stampKey = Buffer.alloc(32, 1)

function planIn(t: Test, template = '{{ stamp }}'): Promise<AgentPlan> {
  const files = [
    { template: 'template', to: 'conf' },
    { from: '/shop/a', to: 'a' },
  ]
  const plan = { service: 'shop', files, loaded: ['cat', 'running'], timeout: '2s' }
  return readPlan(
    path.join(t.testdir({ template, 'plan.json': JSON.stringify(plan) }), 'plan.json'),
  )
}

function render(plan: AgentPlan, a: string, unread = ''): readonly Buffer[] {
  const values = new Map(Object.entries({ '/shop/a': a, '/shop/unread': unread }))
  return renderFiles(plan, { values, secrets: new Map() }).map(contentOf)
}

await t.test('the stamp depends on all files and on the key, and on nothing else', async (t) => {
  const keyless = await planIn(t)
  const plan = { ...keyless, stampKey }
  const stamp = String(render(plan, 'one')[0])
  t.equal(String(render(plan, 'one', 'other')[0]), stamp)
  t.not(String(render(plan, 'two')[0]), stamp)
  t.not(String(render({ ...plan, stampKey: Buffer.alloc(32, 2) }, 'one')[0]), stamp)
  t.equal(String(render(keyless, 'one')[0]), blankStamp, 'checks and trials have no key')
  const next = render(plan, stamp)
  t.equal(findStamp(stampKey, next), String(next[0]), 'a value cannot pass for the stamp')
})

await t.test('the key is private and lasts, and the agent can do without its file', async (t) => {
  const memory = path.join(t.testdir({ memory: '' }), 'memory')
  const warnings: string[] = []
  const open = (file: string) => openStampKey(file, (text) => void warnings.push(text))
  t.same(await open(memory), await open(memory))
  t.equal(statSync(stampKeyFileOf(memory)).mode & 0o777, 0o600)
  t.equal((await open(path.join(memory, 'below-a-file'))).length, 32)
  t.match(warnings, [/cannot be written.*changes with each start/])
})

await t.test('a plan cannot ask for a stamp that no file has', async (t) => {
  await t.rejects(planIn(t, 'text'), { message: /loaded needs a template/ })
})

await t.test('files count as loaded only when the command prints their stamp', async (t) => {
  const plan = { ...(await planIn(t)), stampKey }
  const folder = path.dirname(plan.memory)
  const conf = path.join(folder, 'conf')
  const reports: boolean[] = []
  const memory = { hasReplaced: false, learnReplaced: () => undefined }
  const options = { plan, memory, variables: process.env, isOnce: false, warn: () => undefined }
  const proof = new LoadProof(options, (isOnlyWritten) => void reports.push(isOnlyWritten))
  t.teardown(() => proof.stop())
  async function install(text: string, script: string): Promise<unknown> {
    proof.beforeWrite()
    writeFileSync(conf, text)
    const failure = await proof.reload({
      program: 'sh',
      parameters: ['-c', script],
      folder,
      timeoutMs: 30_000,
    })
    await proof.afterInstall()
    return [failure?.how ?? null, reports.at(-1)]
  }
  t.same(await install('older than the tag', 'true'), [null, true])
  const amidMuch = '(seq 50000; cat conf; seq 50000) >running'
  t.same(await install(String(render(plan, 'one')[0]), amidMuch), [null, false])
  t.match(await install(String(render(plan, 'two')[0]), 'true'), [/not confirmed in 2 s/, true])
  writeFileSync(path.join(folder, 'running'), readFileSync(conf))
  while (reports.at(-1) === true) await delay(50)
  t.pass('a service may load them later by itself')
})
