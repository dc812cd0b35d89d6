import type { Reader, Stage } from '../../core/approval/index.js'
import type {
  EntryRollout,
  RolloutSummary,
  RolloutView,
  RunningRollout,
  SourceView,
} from '../../domain/queries/index.js'
import { countersign } from '../protobuf.js'
import {
  custom,
  flag,
  list,
  message,
  named,
  number,
  optional,
  spread,
  text,
  texts,
  uint64,
  word,
  type Converts,
} from './message.js'

const v1 = countersign.v1

export const label = message(() => v1.Label, { name: text, value: text })

export const reader = message(() => v1.Reader, {
  unit: text,
  labels: optional(list(label)),
}) satisfies Converts<Reader>

/** A stage has either labels or a share. */
const stageFields = message(() => v1.Stage, { share: number, labels: list(label), bake: text })
const stage = custom<Stage, countersign.v1.Stage.$Properties>(
  (value) => value as countersign.v1.Stage.$Properties,
  (wire, name) => {
    const { share, labels, bake } = stageFields.fromWire(wire, name)
    return labels.length > 0 ? { labels, bake } : { share, bake }
  },
)

const progress = { stage: number, stages: number, share: number }
const summary = {
  state: named(
    'rollout.state',
    word('planned', 'running', 'held', 'paused', 'everywhere', 'ended'),
  ),
  ...progress,
}

export const rolloutSummary = message(() => v1.Rollout, summary) satisfies Converts<RolloutSummary>

const selection = { cutPpm: number, units: texts }

const counts = message(() => v1.TallyCounts, { reached: uint64, applied: uint64, failed: uint64 })

export const promotionSource = message(() => v1.PromotionSource, {
  changeId: text,
  title: text,
  paths: texts,
  requiredMs: uint64,
  since: optional(uint64),
  needsRecord: flag,
  record: optional(
    message(() => v1.UnitRecord, {
      units: named('record.units', word('well', 'unwell')),
      wellMs: uint64,
      unwellMs: uint64,
      counts,
      at: uint64,
    }),
  ),
}) satisfies Converts<SourceView>

const tally = message(() => v1.Tally, {
  cured: optional(flag),
  node: text,
  person: text,
  stage: number,
  verdict: named('tally.verdict', word('select', 'pass', 'recovered', 'stood')),
  selection: optional(message(() => v1.UnitSelection, selection)),
  counts,
  since: uint64,
  index: uint64,
  at: uint64,
})

export const rollout = message(() => v1.Rollout, {
  ...summary,
  plan: list(stage),
  moves: list(
    message(() => v1.StageMove, {
      stage: number,
      index: named('move.index', uint64),
      at: named('move.at', uint64),
      cured: optional(flag),
    }),
  ),
  until: optional(uint64),
  paused: optional(
    message(() => v1.Pause, {
      at: named('paused.at', uint64),
      by: texts,
      emergency: optional(text),
      standing: optional(text),
    }),
  ),
  asked: texts,
  selections: optional(
    list(message(() => v1.UnitSelection, { ...selection, index: uint64, at: uint64 })),
  ),
  tallies: optional(list(tally)),
}) satisfies Converts<RolloutView>

export const runningRollout = message(() => v1.RunningRollout, {
  changeId: text,
  title: text,
  rollout: spread(message(() => v1.Rollout, { ...summary, until: optional(uint64) })),
}) satisfies Converts<RunningRollout>

export const entryRollout = message(() => v1.EntryRollout, {
  changeId: text,
  modRevision: named('rollout.mod_revision', uint64),
  ...progress,
}) satisfies Converts<EntryRollout>
