/** Reads the evidence that a detector signs with its statement about a change, and draws its samples as text. */
import type { ReplicaProblemKind } from '../../core/approval/index.js'
import { maxOf, minOf } from '../../base/lists.js'
import { upperMedianOf } from '../../base/numbers.js'
import { listOf, membersOf, textOf } from '../../base/unknown-json.js'
import type { Json } from '../../core/signing/index.js'
import type { Sample } from './statistics.js'
import type { Straggler } from '../rollouts/index.js'

export interface IncidentEvidence {
  /** One sentence about what the detector saw. */
  readonly why: string
  /** Why the detector blames this change and no other. */
  readonly blamed: string
  readonly unit: string
  readonly sources: readonly EvidenceSource[]
  /** Some of the replicas that failed, if their reports are the trigger. */
  readonly stragglers: readonly Straggler[]
}

export interface EvidenceSource {
  readonly id: string
  readonly samples: readonly { readonly at: number; readonly value: number }[]
}

const samplesMax = 1000
const stragglersMax = 20

/** Reads evidence leniently. Its form was never validated, so parts that do not fit are omitted. */
export function readEvidence(json: Json | undefined): IncidentEvidence {
  const { why, blamed, unit, sources, stragglers } = membersOf(json)
  return {
    why: textOf(why),
    blamed: textOf(blamed),
    unit: textOf(unit),
    sources: listOf(sources).map((source) => {
      const { id, samples } = membersOf(source)
      return { id: textOf(id), samples: listOf(samples).slice(-samplesMax).flatMap(sampleOf) }
    }),
    stragglers: listOf(stragglers).slice(0, stragglersMax).flatMap(failedReplicaOf),
  }
}

const problemKinds: readonly ReplicaProblemKind[] = [
  'refused',
  'failing',
  'reverted',
  'silent',
  'died',
]

function failedReplicaOf(json: unknown): readonly Straggler[] {
  const { unit, person, state: given, revision, since, why } = membersOf(json)
  const state = problemKinds.find((kind) => kind === given)
  if (state === undefined || typeof revision !== 'number' || !isMoment(since)) return []
  return [{ unit: textOf(unit), person: textOf(person), state, revision, since, why: textOf(why) }]
}

const isMoment = (ms: unknown): ms is number => typeof ms === 'number' && Math.abs(ms) <= 8.64e15

function sampleOf(pair: unknown): EvidenceSource['samples'] {
  const [at, value] = listOf(pair)
  return typeof at === 'number' && typeof value === 'number' ? [{ at, value }] : []
}

const bars = Array.from('▁▂▃▄▅▆▇█')
const gap = ' '
const mark = '▲'

/**
 * Draws the samples around an alert as two lines of text: a sparkline, and a marker for the alert. If a column covers
 * several samples, it shows the one farthest from the median, so that no spike is lost.
 */
export function sparkline(samples: readonly Sample[], alertAt: number, columnsMax = 60): string {
  const perColumn = Math.max(1, Math.ceil(samples.length / columnsMax))
  const columns = Array.from({ length: Math.ceil(samples.length / perColumn) }, (_, column) =>
    samples.slice(column * perColumn, (column + 1) * perColumn),
  )
  const values = samples.map(({ value }) => value).filter((value) => Number.isFinite(value))
  const least = minOf(values)
  const most = maxOf(values)
  const median = upperMedianOf(values) ?? 0
  const course = columns.map((column) => {
    const farthest = column
      .map(({ value }) => value)
      .filter((value) => Number.isFinite(value))
      .reduce<number | undefined>(
        (chosen, value) =>
          chosen === undefined || Math.abs(value - median) > Math.abs(chosen - median)
            ? value
            : chosen,
        undefined,
      )
    if (farthest === undefined) return gap
    const height = most === least ? 0 : (farthest - least) / (most - least)
    return bars[Math.round(height * (bars.length - 1))] ?? gap
  })
  const alert = columns.findLastIndex(([first]) => first !== undefined && first.at <= alertAt)
  const range = values.length === 0 ? 'no sample' : `${shown(least)} to ${shown(most)}`
  return `${course.join('')}  ${range}\n${gap.repeat(Math.max(0, alert))}${mark}`
}

const shown = (value: number): string => String(Number(value.toPrecision(3)))
