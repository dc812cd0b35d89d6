/** What people are told of a stage: before they sign, and while it waits. */
import t from 'tap'
import { limits } from '../../../src/core/approval/index.js'
import { atOnce } from '../../../src/base/steps.js'
import {
  adoptionOf,
  findStageWarnings,
  ReplicaRegistry,
  type KnownReplica,
} from '../../../src/domain/rollouts/index.js'
import { detailsOf, withProcesses } from '../../../src/domain/rollouts/report-labels.js'
import type { KnownReporter } from '../../../src/domain/rollouts/reporters.js'
import type { StageTerms } from '../../../src/domain/rollouts/stage-wait.js'
import { canary, fleet, naming, problem, rollout, shares, replica } from './fleet.js'

const signalled = { isOnlySignalled: true }
const byLabel = [{ labels: canary, bake: '1m' }, ...shares()]
const warned = (replicas: KnownReplica[], stages = shares(10)) =>
  atOnce(findStageWarnings({ stages, evidence: 'reports' }, replicas)).join('\n')

await t.test('a stage that protects nothing gets one line, and others none', async (t) => {
  t.equal(warned(fleet(2)), '')
  t.equal(warned([replica('a', { labels: canary }), replica('b')], byLabel), '')
  t.same(atOnce(findStageWarnings({ stages: byLabel, evidence: 'signals' }, [])), [])
  t.match(warned([], byLabel), /^No replica .*$/)
  t.match(warned([replica('a')]), /^"a" is the only known replica.*$/)
  t.match(warned([replica('a', { processes: 4 })]), /^4 processes report under one name, "a".*$/)
  t.match(warned(fleet(3, signalled)), /^.*"shop-0" and 2 more: exec only sends a signal.*$/)
  t.match(warned(fleet(2), byLabel), /^No known replica has canary=yes.*$/)
  t.match(warned(fleet(2, { labels: canary }), byLabel), /^Every known replica has canary=yes.*$/)
})

await t.test('a relay passes on how many processes share a name, if that fits', async (t) => {
  const report = { unit: 'a', reads: ['/prod/'], revision: 5 }
  const relay = new ReplicaRegistry({ startedAt: 0 })
  for (const [at, run] of ['x', 'y', 'x', 'y'].entries()) {
    relay.take({ person: 'shop', everyMs: 1000, units: [{ ...report, run }] }, 500 * at)
  }
  const labels = [...relay.keys()].flatMap((key) => relay.reportOf(key, 2000)?.labels ?? [])
  t.match(warned([replica('a', detailsOf({ ...report, labels }))]), /^2 processes/)
  const full = {
    ...report,
    labels: Array.from({ length: limits.readerLabelsMax }, () => canary).flat(),
  }
  t.equal(withProcesses(full, 2), full)
})

function waiting(replicas: KnownReplica[], terms: Partial<StageTerms> = {}): string {
  const reports = { applied: 90, counts: () => true, isWaivable: true, ...terms }
  const { waitsFor, nextSteps = [] } = atOnce(
    adoptionOf(rollout(naming('a')), replicas, { isViewComplete: true, reports }),
  )
  return [waitsFor, ...nextSteps].join(' | ')
}

await t.test(
  'a stage that waits gives its reason, and a waiver is advised only without harm',
  async (t) => {
    const healthy = [replica('a', { revision: 11 })]
    t.match(waiting(healthy), /time of the stage$/)
    t.match(waiting([]), /^no replica .* Start a replica .* stage resume cccccccc$/)
    t.notMatch(waiting([], { isWaivable: false }), /resume/)
    t.equal(waiting([], { isHeld: true }), '')
    t.match(waiting([replica('a', signalled)]), /^"a" cannot apply it.*--on-change restart/)
    t.match(
      waiting(healthy, { signals: [{ name: 'lag', problem: 'has no data' }] }),
      /^the watched metric lag has no data.*resume cccccccc$/,
    )
    t.match(
      waiting(healthy, { signals: [{ name: 'lag', problem: 'is bad' }] }),
      /lag is bad.*rollback cccccccc$/,
    )
    t.match(waiting([replica('a', { revision: 11, ...problem('failing', 11) })]), /and 90 % must$/)
  },
)

await t.test('a restarted node says that it has not heard the selected units', async (t) => {
  const restarted = { listensSince: 1, counts: ({ person }: KnownReporter) => person === 'shop' }
  const held =
    /^the replicas that it selected have not reported since this node started.*rollback cccccccc/
  t.match(waiting([replica('b')], restarted), held)
  t.match(waiting([replica('b'), replica('a', { person: 'stranger' })], restarted), held)
  t.match(waiting([replica('b'), replica('a', { revision: 11 })], restarted), /time of the stage$/)
})
