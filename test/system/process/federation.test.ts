// @slow
/** Two real clusters: what takes effect in one is brought to the other, which needs neither its word nor its life. */
import path from 'node:path'
import t from 'tap'
import { runProgram } from '../../../cluster/harness/program.js'
import { ProcessCluster, type Outcome } from '../../../cluster/harness/process-cluster.js'
import type { Json } from '../../../src/signing/index.js'

const [eu, us] = await Promise.all([ProcessCluster.open(), ProcessCluster.open()])
t.teardown(() => Promise.all([eu.close(), us.close()]))

/** One look of a courier in `us`; each line that it says. */
async function look(from: string): Promise<readonly Outcome[]> {
  const words = ['federate', `eu=${from}`, '--once', '--as', 'alice', '--dir', us.directory]
  const { stdout } = await runProgram([...words, '--json', '--yes'])
  return stdout
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as Outcome)
}

async function approve(changeId: string): Promise<void> {
  for (const person of ['bob', 'carol']) await us.countersign('approve', changeId, '--as', person)
}

const valueHere = async (name: string): Promise<unknown> => {
  const { content } = (await us.client.get(name)).value
  return content.kind === 'value' ? content.value : content.kind
}

await t.test('a change comes with proof, once, and follows when it is taken back', async (t) => {
  const carry = ['--carry', '/prod/all/']
  const described = await eu.countersign('federation', 'describe', ...carry)
  if (!described.ok) throw new Error(described.error.message)
  await us.carry('Follow eu', { '/sys/federation/eu': described.result as Json })

  const changeId = await eu.carry('Raise it', { '/prod/all/limit': 25, '/prod/eu/limit': 5 })
  const [brought] = await look(eu.directory)
  t.match(brought, { ok: true, result: { event: 'brought', there: changeId, state: 'OPEN' } })
  t.same(await look(eu.directory), [], 'not twice')
  await approve(String(brought?.ok && brought.result['changeId']))
  t.equal(await valueHere('/prod/all/limit'), 25)

  const inverse = await eu.countersign('rollback', changeId, '--propose', '--as', 'alice')
  if (!inverse.ok) throw new Error(inverse.error.message)
  for (const person of ['bob', 'carol']) {
    await eu.countersign('approve', String(inverse.result['changeId']), '--as', person)
  }
  const [followed] = await look(eu.directory)
  t.match(followed, { ok: true, result: { event: 'brought', there: changeId, kind: 'rollback' } })
  await approve(String(followed?.ok && followed.result['changeId']))
  await t.rejects(us.client.get('/prod/all/limit'), { code: 'UNKNOWN_PATH' })
})

await t.test('another cluster in its place proves nothing', async (t) => {
  await us.carry('Something else', { '/prod/all/other': 1 })
  const said = await look(us.directory)
  t.ok(said.length > 0)
  for (const line of said) {
    t.match(line, { result: { event: 'refused', error: { code: 'ORIGIN_INVALID' } } })
  }
})

await t.test('a cluster that is gone stops nobody', async (t) => {
  for (const node of eu.cluster.nodes) await node.kill()
  t.match(await look(eu.directory), [{ result: { event: 'unreachable' } }])
  const status = await us.countersign('federation', 'status', `eu=${path.resolve(eu.directory)}`)
  t.match(status, { result: { clusters: [{ error: { code: 'UNREACHABLE' } }] } })
  await us.carry('By ourselves', { '/prod/all/limit': 30 })
  t.equal(await valueHere('/prod/all/limit'), 30)
})
