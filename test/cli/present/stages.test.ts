/** Stages as people write and read them. */
import t from 'tap'
import type { Stage } from '../../../src/core/approval/index.js'
import { parseStage, readerOf } from '../../../src/cli/shared-options.js'
import {
  pendingRolloutText,
  rollbackLines,
  rolloutLines,
  rolloutText,
} from '../../../src/cli/present/rollout.js'
import { stageLines } from '../../../src/cli/cluster/stages.js'
import type { Adoption } from '../../../src/domain/rollouts/index.js'
import { stageText } from '../../../src/domain/rollouts/words/index.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { refusal, type Refusal } from '../../../src/base/errors.js'
import type { ChangeView, RolloutView } from '../../../src/domain/queries/views.js'
import { rolloutHarness } from '../../support/state-machine/required-rollouts.js'

const eu = { name: 'region', value: 'eu' }

await t.test('a stage is whom it reaches, and for how long alone', async (t) => {
  const cases: readonly (readonly [text: string, stage: Stage, shown: string])[] = [
    ['10%:5m', { share: 10, bake: '5m' }, '10 % of the replicas'],
    ['100%:15m', { share: 100, bake: '15m' }, 'all replicas'],
    ['region=eu:1h30m', { labels: [eu], bake: '1h30m' }, 'replicas with region=eu'],
    [
      'region=eu,tier=web:10m',
      { labels: [eu, { name: 'tier', value: 'web' }], bake: '10m' },
      'replicas with region=eu and tier=web',
    ],
    [
      'host=[::1]:5m',
      { labels: [{ name: 'host', value: '[::1]' }], bake: '5m' },
      'replicas with host="[::1]"',
    ],
  ]
  for (const [text, stage, shown] of cases) {
    t.same(parseStage(text), stage, text)
    t.equal(stageText(stage), shown)
  }
  for (const text of ['', '10%', ':5m', '10:5m', 'eu:5m', '10%:', '=eu:5m']) {
    t.throws(() => parseStage(text), { code: 'USAGE' }, `"${text}"`)
  }
})

await t.test('a reader is a unit, with labels or without', async (t) => {
  t.same(readerOf({}), {})
  t.same(readerOf({ unit: 'shop-1' }), { reader: { unit: 'shop-1' } })
  t.same(readerOf({ unit: 'shop-1', label: ['region=eu', 'empty='] }), {
    reader: { unit: 'shop-1', labels: [eu, { name: 'empty', value: '' }] },
  })
  t.throws(() => readerOf({ label: ['region=eu'] }), { code: 'USAGE' })
  t.throws(() => readerOf({ unit: 'shop-1', label: ['eu'] }), { code: 'USAGE' })
})

const nowMs = Date.UTC(2026, 11, 17, 12)
const options = { style: plainStyle, nowMs }
const running: RolloutView = {
  state: 'running',
  stage: 1,
  stages: 3,
  share: 10,
  asked: [],
  plan: [
    { share: 10, bake: '5m' },
    { labels: [eu], bake: '10m' },
    { share: 100, bake: '15m' },
  ],
  moves: [
    { stage: 0, index: 20, at: nowMs - 360_000 },
    { stage: 1, index: 31, at: nowMs - 60_000 },
  ],
  until: nowMs + 540_000,
}

function linesOf(rollout: RolloutView, ...blocked: readonly Refusal[]): string[] {
  const explanation = { blocked } as unknown as ChangeView['explanation']
  return rolloutLines({ state: 'ACTIVE', rollout, explanation }, options)
}

await t.test('a rollout says whom it has reached, and when it moves on', async (t) => {
  t.same(linesOf(running), [
    'Staged rollout: next stage in 9m (2026-12-17 12:09:00Z)',
    '  done 10 % of the replicas for 5m, since index 20 (2026-12-17 11:54:00Z)',
    '  now  replicas with region=eu for 10m, since index 31 (2026-12-17 11:59:00Z)',
    '  -    all replicas for 15m',
  ])
  const place = 'has reached 10 % of the replicas (stage 2 of 3)'
  const { until: _until, ...begun } = running
  const cases: readonly (readonly [view: RolloutView, text: string])[] = [
    [running, `${place}; next stage in 9m (2026-12-17 12:09:00Z)`],
    [begun, `${place}; next stage after this stage has baked`],
    [{ ...running, until: nowMs }, `${place}; next stage any moment now`],
    [{ ...running, state: 'paused' }, `${place}; paused`],
    [{ ...running, state: 'everywhere', stage: 2 }, 'has reached all replicas'],
    [
      { ...running, share: 0, state: 'ended' },
      'has reached the replicas with its labels (stage 2 of 3); rolled back before its last stage',
    ],
  ]
  for (const [view, text] of cases) t.equal(rolloutText(view, options), text)
})

