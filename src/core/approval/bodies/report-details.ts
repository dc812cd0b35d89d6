/** What a replica can say about itself besides its revision and its problem (docs/reference/unit-reports.md). */
import {
  flag,
  hex16,
  integer,
  invalid,
  listOf,
  object,
  oneOf,
  optional,
  required,
  text,
  within,
  type FieldsOf,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type {
  ReportDetails,
  ReportedAttempt,
  ReportedTurn,
  RequestCounts,
} from '../report-types.js'
import { readMode } from './read-mode.js'

/** Stands in `alone` for the end of a temporary change whose paths were overwritten. No delivery has this revision. */
export const unwrittenEnd = 1

export const attemptHealths = ['starting', 'healthy', 'failing', 'declined'] as const

/** The bounds of the buckets of `durations`. */
export const durationBoundsMs = [16, 32, 64, 128, 256, 512, 1024, 2048, 4096] as const

const requests = object<RequestCounts>(
  {
    total: required(integer()),
    errors: required(integer()),
    durations: optional(listOf(integer(), { max: durationBoundsMs.length + 1 })),
  },
  ({ total, errors }, at) =>
    errors <= total ? null : invalid(within(at, 'errors'), 'must not be more than total'),
)

const revisions = optional(listOf(integer(), { max: limits.reportRevisionsMax }))

const turn = object<ReportedTurn>({
  state: required(oneOf('waiting', 'taking')),
  revision: required(integer()),
  alone: revisions,
  isStopped: optional(flag),
})

const attempt = object<ReportedAttempt>(
  {
    kind: required(oneOf('offer', 'ended', 'ready', 'earlier', 'approved', 'returning')),
    changeId: optional(hex16),
    health: optional(oneOf(...attemptHealths)),
  },
  ({ kind, changeId, health }, at) => {
    const isAboutChange = kind === 'earlier' || kind === 'approved'
    return [changeId, health].every((field) => (field !== undefined) === isAboutChange)
      ? null
      : invalid(within(at, 'kind'), 'has a changeId and a health only if it is earlier or approved')
  },
)

export const detailFields: FieldsOf<ReportDetails> = {
  artifact: optional(text(limits.reportArtifactBytesMax)),
  readMode: optional(readMode),
  isWaiting: optional(flag),
  heldBack: revisions,
  skipped: revisions,
  ahead: revisions,
  early: revisions,
  turn: optional(turn),
  comparison: optional(attempt),
  isRestartDue: optional(flag),
  isOnlySignalled: optional(flag),
  isOnlyWritten: optional(flag),
  hasNoHealthCheck: optional(flag),
  driftedAt: optional(integer()),
  unready: optional(text(limits.reportWhyBytesMax)),
  requests: optional(requests),
}

export const detailNames = Object.keys(detailFields) as readonly (keyof ReportDetails)[]

/**
 * Returns an image or version in a form that cannot get a report refused: printable ASCII, with its end kept, where the
 * digest is. The Python and Go clients do the same.
 */
export function artifactOf(given: string): string {
  return given
    .trim()
    .replace(/[^ -~]/gu, '?')
    .slice(-limits.reportArtifactBytesMax)
}
