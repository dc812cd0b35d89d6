/**
 * The steps of the demo. People use the command line, run as a process. Programs (a service, an attacker) use the
 * client library. Each step leaves all three nodes running.
 */
import path from 'node:path'
import { composePropose, readCurrent, sign } from '../../../src/client/api/index.js'
import { forgeApproval } from '../../testing/harness/forgery.js'
import type { Narrator } from '../../testing/harness/narrator.js'
import {
  sameDigest,
  type Outcome,
  type ProcessCluster,
} from '../../testing/harness/process-cluster.js'
import type { WatchingService } from './watching-service.js'

export interface Demo {
  readonly narrator: Narrator
  readonly harness: ProcessCluster
  readonly service: WatchingService
}

const timeout = '/prod/payments/timeout_ms'
const retries = '/prod/payments/retries'
const limit = '/prod/payments/limit_eur'

/** Returns the state of the change, or the code of the refusal. */
export const wordOf = (outcome: Outcome) =>
  outcome.ok ? String(outcome.result['state']) : outcome.error.code

const changeOf = (outcome: Outcome) => {
  if (!outcome.ok) throw new Error(`${outcome.error.code}: ${outcome.error.message}`)
  return String(outcome.result['changeId'])
}

async function valueAt({ harness }: Demo, path: string): Promise<unknown> {
  const read = await harness.client.get(path).catch(() => undefined)
  return read?.value.content.kind === 'value' ? read.value.content.value : undefined
}

/** Prints the outcome, and checks that its state or error code is `word`. */
function expectWord({ narrator }: Demo, outcome: Outcome, word: string, what: string): void {
  const got = wordOf(outcome)
  narrator.expect(got === word, got, outcome.ok ? what : `${what}: ${outcome.error.message}`)
}

const propose = (harness: ProcessCluster, person: string, setting: string, reason: string) =>
  harness.countersign('propose', '--as', person, '--set', setting, '--reason', reason)

const approve = (harness: ProcessCluster, person: string, changeId: string) =>
  harness.countersign('approve', changeId, '--as', person)

export async function quorum(demo: Demo): Promise<void> {
  const { narrator, harness, service } = demo
  narrator.scene('alice proposes a real change')
  const proposed = await propose(harness, 'alice', `${timeout}=2500`, 'Raise it before the sale')
  expectWord(demo, proposed, 'OPEN', 'the change waits for its quorum')
  const changeId = changeOf(proposed)

  narrator.scene('alice cannot approve her own change')
  expectWord(demo, await approve(harness, 'alice', changeId), 'SELF_APPROVAL', 'refused')

  narrator.scene('one approval is not enough')
  expectWord(demo, await approve(harness, 'bob', changeId), 'OPEN', 'it has one of two approvals')
  narrator.expect((await valueAt(demo, timeout)) === undefined, 'OPEN', `nothing is at ${timeout}`)

  narrator.scene('the second approval activates it')
  expectWord(
    demo,
    await approve(harness, 'carol', changeId),
    'ACTIVE',
    'at the index of this entry',
  )
  narrator.expect((await valueAt(demo, timeout)) === 2500, 'ACTIVE', `${timeout} is 2500`)

  narrator.scene('a service that watches sees the new value')
  narrator.expect(await service.sees(timeout, 2500), 'WATCH', `${timeout} = 2500 arrived`)
}

/** The proposal is signed before the kill, so that only the cluster's recovery is timed. */
export async function leaderDies(demo: Demo): Promise<void> {
  const { narrator, harness, service } = demo
  narrator.scene('the leader is killed with SIGKILL; the next change still commits')
  const signer = await harness.signerOf('bob')
  const { clusterId } = harness.cluster.file
  const author = { clusterId, person: 'bob', keyId: signer.keyId }
  const current = await readCurrent(harness.client, [retries])
  const message = sign(
    composePropose({
      ...author,
      title: 'Three retries',
      ops: [{ action: 'put', path: retries, value: 3 }],
      base: current.base,
    }),
    signer,
  )
  const leader = harness.cluster.node(await harness.leader())
  narrator.report(`${leader.id} leads (process ${leader.pid ?? '?'}); kill -9`)
  await leader.kill()
  const killedMs = performance.now()
  const { changeId = '', state = '' } = await harness.client.propose(message)
  const tookMs = Math.round(performance.now() - killedMs)
  narrator.expect(state === 'OPEN', state, `bob's change is committed ${tookMs} ms after the kill`)
  narrator.report(`${await harness.leader()} leads now`)
  await approve(harness, 'alice', changeId)
  expectWord(
    demo,
    await approve(harness, 'carol', changeId),
    'ACTIVE',
    'two of three nodes are enough',
  )
  narrator.expect(await service.sees(retries, 3), 'WATCH', 'the service went on with another node')

  narrator.scene('the killed node starts again and catches up')
  leader.start()
  await leader.ready()
  const views = await harness.settled()
  const index = views[0]?.appliedIndex ?? 0
  narrator.expect(
    views.length === 3,
    'READY',
    `${leader.id} has applied index ${index}, as all have`,
  )
  narrator.expect(sameDigest(views), 'DIGEST', `all three: ${shortDigest(views)}`)
}

