// @slow
/** Two real clusters: what takes effect in one is brought to the other, which needs neither its word nor its life. */
import path from 'node:path'
import t from 'tap'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { ProcessCluster, type Outcome } from '../../../cluster/testing/harness/process-cluster.js'
import type { Json } from '../../../src/core/signing/index.js'
import { approvalOf, listed } from '../../support/choices.js'

const [eu, us] = await Promise.all([ProcessCluster.open(), ProcessCluster.open({ nodes: 1 })])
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

/** The exit code and all output of a command in `us`. */
async function inUs(...words: readonly string[]): Promise<{ code: number | null; text: string }> {
  const { code, stdout, stderr } = await runProgram([
    ...words,
    `eu=${eu.directory}`,
    '--dir',
    us.directory,
  ])
  return { code, text: stdout + stderr }
}
const once = () => inUs('federate', '--once', '--as', 'alice', '--yes')
const openHere = async () =>
  (await us.client.listChanges({ states: ['OPEN'] })).value.map(({ title }) => title)

async function follow(prefix: string, after = '0s'): Promise<void> {
  const described = await eu.countersign(
    'federation',
    'describe',
    '--carry',
    prefix,
    '--after',
    after,
  )
  if (!described.ok) throw new Error(described.error.message)
  await us.carry('Follow eu', { '/sys/federation/eu': described.result as Json })
}

async function approvedInEu(...words: readonly string[]): Promise<void> {
  const proposed = await eu.countersign(...words, '--as', 'alice')
  if (!proposed.ok) throw new Error(proposed.error.message)
  for (const person of ['bob', 'carol']) {
    await eu.countersign('approve', String(proposed.result['changeId']), '--as', person)
  }
}

await t.test(
  'a waiting change outlives an update, and is offered only while in force',
  async (t) => {
    await eu.carry('Typo', { '/prod/all/size': 0 })
    await eu.carry('Good', { '/prod/all/size': 7, '/prod/eu/size': 1 })
    await eu.carry('Not carried', { '/prod/eu/size': 2 })
    await follow('/prod/all/')
    t.match(await once(), { code: 0, text: /replaced there by/ })
    t.same(await openHere(), ['eu: Good'])

    const later = await eu.carry('Later', { '/prod/all/size': 8 })
    await once()
    t.same(await openHere(), ['eu: Later'])
    await approvedInEu('rollback', later, '--propose')
    await once()
    t.same(await openHere(), ['eu: Good'], 'the rollback has brought it back')
  },
)

await t.test('a partly replaced change comes whole, or fails until people settle it', async (t) => {
  await follow('/prod/db/', '1h')
  await eu.carry('Move', { '/prod/db/host': 'b', '/prod/db/port': 0 })
  await eu.carry('Correct', { '/prod/db/port': 5432 })
  t.match(await once(), { code: 4, text: /partly replaced .* by hand: \/prod\/db\/host\./ })
  t.same(await openHere(), [])
  await us.carry('By hand', { '/prod/db/host': 'our own' })
  t.match(await once(), { code: 0 })
  await follow('/prod/db/')
  await once()
  t.same(await openHere(), ['eu: Correct'], 'what people have settled does not come')
  await eu.carry('Move', { '/prod/db/host': 'c', '/prod/db/port': 1 })
  await eu.carry('Correct', { '/prod/db/port': 5433 })
  await once()
  const [move, ...others] = (await us.client.listChanges({ states: ['OPEN'] })).value
  t.match([move?.title, others.length], [/partly replaced there by .*: Move/, 0])
  await approve(move?.changeId ?? '')
  await once()
  t.same(await openHere(), ['eu: Correct'], 'the later one has waited for it')
})

await t.test(
  'routine changes stay there, and what they have covered comes afterwards',
  async (t) => {
    await follow('/prod/web/')
    await eu.carry('Allow', {
      '/sys/standing/debug': approvalOf(Date.now(), [listed('/prod/web/level', 'debug')]),
    })
    await eu.carry('Lasting', { '/prod/web/level': 'info', '/prod/web/pool': 5 })
    const use = async (...words: string[]): Promise<string> => {
      const used = await eu.countersign(
        'propose',
        '--set=/prod/web/level=debug',
        '--as=bob',
        ...words,
      )
      if (!used.ok) throw new Error(used.error.message)
      return String(used.result['changeId'])
    }
    await use('--for=1h')
    const extension = await use('--for=2h')
    t.match(await once(), { code: 0, text: /until that ends[^]*a temporary change/ })
    t.same(await openHere(), [])
    await eu.countersign('withdraw', extension, '--as=bob')
    t.match(await once(), { code: 0 })
    t.same(await openHere(), ['eu: Lasting'])
    await approve((await us.client.listChanges({ states: ['OPEN'] })).value[0]?.changeId ?? '')
    await use()
    await eu.carry('Later', { '/prod/web/pool': 6 })
    t.match(await once(), { code: 0, text: /a pre-approved change/ })
    t.same([await openHere(), await valueHere('/prod/web/level')], [['eu: Later'], 'info'])
  },
)

