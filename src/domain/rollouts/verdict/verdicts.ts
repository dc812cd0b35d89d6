/** A node's verdicts on the recent changes of the services in trouble. Begin with decide.ts, which has the rules. */
import type { Hex16, Ms } from '../../../core/approval/index.js'
import { eachInSteps, filterInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import { maxOf } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import { countsAgainst, type History } from '../blame.js'
import { unitForgottenAfterMs } from '../limits.js'
import { serviceNameOf, serviceOf } from '../known-unit.js'
import { withPlaces } from '../places.js'
import { lastStepOf, type Reach } from '../reach.js'
import { RequestWatch } from '../requests/request-watch.js'
import type { Failure } from '../stage-evidence.js'
import { isReached, standingsOf } from '../standing.js'
import type { KnownUnit, Turn, TurnQuestion, Verdict, VerdictKind, VerdictRow } from '../types.js'
import { isOutweighed } from '../weight.js'
import { decideNextSteps, isBlaming, isDecisive, verdictKinds } from './decide.js'
import { noComparison } from './service-comparisons.js'
import { ServiceVerdicts, type Entry, type Finding } from './service-verdicts.js'
import { surveyChange, type Sight, type Survey, type WatchedChange } from './survey.js'
import { hadRunWell } from './table.js'

/** Each replica may be a service of its own, and people need only the worst. */
const rowsMax = 5
/** A change without a bake time is a suspect for as long as the usual one lasts. */
const usualBakeMs = 15 * 60 * 1000

/** A verdict, with what the detectors need in order to act on it. */
export interface Ruling {
  readonly verdict: Verdict
  /** Set if the detectors should ask for the rollback. */
  readonly failure: Failure | null
  /** True if the stage must select no further replica of a service that has the change. */
  readonly isStageClosed: boolean
  /** The services, by `serviceOf`, on one of whose failing replicas the stage should try the change. */
  readonly inNeed: ReadonlySet<string>
}

interface Service {
  readonly verdicts: ServiceVerdicts
  /** The key and the prefixes with which its replicas ask. */
  readonly asker: string
  troubledAt: Ms
}

const askerOf = ({ person, reads }: Pick<KnownUnit, 'person' | 'reads'>): string =>
  `${person} ${reads.join(' ')}`

export class Verdicts {
  readonly requests = new RequestWatch()
  readonly #services = new Map<string, Service>()
  /** The secrets, switches and emergencies that have run well. The replica that has shown it may be gone. */
  readonly #proven = new Set<Hex16>()
  #rulings: ReadonlyMap<Hex16, Ruling> = new Map()
  #answers: ReadonlyMap<string, Turn> = new Map()

  /** Returns undefined if no reader of the change is in trouble. */
  about(changeId: Hex16): Ruling | undefined {
    return this.#rulings.get(changeId)
  }

  /** Tells a failing replica whether to make an attempt of a comparison. */
  answer(question: Pick<TurnQuestion, 'person' | 'reads' | 'unit'>): Turn {
    const asker = askerOf(question)
    return (
      this.#answers.get(`${asker}\n${question.unit}`) ?? this.#answers.get(asker) ?? noComparison
    )
  }

  /** `changes` are in the order of their activation. */
  *update(changes: readonly WatchedChange[], sight: Sight): Steps<void> {
    yield* this.requests.observe(changes, sight)
    const { alarms } = this.requests
    const troubled = yield* groupInSteps(sight.troubled, serviceOf)
    const alarmed = yield* filterInSteps(alarms.size > 0 ? sight.units : [], (unit) =>
      alarms.has(serviceOf(unit)),
    )
    const services = new Map([...(yield* groupInSteps(alarmed, serviceOf)), ...troubled])
    yield* this.#track(services, changes, sight.nowMs)
    const keys = new Set(services.keys())
    const suspects = yield* this.#findSuspects(changes, troubled, sight)
    const alarming = new Set([...alarms.values()].flatMap((own) => [...own.keys()]))
    const entries: (readonly [string, Entry])[] = []
    for (const change of changes) {
      if (change.reach.change.isEnd === true) continue
      if (!suspects.has(change) && !alarming.has(change.changeId)) continue
      const survey = yield* surveyChange(change, keys, alarms, sight)
      const protection = this.#protectionOf(survey)
      for (const [key, service] of survey.services)
        entries.push([key, { ...service, survey, protection }])
    }
    const byService = yield* groupInSteps(entries, ([key]) => key)
    const findings: Ranked[] = []
    for (const [key, { verdicts }] of this.#services) {
      const own = verdicts.decide(
        (byService.get(key) ?? []).map(([, entry]) => entry),
        sight,
      )
      const others = suspectsAmong(own)
      for (const one of own) findings.push({ ...one, key, others })
      yield 0
    }
    const rulings = new Map<Hex16, Ruling>()
    for (const [survey, own] of yield* groupInSteps(findings, (one) => one.survey)) {
      const telling = own.filter(({ kind }) => kind !== 'healthy')
      if (telling.length > 0)
        rulings.set(survey.change.changeId, yield* rule(survey, telling, sight))
    }
    this.#answers = yield* this.#collectAnswers(findings, sight.nowMs)
    this.#rulings = rulings
  }

  *#track(
    troubled: ReadonlyMap<string, readonly KnownUnit[]>,
    changes: readonly WatchedChange[],
    nowMs: Ms,
  ): Steps<void> {
    yield* eachInSteps(troubled, ([key, [unit]]) => {
      const known = this.#services.get(key)
      if (known !== undefined) known.troubledAt = nowMs
      else if (unit !== undefined)
        this.#services.set(key, {
          verdicts: new ServiceVerdicts(),
          asker: askerOf(unit),
          troubledAt: nowMs,
        })
    })
    const ids = new Set(changes.map(({ changeId }) => changeId))
    yield* eachInSteps(this.#services, ([key, { verdicts, troubledAt }]) => {
      if (nowMs > troubledAt + unitForgottenAfterMs) this.#services.delete(key)
      else verdicts.keep(ids)
    })
    for (const id of this.#proven) if (!ids.has(id)) this.#proven.delete(id)
  }

  /**
   * Returns the changes that are worth a look at all replicas. In a large fleet some replica always fails, so an older
   * change gets one only if a good part of a service does.
   */
  *#findSuspects(
    changes: readonly WatchedChange[],
    troubled: ReadonlyMap<string, readonly KnownUnit[]>,
    { units, history, nowMs }: Sight,
  ): Steps<ReadonlySet<WatchedChange>> {
    if (troubled.size === 0) return new Set()
    const running = yield* filterInSteps(
      units,
      (one) => one.presence === 'reporting' && !one.isReplaced,
    )
    const services = yield* groupInSteps(running, serviceOf)
    const suspects = new Set<WatchedChange>()
    for (const [key, own] of troubled) {
      const read = changes.filter(({ reach }) => own.some((unit) => reach.isReadBy(unit)))
      const latest = maxOf(read.map(({ reach }) => lastStepOf(reach.change)))
      const isWide =
        3 * own.length >= (services.get(key)?.length ?? 0) ||
        this.#services.get(key)?.verdicts.comparisons.isRunning === true
      for (const change of read.filter((one) => !suspects.has(one))) {
        const { reach, at, until = at + usualBakeMs } = change
        const isRecent = nowMs < until
        const isActive = reach.change.rolledBackAt === undefined
        const isCurrent = lastStepOf(reach.change) === latest || (isActive && reach.isRollingOut)
        if (
          isCurrent ||
          (isRecent && (isWide || (isActive && (yield* isBlamedBy(own, reach, history)))))
        )
          suspects.add(change)
      }
      yield 0
    }
    return suspects
  }

  #protectionOf({ change, isSensitive, readers, services }: Survey): Entry['protection'] {
    if (this.#proven.has(change.changeId)) return 'proven'
    if (!isSensitive) return 'none'
    const harms = Array.from(services.values(), ({ row }) => row.harmedAt).filter(Number.isFinite)
    if (harms.length === 0 || !hadRunWell(readers, maxOf(harms))) return 'unproven'
    this.#proven.add(change.changeId)
    return 'proven'
  }

  *#collectAnswers(findings: readonly Ranked[], nowMs: Ms): Steps<ReadonlyMap<string, Turn>> {
    const answers = new Map<string, Turn>()
    yield* eachInSteps(this.#services.values(), ({ asker, verdicts: { comparisons } }) => {
      if (comparisons.isExpected) answers.set(asker, comparisons.answerTo(undefined, nowMs))
    })
    for (const { key, replicas } of findings) {
      const { comparisons } = this.#services.get(key)?.verdicts ?? {}
      yield* eachInSteps(replicas, ({ unit }) => {
        if (comparisons !== undefined && unit.comparison !== undefined)
          answers.set(`${askerOf(unit)}\n${unit.unit}`, comparisons.answerTo(unit, nowMs))
      })
    }
    return answers
  }
}

