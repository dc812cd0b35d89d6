/** The methods of `Config` about what units have applied. */
import type { PlainReport } from '../../core/approval/index.js'
import type { Adoption, Straggler } from '../../domain/rollouts/index.js'
import type { Envelope } from '../../core/signing/index.js'
import { countersign, malformed } from '../protobuf.js'
import {
  answer,
  as,
  custom,
  flag,
  list,
  message,
  named,
  number,
  optional,
  request,
  text,
  texts,
  uint64,
  unary,
  word,
  type Codec,
  type Converts,
  type Kind,
} from './message.js'
import { label } from './rollout.js'
import { envelope } from './values.js'

const v1 = countersign.v1

export type ReportRequest = { readonly envelope: Envelope } | PlainReport

export const problemKinds = ['refused', 'failing', 'reverted', 'silent', 'died'] as const

export const readMode = message(() => v1.ReadMode, {
  kind: word('environment', 'files', 'library'),
  service: optional(text),
  hasIdentity: flag,
  allowed: optional(texts),
  inputs: optional(
    list(
      message(() => v1.FileInput, {
        from: text,
        shared: optional(texts),
        as: text,
        isOptional: optional(flag),
        omitsFlags: optional(flag),
      }),
    ),
  ),
  live: optional(texts),
})

const revisions = optional(list(uint64))

const unitReport = message(() => v1.UnitReport, {
  unit: text,
  labels: optional(list(label)),
  reads: texts,
  revision: uint64,
  run: optional(text),
  problem: optional(
    message(() => v1.UnitProblem, {
      kind: named('problem.kind', word(...problemKinds)),
      revision: uint64,
      why: optional(text),
      forMs: optional(uint64),
    }),
  ),
  presence: optional(word('left', 'unreporting')),
  artifact: optional(text),
  readMode: optional(readMode),
  isWaiting: optional(flag),
  heldBack: revisions,
  skipped: revisions,
  ahead: revisions,
  early: revisions,
  turn: optional(
    message(() => v1.ReportedTurn, {
      state: word('waiting', 'taking'),
      revision: uint64,
      alone: revisions,
      isStopped: optional(flag),
    }),
  ),
  comparison: optional(
    message(() => v1.ReportedAttempt, {
      kind: word('offer', 'ended', 'ready', 'earlier', 'approved', 'returning'),
      changeId: optional(text),
      health: optional(word('starting', 'healthy', 'failing', 'declined')),
    }),
  ),
  isRestartDue: optional(flag),
  isOnlySignalled: optional(flag),
  isOnlyWritten: optional(flag),
  hasNoHealthCheck: optional(flag),
  driftedAt: optional(uint64),
  unready: optional(text),
  requests: optional(
    message(() => v1.RequestCounts, {
      total: uint64,
      errors: uint64,
      durations: optional(list(uint64)),
    }),
  ),
})

const eitherForm = request(() => v1.ReportRequest, {
  envelope: optional(envelope),
  everyMs: number,
  units: list(unitReport),
})

const reportRequest: Codec<ReportRequest> = {
  encode: (value) =>
    eitherForm.encode('units' in value ? value : { ...value, everyMs: 0, units: [] }),
  decode(bytes) {
    const { envelope: signed, everyMs, units } = eitherForm.decode(bytes)
    if (signed === undefined) return { everyMs, units }
    if (units.length > 0) throw malformed('A report has either an envelope or units')
    return { envelope: signed }
  },
}

const state = word<Straggler['state']>(...problemKinds, 'pending', 'unknown', 'unreporting')

export function countsByState<State extends string>(
  kind: Kind<State, string>,
): Kind<Readonly<Partial<Record<State, number>>>, countersign.v1.StragglerCount.$Properties[]> {
  return custom(
    (value): countersign.v1.StragglerCount.$Properties[] =>
      Object.entries(value).map(([name, units]) => ({ state: name, units: Number(units) })),
    (wire) => {
      const counts: Partial<Record<State, number>> = {}
      for (const one of wire ?? []) counts[kind.fromWire(one.state, 'state')] = one.units ?? 0
      return counts
    },
  )
}

const requestSummary = message(() => v1.RequestSummary, {
  total: uint64,
  errors: uint64,
  typicalMs: optional(number),
})

const bothGroups = {
  withChange: as('with', requestSummary),
  withoutChange: as('without', requestSummary),
}

const serviceRequests = message(() => v1.ServiceRequests, {
  service: text,
  finding: word('warming-up', 'too-few', 'no-harm', 'doubtful', 'raised', 'harmed'),
  harm: optional(word('errors', 'slowness')),
  since: optional(uint64),
  replicasWith: number,
  replicasWithout: number,
  ...bothGroups,
  before: requestSummary,
  intervals: list(message(() => v1.RequestInterval, { at: uint64, ...bothGroups })),
})

const adoption = message(() => v1.Adoption, {
  changeId: text,
  of: word('change', 'rollback'),
  units: number,
  reached: number,
  applied: number,
  failed: number,
  states: countsByState(state),
  stragglers: list(
    message(() => v1.Straggler, {
      unit: text,
      person: text,
      state,
      revision: uint64,
      since: uint64,
      why: optional(text),
      isGone: optional(flag),
    }),
  ),
  complete: as('isComplete', flag),
  waitsFor: optional(text),
  nextSteps: optional(list(text)),
  isOverwritten: optional(flag),
  written: optional(number),
  early: optional(number),
  requests: optional(list(serviceRequests)),
  verdict: optional(
    message(() => v1.ChangeVerdict, {
      kind: text,
      steps: texts,
      suspects: texts,
      stepTexts: texts,
    }),
  ),
}) satisfies Converts<Adoption>

export const reportMethods = {
  report: unary(
    'Config/Report',
    reportRequest,
    answer(() => v1.ReportResponse, {}),
  ),
  turn: unary(
    'Config/Turn',
    request(() => v1.TurnRequest, {
      person: text,
      unit: text,
      reads: texts,
      running: uint64,
      revision: uint64,
      waitedMs: uint64,
      relay: text,
      inPlace: as('isInPlace', flag),
      isFailing: optional(flag),
    }),
    answer(() => v1.TurnResponse, {
      state: word('go', 'free', 'wait', 'stopped', 'unknown'),
      askAgainMs: uint64,
      passes: optional(uint64),
      rejected: optional(texts),
      heldBack: optional(texts),
      compared: optional(text),
      triesEarlier: optional(flag),
    }),
  ),
  adoption: unary(
    'Config/Adoption',
    request(() => v1.AdoptionRequest, { changeIds: texts, paths: texts, local: flag }),
    answer(() => v1.AdoptionResponse, { adoptions: list(adoption), revision: uint64 }),
  ),
}