await t.test('the mark of a false alarm comes along', async (t) => {
  const at = '/prod/maps/api_key'
  await follow('/prod/maps/')
  await approvedInEu('propose', '--title', 'Maps', '--set', `${at}=public-1`, '--not-secret', at)
  await once()
  const { value: open } = await us.client.listChanges({ states: ['OPEN'] })
  const { changeId } = open.find(({ title }) => title === 'eu: Maps')!
  t.match(await us.countersign('show', changeId), { result: { rationale: `Not a secret: ${at}` } })
})

await t.test(
  'a proposal is withdrawn while its units fail there, and hidden paths are reported',
  async (t) => {
    const bake = { for: '1s', reports: { from: ['operators'] } }
    const rule = {
      id: 'web',
      paths: ['/prod/web/**'],
      need: [{ count: 2, group: 'operators' }],
      bake,
    }
    await eu.carry('Rules', {
      '/sys/policies/web': { format: 1, rules: [rule] },
      '/sys/readers/web': { paths: ['/prod/web/secret'], people: [], groups: ['operators'] },
    })
    await follow('/prod/web/')
    const changeId = await eu.carry('Threads', { '/prod/web/app/threads': 0 })
    await once()
    t.same(await openHere(), ['eu: Threads'])
    const { modRevision: revision } = (await eu.client.get('/prod/web/app/threads')).value
    const token = (
      await runProgram(['token', '--as', 'alice', '--dir', eu.directory])
    ).stdout.trim()
    async function report(failed: 0 | 1): Promise<void> {
      const problem = failed === 1 && { problem: { kind: 'failing', revision, why: 'no threads' } }
      const units = [{ unit: 'web-1', reads: ['/prod/web/app/'], revision, ...problem }]
      const answer = await fetch(`http://${eu.cluster.file.nodes[0]!.status}/reports`, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}` },
        body: JSON.stringify({ everyMs: 30_000, units }),
      })
      if (!answer.ok) throw new Error(await answer.text())
      await eu.until(
        'the report',
        () => eu.client.adoption({ changeIds: [changeId] }),
        ({ value }) => value[0]?.failed === failed,
      )
    }
    await report(1)
    t.match(await once(), {
      code: 0,
      text: /restricts paths under[^]*unhealthy on 1 of 1 replicas/,
    })
    t.same(await openHere(), [])
    await report(0)
    await once()
    const [again] = (await us.client.listChanges({ states: ['OPEN'] })).value
    const { stdout } = await runProgram(['show', again?.changeId ?? '', '--dir', us.directory])
    t.match(stdout, /1 of 1 replica ran it, 0 failed[^]*the courier's word/)
  },
)

await t.test('a key that the source has revoked is reported, and brings nothing', async (t) => {
  await follow('/prod/keys/')
  await eu.carry('Doubtful', { '/prod/keys/a': 1 })
  // The rules there need a third approver before one can go.
  await eu.countersign('key', 'new', 'dave')
  const request = path.join(eu.directory, 'people', 'dave.key-request.json')
  await approvedInEu('person', 'add', 'dave', '--group', 'operators', '--key-file', request)
  await eu.countersign('key', 'ack', '--as', 'dave')
  await approvedInEu('key', 'revoke', 'bob')
  t.match(await inUs('federation', 'status'), {
    code: 0,
    text: /bob was revoked.*dave is not listed/,
  })
  t.match(await once(), { code: 4, text: /a key of bob was revoked[^]*ORIGIN_INVALID/ })
  t.same(await openHere(), [])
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
  t.not((await inUs('federate', '--once', '--as', 'alice', '--yes', '--timeout', '1s')).code, 0)
  t.not((await inUs('federation', 'status', '--timeout', '1s')).code, 0)
  await us.carry('By ourselves', { '/prod/all/limit': 30 })
  t.equal(await valueHere('/prod/all/limit'), 30)
})