await t.test('a stage that waits for reports is on hold only after its time', async (t) => {
  const reports = refusal('HELD', 'It waits for reports of replicas.', { waitsFor: 'reports' })
  const lines = linesOf(running, reports)
  t.equal(lines[0], 'Staged rollout: next stage in 9m (2026-12-17 12:09:00Z), at the earliest')
  t.same(lines.slice(4), ['  It waits for reports of replicas.'])
  t.same(linesOf({ ...running, state: 'held' }, reports).slice(4), [
    '  on hold: It waits for reports of replicas. (HELD)',
  ])
})

await t.test('the reason for a hold is said, also if the replicas give none', async (t) => {
  const reports = refusal('HELD', '1 of the 2 nodes needed have agreed.', { waitsFor: 'reports' })
  const explanation = { blocked: [reports] } as unknown as ChangeView['explanation']
  const change = { state: 'ACTIVE', rollout: { ...running, state: 'held' }, explanation } as const
  const texts = (fields: Partial<Adoption>): string[] => {
    const adoption = fields as Adoption
    return [
      rolloutLines(change, { ...options, adoption, detail: 'brief' }).join('\n'),
      stageLines(adoption, [reports], plainStyle).join('\n'),
    ]
  }
  for (const text of texts({})) t.match(text, /on hold.*1 of the 2 nodes/)
  for (const text of texts({ waitsFor: 'shop-1 is silent' })) t.notMatch(text, '1 of the 2 nodes')
})

await t.test('a resumed rollout that nothing holds is not on hold', async (t) => {
  const resumed = linesOf({ ...running, state: 'held', until: nowMs - 1 })
  t.equal(resumed[0], 'Staged rollout: next stage any moment now')
})

await t.test('a paused one says who has paused it, and who wants it to go on', async (t) => {
  const paused: RolloutView = {
    ...running,
    state: 'paused',
    asked: ['erin'],
    paused: { at: nowMs - 30_000, by: ['dave'] },
  }
  const pause = refusal('HELD', 'It was paused by dave.')
  const freeze = refusal('FROZEN', 'A freeze covers a path of the change.')
  t.same(linesOf(paused, pause, freeze).slice(4), [
    '  paused 30s ago by dave',
    '  on hold: A path of the change is frozen. (FROZEN)',
    '  resume requested by erin',
  ])
  const emergency = { at: nowMs, by: [], emergency: 'abcdef0123456789' }
  t.match(linesOf({ ...paused, paused: emergency, asked: [] }).slice(4), [
    '  paused now: emergency change abcdef01 overwrote it',
  ])
})

await t.test('an entry says what is on its way, or who does not have it yet', async (t) => {
  const rollout = { changeId: 'abcdef0123456789', modRevision: 20, stage: 0, stages: 3, share: 10 }
  t.equal(
    pendingRolloutText(rollout, 7),
    'index 20 is being rolled out: change abcdef01, stage 1 of 3',
  )
  t.equal(
    pendingRolloutText(rollout, 20),
    'not all replicas have this value yet: change abcdef01, stage 1 of 3',
  )
})

await t.test('approvers read that reports of units can roll the change back', async (t) => {
  const shownUnder = (bake: { for: string; reports?: { from: string[] } }): string => {
    const harness = rolloutHarness({ bake })
    const command = harness.proposeCommand({ by: 'alice', set: { '/prod/a': 1 } })
    const { wayBack: rollback } = harness.machine.reads.preview(command)
    return rollbackLines(rollback, { ...options, isStaged: false }).join('\n')
  }
  const line = /Detectors request it when replicas refuse the change, fail or fall silent\./
  t.match(shownUnder({ for: '5m', reports: { from: ['operators'] } }), line)
  t.notMatch(shownUnder({ for: '5m' }), line)
})