export async function movedBase(demo: Demo): Promise<void> {
  const { narrator, harness } = demo
  narrator.scene('two changes start from the same base; one wins, the other goes stale')
  const first = changeOf(await propose(harness, 'alice', `${timeout}=4000`, 'The sale is near'))
  const second = changeOf(await propose(harness, 'bob', `${timeout}=1000`, 'Fail fast'))
  await approve(harness, 'bob', first)
  expectWord(demo, await approve(harness, 'carol', first), 'ACTIVE', "alice's change took effect")
  const { value: stale } = await harness.client.getChange(second)
  const code = stale.closed?.reason?.code ?? stale.state
  narrator.expect(stale.state === 'STALE', stale.state, "bob's change is closed")
  narrator.expect(code === 'STALE_BASE', code, 'its base revision is no longer the current one')
  expectWord(demo, await approve(harness, 'carol', second), 'NOT_OPEN', 'nobody can approve it now')

  narrator.scene('proposed again on the current base, the second change to the path activates')
  const again = changeOf(
    await propose(harness, 'bob', `${timeout}=1000`, 'Fail fast, on the new base'),
  )
  await approve(harness, 'alice', again)
  expectWord(
    demo,
    await approve(harness, 'carol', again),
    'ACTIVE',
    `${timeout} has its third value`,
  )
  narrator.expect((await valueAt(demo, timeout)) === 1000, 'ACTIVE', `${timeout} is 1000`)
}

export async function forgery(demo: Demo): Promise<void> {
  const { narrator, harness } = demo
  narrator.scene("an approval forged in carol's name is refused by every node's own check")
  const changeId = changeOf(await propose(harness, 'alice', `${limit}=9000`, 'A higher limit'))
  await approve(harness, 'bob', changeId)
  const forged = await forgeApproval(harness, 'carol', changeId)
  for (const { id, client: address } of harness.cluster.file.nodes) {
    const code = await harness.answerOf(address, forged)
    narrator.expect(code === 'BAD_SIGNATURE', code, `${id} refuses it`)
  }

  narrator.scene('a cheating leader puts the forgery into the log; it changes nothing anywhere')
  const cheat = await harness.cheatingLeader()
  narrator.report(`${cheat} leads without its pre-check (a test option of the node)`)
  const before = await harness.settled()
  await harness.answerOf(
    harness.cluster.file.nodes.find(({ id }) => id === cheat)?.client ?? '',
    forged,
  )
  const after = await harness.until(
    'the forged entry to be applied on every node',
    () => harness.settled(),
    (views) => views.every((view, n) => view.noise > (before[n]?.noise ?? 0)),
  )
  for (const { id, noise, appliedIndex } of after) {
    narrator.expect(
      noise > 0,
      'BAD_SIGNATURE',
      `${id} ignored it at index ${appliedIndex} or before`,
    )
  }
  const { value: change } = await harness.client.getChange(changeId)
  narrator.expect(
    change.state === 'OPEN',
    change.state,
    `the change still has ${change.approvals} of 2`,
  )
  narrator.expect((await valueAt(demo, limit)) === undefined, 'OPEN', `nothing is at ${limit}`)
  narrator.expect(sameDigest(after), 'DIGEST', `all three: ${shortDigest(after)}`)
  await harness.honestAgain(cheat)
}

export async function fourthPerson(demo: Demo): Promise<void> {
  const { narrator, harness } = demo
  narrator.scene('a fourth person joins, under the same quorum')
  const made = await harness.countersign('key', 'new', '--as', 'dave')
  if (!made.ok) throw new Error(made.error.message)
  const added = await harness.countersign(
    'person',
    'add',
    'dave',
    '--as',
    'alice',
    '--group',
    'operators',
    '--key-file',
    path.relative('.', String(made.result['requestFile'])),
  )
  expectWord(demo, added, 'OPEN', 'person, key and group are one change')
  const joining = changeOf(added)
  await approve(harness, 'bob', joining)
  expectWord(demo, await approve(harness, 'carol', joining), 'ACTIVE', 'dave is an operator')
  const acknowledged = await harness.countersign('key', 'ack', '--as', 'dave')
  narrator.expect(
    acknowledged.ok,
    acknowledged.ok ? 'ACKNOWLEDGED' : wordOf(acknowledged),
    'his key is in use',
  )
  // A key counts from the first log time after its registration, and only for changes proposed from then on.
  narrator.report('waiting until a majority of nodes has stamped the next log time ...')
  await harness.until(
    'the key to count',
    () => harness.client.get(`/sys/keys/${String(made.result['keyId'])}`),
    ({ value }) => value.key?.state === 'active',
  )

  narrator.scene('the fourth person approves')
  const changeId = changeOf(await propose(harness, 'alice', `${limit}=7000`, 'A higher limit'))
  await approve(harness, 'bob', changeId)
  expectWord(
    demo,
    await approve(harness, 'dave', changeId),
    'ACTIVE',
    `dave gave the second approval`,
  )
  narrator.expect((await valueAt(demo, limit)) === 7000, 'ACTIVE', `${limit} is 7000`)
}

export async function sameEverywhere({ narrator, harness }: Demo): Promise<void> {
  narrator.scene('all nodes hold the same state')
  const views = await harness.settled()
  for (const { id, role, appliedIndex, stateDigest } of views) {
    narrator.report(`${id} ${role.padEnd(9)} index ${appliedIndex}  ${stateDigest.slice(0, 32)}`)
  }
  narrator.expect(views.length === 3 && sameDigest(views), 'DIGEST', 'equal on all three nodes')
}

const shortDigest = (views: readonly { readonly stateDigest: string }[]) =>
  views[0]?.stateDigest.slice(0, 16) ?? ''
