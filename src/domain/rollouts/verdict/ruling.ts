/** Puts the findings of all services about one change together. */
import type { Hex16 } from '../../../core/approval/index.js'
import type { Steps } from '../../../base/steps.js'
import { serviceNameOf } from '../known-replica.js'
import type { StageFailure } from '../stage-evidence.js'
import { isReached } from '../replica-progress.js'
import type { RolloutVerdict, VerdictKind, VerdictRow } from '../types.js'
import { isOutweighed } from '../weight.js'
import { decideNextSteps, isBlaming, isDecisive, verdictKinds } from './decide.js'
import type { VerdictFinding } from './service-verdicts.js'
import type { SurveySight, ReplicaSurvey } from './survey.js'

/** Each replica may be a service of its own, and people need only the worst. */
const rowsMax = 5

/** A verdict, with what the detectors need in order to act on it. */
export interface Ruling {
  readonly verdict: RolloutVerdict
  /** Set if the detectors should ask for the rollback. */
  readonly failure: StageFailure | null
  /** True if the stage must select no further replica of a service that has the change. */
  readonly isStageClosed: boolean
  /** The services, by `serviceOf`, on one of whose failing replicas the stage should try the change. */
  readonly inNeed: ReadonlySet<string>
}

export interface ServiceFinding extends VerdictFinding {
  /** The service, by `serviceOf`. */
  readonly key: string
  /** The changes that could be the cause of its trouble. */
  readonly others: readonly Hex16[]
}

const innocentKinds: readonly VerdictKind[] = [
  'healthy',
  'unrelated',
  'few',
  'cleared',
  'restarted',
  'new',
]

/** Returns the changes that could be the cause of a service's trouble: its own and then those of others, the newest first. */
export function suspectsAmong(findings: readonly VerdictFinding[]): readonly Hex16[] {
  const idOf = ({ survey }: VerdictFinding): Hex16 => survey.change.changeId
  const decisive = findings.filter(({ kind }) => isDecisive(kind))
  if (decisive.length > 0) return decisive.map(idOf)
  // Each change is tested alone, which clears neither of two that are both harmful.
  const cleared = findings.filter(({ kind }) => kind === 'cleared')
  const own = findings
    .filter(
      (one) => !innocentKinds.includes(one.kind) || (cleared.length > 1 && cleared.includes(one)),
    )
    .map(idOf)
  return [...findings.flatMap(({ suspects }) => suspects), ...own].reverse()
}

export function* ruleOn(
  survey: ReplicaSurvey,
  given: readonly ServiceFinding[],
  sight: SurveySight,
): Steps<Ruling> {
  const { change, reporters, obstacle } = survey
  const failure = failureIn(
    survey,
    given.filter(({ kind }) => isBlaming(kind)),
  )
  const isDisputed =
    failure !== null && (yield* isOutweighed(failure.failed, change.reach, reporters, sight.reads))
  const findings = given
    .map((one): ServiceFinding =>
      isDisputed && isBlaming(one.kind) ? { ...one, kind: 'outweighed' } : one,
    )
    .sort((a, b) => verdictKinds.indexOf(a.kind) - verdictKinds.indexOf(b.kind))
  const others = new Set(findings.flatMap((one) => one.others))
  return {
    verdict: {
      rows: findings.slice(0, rowsMax).map(verdictRowOf),
      isOfRollback: change.reach.change.rolledBackAt !== undefined,
      steps: decideNextSteps(findings.map(({ kind }) => kind)),
      suspects: [...others].filter((id) => id !== change.changeId),
      ...(obstacle !== undefined && { obstacle }),
    },
    failure: isDisputed ? null : failure,
    isStageClosed: findings.some(({ selection }) => selection === 'closed'),
    inNeed: new Set(findings.flatMap(({ key, selection }) => (selection === 'failing' ? key : []))),
  }
}

function verdictRowOf({
  kind,
  row,
  replicas: [one],
  canCompare,
  requests,
}: VerdictFinding): VerdictRow {
  return {
    service: one === undefined ? '' : serviceNameOf(one.unit),
    kind,
    with: row.with,
    without: row.without,
    canCompare,
    ...(requests && { requests }),
  }
}

function failureIn(
  { failure }: ReplicaSurvey,
  blaming: readonly ServiceFinding[],
): StageFailure | null {
  if (blaming.length === 0) return null
  const failed = blaming.flatMap(({ row, replicas, requests }) =>
    requests ? replicas.filter(isReached) : row.failed,
  )
  const healthy = blaming.reduce((sum, one) => sum + (one.requests ? 0 : one.row.with.healthy), 0)
  const restsOnSilence =
    failure?.restsOnSilence === true &&
    blaming.every(({ kind, requests }) => kind !== 'confirmed' && !requests)
  const requests = blaming.find((one) => one.requests)?.requests
  return {
    failed,
    reached: Math.max(failure?.reached ?? 0, failed.length + healthy),
    restsOnSilence,
    ...(requests && { requests }),
  }
}