function* isBlamedBy(units: readonly KnownUnit[], reach: Reach, history: History): Steps<boolean> {
  const standings = yield* withPlaces(
    yield* standingsOf(reach, units),
    reach.change.delivery,
    history,
  )
  return (yield* filterInSteps(standings, (one) => countsAgainst(one, history))).length > 0
}

type Ranked = Finding & { readonly key: string; readonly others: readonly Hex16[] }

const innocentKinds: readonly VerdictKind[] = [
  'healthy',
  'unrelated',
  'few',
  'cleared',
  'restarted',
  'new',
]

/** Returns the changes that could be the cause of a service's trouble: its own and then those of others, the newest first. */
function suspectsAmong(findings: readonly Finding[]): readonly Hex16[] {
  const idOf = ({ survey }: Finding): Hex16 => survey.change.changeId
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

function* rule(survey: Survey, given: readonly Ranked[], sight: Sight): Steps<Ruling> {
  const { change, reporters, obstacle } = survey
  const failure = failureIn(
    survey,
    given.filter(({ kind }) => isBlaming(kind)),
  )
  const isDisputed =
    failure !== null && (yield* isOutweighed(failure.failed, change.reach, reporters, sight.reads))
  const findings = given
    .map((one): Ranked =>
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

function verdictRowOf({ kind, row, replicas: [one], canCompare, requests }: Finding): VerdictRow {
  return {
    service: one === undefined ? '' : serviceNameOf(one.unit),
    kind,
    with: row.with,
    without: row.without,
    canCompare,
    ...(requests && { requests }),
  }
}

function failureIn({ failure }: Survey, blaming: readonly Ranked[]): Failure | null {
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
