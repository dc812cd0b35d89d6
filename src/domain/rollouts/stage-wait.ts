/** Says why the current stage of a change has not passed, and what people can do about it. */
import { filterInSteps } from '../../base/lists-in-steps.js'
import { shortId } from '../../base/short-id.js'
import type { Steps } from '../../base/steps.js'
import { timeText } from '../../base/time-text.js'
import { isTakingTurn } from './known-replica.js'
import { hasUnheardPlaces } from './places.js'
import { distinctReporters, type KnownReporter } from './reporters.js'
import type { ServiceRequests } from './requests/types.js'
import { someOf } from './stage-warnings.js'
import type { ReplicaProgress } from './replica-progress.js'
import type { Adoption, StageHold, RolloutVerdict } from './types.js'
import {
  allOf,
  isEvidence,
  lackOf,
  lacksReplica,
  reportersOf,
  type Criteria,
  type Reporters,
} from './stage-evidence.js'

export interface MetricProblem {
  readonly name: string
  readonly problem: 'has no data' | 'is bad'
}

export interface StageTerms {
  readonly applied: number
  readonly counts: (reporter: KnownReporter) => boolean
  readonly listensSince?: number
  /** The watched metrics that are not good. */
  readonly signals?: readonly MetricProblem[]
  /** True if no report would move it now, as in a pause or a freeze. */
  readonly isHeld?: boolean
  /** True if people can let it pass without reports now. */
  readonly isWaivable?: boolean
  readonly verdict?: RolloutVerdict | undefined
  readonly hold?: StageHold | undefined
  /** What the requests show, the worst first. */
  readonly requests?: readonly ServiceRequests[] | undefined
  /** When this node will pass the stage, if only time has to pass. */
  readonly passesAt?: number | undefined
}

interface Reason {
  readonly why: string
  readonly remedy?: string
}

const holds: Readonly<Record<StageHold, Reason>> = {
  callers: {
    why: 'another service has failed since it went out',
    remedy:
      'If that service calls this one, this change may be the cause. To see what fails: countersign services',
  },
  untried: {
    why: 'the services that it mostly concerns have not tried it',
    remedy: 'The stage waits for a replica of another service, or for the approvers.',
  },
}

export function* explainWait(
  { delivery, history }: Pick<Criteria, 'delivery' | 'history'>,
  readers: readonly ReplicaProgress[],
  {
    applied,
    counts,
    signals = [],
    verdict,
    hold,
    requests = [],
    isHeld = false,
    isWaivable = false,
    listensSince = 0,
    passesAt,
  }: StageTerms,
): Steps<Pick<Adoption, 'waitsFor' | 'nextSteps'>> {
  const criteria = { delivery, applied, history }
  const reporters = yield* reportersOf(readers, counts, criteria)
  const isDisputed = verdict?.rows.some(({ kind }) => kind === 'outweighed') === true
  const reasons: readonly Reason[] = [
    ...(isHeld ? [] : yield* reasonsOfReplicas(readers, reporters, counts, criteria, listensSince)),
    ...(isDisputed ? [{ why: 'people must decide about the failures of one service' }] : []),
    ...(hold === undefined ? [] : [holds[hold]]),
    ...requests.slice(0, 1).flatMap(reasonOfRequests),
    ...signals.map(({ name, problem }) => ({
      why: `the watched metric ${name} ${problem}`,
      remedy: 'To see the metrics and their sources: countersign signal list',
    })),
  ]
  if (reasons.length === 0) {
    if (isHeld) return {}
    const time =
      passesAt === undefined
        ? 'for the time of the stage'
        : `until about ${timeText(passesAt)}; a restart of replicas or nodes begins that time again`
    return { waitsFor: `its replicas have applied it, and must stay healthy ${time}` }
  }
  const id = shortId(delivery.changeId)
  const nextSteps = [...new Set(reasons.flatMap(({ remedy }) => remedy ?? []))]
  // eslint-disable-next-line local/no-sentence-matching -- It is a member of a union, so the compiler checks it.
  const isMetricBad = signals.some(({ problem }) => problem === 'is bad')
  // What to do about failing replicas is the verdict's to say.
  if (isMetricBad || (hold === 'callers' && verdict === undefined))
    nextSteps.push(`To undo the change: countersign rollback ${id}`)
  // A waiver is for evidence that is missing, not for evidence of harm, unless that is the word of one service.
  const isHarmful =
    isMetricBad ||
    requests.some(({ finding }) => finding === 'harmed' || finding === 'doubtful') ||
    verdict?.rows.some(({ kind }) => kind === 'untested' || kind === 'comparing') === true ||
    (yield* filterInSteps(allOf(reporters), isEvidence)).some(
      ({ state }) => state === 'failing' || state === 'refused' || state === 'died',
    )
  const isUndecided =
    (yield* filterInSteps(readers, ({ state, unit }) => state === 'pending' && isTakingTurn(unit)))
      .length > 0
  if ((isDisputed || (!isHarmful && !isUndecided)) && isWaivable && !isHeld) {
    nextSteps.push(
      `Approvers can let this stage pass without reports: countersign stage resume ${id}`,
    )
  }
  return {
    waitsFor: reasons.map(({ why }) => why).join('; '),
    ...(nextSteps.length > 0 && { nextSteps }),
  }
}

function reasonOfRequests({ finding, harm }: ServiceRequests): readonly Reason[] {
  if (harm === undefined) return []
  const what = harm === 'errors' ? 'fail more requests' : 'answer more slowly'
  const doubt = finding === 'doubtful' ? ', and the nodes are not yet sure why' : ''
  return [{ why: `its replicas ${what} than before${doubt}` }]
}

function* reasonsOfReplicas(
  readers: readonly ReplicaProgress[],
  reporters: Reporters,
  counts: StageTerms['counts'],
  criteria: Criteria,
  listensSince: number,
): Steps<readonly Reason[]> {
  if (yield* hasUnheardPlaces(readers, counts, criteria.delivery, listensSince)) {
    const why = 'the replicas that it selected have not reported since this node started'
    const remedy = `The change may have stopped them. Start them again, or: countersign rollback ${shortId(criteria.delivery.changeId)}`
    return [{ why, remedy }]
  }
  const why = yield* lackOf(reporters, criteria)
  if (why === null) return []
  const signalled = yield* filterInSteps(
    allOf(reporters),
    ({ state, unit }) => state === 'pending' && unit.isOnlySignalled === true,
  )
  if (signalled.length > 0) {
    const replicas = someOf(signalled.map(({ unit }) => unit))
    return [
      {
        why: `${replicas} cannot apply it: exec only sends a signal, which changes no environment`,
        remedy: 'Start exec again there, with --on-change restart.',
      },
    ]
  }
  if (!(yield* lacksReplica(reporters, criteria.delivery))) return [{ why }]
  const reporting = yield* filterInSteps(readers, ({ unit }) => unit.presence === 'reporting')
  const heard = yield* distinctReporters(reporting.map(({ unit }) => unit))
  const uncounted = heard.find((reporter) => !counts(reporter))
  if (uncounted !== undefined) return [{ why }, { why: whyUncounted(uncounted, counts) }]
  return [
    heard.length > 0
      ? { why }
      : { why, remedy: 'Start a replica that reads its paths and reports.' },
  ]
}

function whyUncounted({ signer, person }: KnownReporter, counts: StageTerms['counts']): string {
  return counts({ signer: person, person })
    ? `${signer} reports for ${person}, and is not in bake.reports.relays`
    : `${person} is not in bake.reports.from`
}
