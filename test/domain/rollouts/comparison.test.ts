/** The rules by which a node follows a comparison, one transition in each row. */
import t from 'tap'
import type { ReportedAttempt } from '../../../src/core/approval/index.js'
import type { KnownReplica } from '../../../src/domain/rollouts/index.js'
import {
  advanceComparison,
  beginComparison,
  chooseReplica,
  type RolloutComparison,
  type ComparisonSymptom,
} from '../../../src/domain/rollouts/verdict/comparison.js'

const changeId = 'ab'.repeat(16)
const nowMs = 1_000_000
const ago = (seconds: number): number => nowMs - 1000 * seconds

type Says = ReportedAttempt | undefined
const offer = { kind: 'offer' } as const
const ready = { kind: 'ready' } as const
type Health = NonNullable<ReportedAttempt['health']>
const earlier = (health: Health): Says => ({ kind: 'earlier', changeId, health })
const approved = (health: Health): Says => ({ kind: 'approved', changeId, health })

/** The replicas are named 0, 1 and so on. With a failure, those that say nothing have recovered. */
function replicasOf(symptom: ComparisonSymptom, says: readonly Says[]): readonly KnownReplica[] {
  const problem = { kind: 'failing', revision: 2, since: ago(600), why: '' } as const
  return says.map((comparison, at) => ({
    unit: String(at),
    signer: 'shop',
    person: 'shop',
    reads: ['/prod/shop/'],
    revision: 2,
    startedAt: 0,
    revisionSince: ago(600),
    heardAt: nowMs,
    presence: 'reporting',
    ...(comparison && { comparison }),
    ...(comparison && symptom === 'failure' && { problem }),
  }))
}

type Phase = RolloutComparison['phase']
const trying: Phase = { kind: 'trying', triedMs: 20_000 }
const wellFor = (seconds: number) => ({ from: ago(seconds), to: nowMs })
const recovered = (seconds: number): Phase => ({ kind: 'recovered', well: wellFor(seconds) })
const restarted = (seconds: number): Phase => ({
  kind: 'restarted',
  well: wellFor(seconds + 5),
  restartedAt: ago(seconds),
  isHealthy: false,
})
const relapsed = (seconds: number, afterMs = 1000): Phase => ({
  kind: 'relapsed',
  well: wellFor(60),
  restartedAt: ago(seconds) - afterMs,
  at: ago(seconds),
  afterMs,
})

/** Returns the next phase, or how the comparison has ended. */
function after(symptom: ComparisonSymptom, phase: Phase, says: readonly Says[]): string {
  const replicas = replicasOf(symptom, [earlier('starting'), offer])
  const beginning = { changeId, until: Infinity, raisedSince: ago(600), nowMs: ago(300) }
  const begun = beginComparison(replicas[0]!, replicas, beginning)
  const next = advanceComparison({ ...begun, phase }, replicasOf(symptom, says), nowMs)
  return typeof next === 'string' ? next : `→ ${next.phase.kind}`
}

const well = earlier('healthy')

// prettier-ignore
const table: readonly (readonly [what: string, ComparisonSymptom, Phase, says: readonly Says[], next: string])[] = [
  ['the first is starting', 'failure', trying, [earlier('starting'), offer], '→ trying'],
  ['it recovers', 'failure', trying, [well, offer], '→ recovered'],
  ['the earlier values do not help', 'failure', trying, [earlier('failing'), offer], 'cleared'],
  ['or not for long', 'failure', recovered(20), [earlier('failing'), offer], 'cleared'],
  ['it cannot verify them', 'failure', trying, [earlier('declined'), offer], 'declined'],
  ['the others recover by themselves', 'failure', recovered(5), [well, undefined], 'void'],
  ['the first drops its attempt', 'failure', recovered(5), [offer, offer], 'void'],
  ['the second restarts', 'failure', recovered(5), [well, approved('starting')], '→ restarted'],
  ['it is watched for a while', 'failure', restarted(29), [well, approved('healthy')], '→ restarted'],
  ['a restart helps as well', 'failure', restarted(31), [well, approved('healthy')], 'restarted'],
  ['the second fails again', 'failure', restarted(20), [well, approved('failing')], '→ relapsed'],
  ['the first gets the time to fail too', 'failure', relapsed(3), [well, approved('failing')], '→ relapsed'],
  ['it has outlasted the second', 'failure', relapsed(5), [well, approved('failing')], 'confirmed'],
  ['but must run clearly longer than that did', 'failure', relapsed(5, 50_000), [well, approved('failing')], '→ relapsed'],

  ['requests that no longer look usual', 'requests', recovered(20), [earlier('starting'), offer], '→ trying'],
  ['the harm ends on the others', 'requests', recovered(20), [well, undefined], 'void'],
  ['a dropped attempt clears nothing', 'requests', trying, [offer, offer], 'void'],
  ['no second replica comes', 'requests', recovered(200), [well, offer], 'void'],
  ['the second has too few requests', 'requests', restarted(200), [well, approved('starting')], 'void'],
  ['the first gets an interval to show the harm too', 'requests', relapsed(5), [well, approved('failing')], '→ relapsed'],
  ['it has not', 'requests', relapsed(15), [well, approved('failing')], 'confirmed'],
]

await t.test('each transition', async (t) => {
  for (const [what, symptom, phase, says, next] of table)
    t.equal(after(symptom, phase, says), next, what)
})

await t.test('an order never goes to two replicas that could begin', async (t) => {
  const chosen = (...says: readonly Says[]): string | undefined =>
    chooseReplica(replicasOf('failure', says), 'failure')?.unit
  t.equal(chosen(offer, offer), '0')
  t.equal(chosen(offer, ready), '1', 'one that is ready keeps it')
  t.equal(chosen(ready, ready), undefined, 'two stand back')
})
