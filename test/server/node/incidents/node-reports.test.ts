/** What one detector says about nodes, from what it finds and what the state has. */
import t from 'tap'
import type { HealingView } from '../../../../src/domain/queries/incidents/healing-view.js'
import {
  reportsOnNodes,
  type HealerFinding,
  type NodeReportDraft,
} from '../../../../src/server/node/incidents/healer.js'
import type { NodeHealth, NodeSymptom } from '../../../../src/domain/incidents/node-health.js'
import { autopilot } from '../../../support/state-machine/healing-harness.js'

const now = 1_000_000_000
const second = 1000
const ids = ['node-1', 'node-2', 'node-3', 'standby-1']

const problems = (node: string, symptom: NodeSymptom, forMs = 30 * second): NodeHealth => ({
  node,
  score: 0.9,
  symptoms: [symptom],
  since: now - forMs,
  why: 'it is',
})
const healthy = (node: string, forMs = 3600 * second): NodeHealth => ({
  node,
  score: 0,
  symptoms: [],
  since: now - forMs,
  why: 'nothing is wrong',
})

const apart = (node: string, more: Partial<HealingView['isolated'][number]> = {}) => ({
  node,
  symptoms: ['silent'],
  reason: '',
  by: 'detectors' as const,
  at: now - 600 * second,
  index: 9,
  ...more,
})

interface Case extends Partial<Omit<HealingView, 'autopilot'>> {
  readonly health: readonly NodeHealth[]
  readonly finding?: Partial<HealerFinding>
}

/** Nodes that the case does not name are healthy. */
function say({ health, finding, ...view }: Case): readonly NodeReportDraft[] {
  const named = new Set(health.map(({ node }) => node))
  const others = ids.filter((id) => !named.has(id)).map((id) => healthy(id))
  return reportsOnNodes(
    {
      autopilot: { document: autopilot, changeId: '', contentDigest: '', since: 5 },
      isAutomationOn: true,
      logTime: now,
      voters: ids.slice(0, 3),
      isolated: [],
      standbys: ['standby-1'],
      episodes: [],
      experience: [],
      ...view,
    },
    {
      health: [...health, ...others],
      nowMs: now,
      isHeld: () => false,
      holdsLog: () => false,
      ...finding,
    },
  )
}

const dead = problems('node-3', 'silent')
const due = [apart('node-3', { replaceableAt: now })]

await t.test('who is sick for some time is to be isolated', async (t) => {
  t.same(say({ health: [] }), [])
  t.match(say({ health: [problems('node-2', 'slow-disk')] }), [
    { action: 'isolate', node: 'node-2', symptoms: ['slow-disk'], away: [] },
  ])
  t.match(say({ health: [dead] }), [{ action: 'isolate', away: ['node-3'] }])
  t.same(say({ health: [problems('node-2', 'silent', 15 * second)] }), [], 'a restart')
  t.same(say({ health: [dead], isAutomationOn: false }), [])
  t.same(say({ health: [dead], finding: { isHeld: () => true } }), [])
})

await t.test('but not when the others would be too few', async (t) => {
  const [first, ...more] = say({ health: [dead, problems('node-2', 'paused')] })
  t.match(first, { node: 'node-3', action: 'isolate' })
  t.same(more, [], 'the dead one is away')
  t.same(say({ health: [problems('node-2', 'paused')], isolated: [apart('node-3')] }).length, 1)
})

await t.test('a dead voter is replaced when its time has come', async (t) => {
  t.match(say({ health: [dead], isolated: due }), [
    { action: 'replace', node: 'node-3', standby: 'standby-1', caughtUp: 'no' },
  ])
  const leading = { holdsLog: (id: string) => id === 'standby-1' }
  t.match(say({ health: [dead], isolated: due, finding: leading }), [{ caughtUp: 'yes' }])
  const early = [apart('node-3', { replaceableAt: now + 1 })]
  t.same(say({ health: [dead], isolated: early }), [])
  t.same(say({ health: [dead, problems('standby-1', 'slow-disk')], isolated: due }).length, 1)
  t.same(say({ health: [dead], isolated: due, standbys: [] }), [])
  t.same(say({ health: [dead], isolated: due, isAutomationOn: false }), [])
  const slow = [apart('node-3', { symptoms: ['slow-disk'] })]
  t.match(say({ health: [dead], isolated: slow }), [{ action: 'isolate' }], 'it died later')
})

await t.test('who is well again serves again', async (t) => {
  const isolated = [apart('node-3', { symptoms: ['slow-link'] })]
  t.match(say({ health: [], isolated }), [{ action: 'release', outcome: 'worked' }])
  t.same(say({ health: [healthy('node-3', 30 * second)], isolated }), [], 'not for long enough')
  t.same(say({ health: [], isolated: [apart('node-3', { by: 'people' })] }), [])
  const moved = [problems('node-3', 'slow-link'), problems('node-2', 'slow-link', 5 * second)]
  t.match(say({ health: moved, isolated }), [{ action: 'release', outcome: 'failed' }])
})

await t.test('what was done is judged once', async (t) => {
  const replaced: HealingView['episodes'][number] = {
    node: 'node-0',
    action: 'replace',
    symptoms: ['silent'],
    by: 'detectors',
    index: 9,
    at: now - 90 * second,
    standby: 'node-3',
  }
  t.match(say({ health: [], episodes: [replaced] }), [
    { action: 'review', node: 'node-0', outcome: 'worked' },
  ])
  const again = say({ health: [problems('node-3', 'paused', second)], episodes: [replaced] })
  t.match(again, [{ outcome: 'failed' }])
  t.same(say({ health: [], episodes: [{ ...replaced, at: now - second }] }), [], 'too early')
  t.same(say({ health: [], episodes: [{ ...replaced, outcome: 'worked' }] }), [])
})
