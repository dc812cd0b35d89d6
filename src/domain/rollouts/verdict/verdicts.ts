/**
 * A node's verdicts on the recent changes of the services in trouble. Begin with decide.ts, which has the rules.
 *
 *   suspects.ts ─► survey.ts, table.ts ─► decide.ts ─► ruling.ts ─► explain.ts
 *   which changes   count the replicas    one service   all services   in words
 */
import type { Hex16, Ms } from '../../../core/approval/index.js'
import { eachInSteps, filterInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import { maxOf } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import { serviceOf } from '../known-replica.js'
import { replicaForgottenAfterMs } from '../limits.js'
import { RequestWatch } from '../requests/request-watch.js'
import type { KnownReplica, Turn, TurnQuestion } from '../types.js'
import { hadRunWell } from './health.js'
import { ruleOn, suspectsAmong, type Ruling, type ServiceFinding } from './ruling.js'
import { noComparison } from './service-comparisons.js'
import { ServiceVerdicts, type VerdictEntry } from './service-verdicts.js'
import { surveyChange, type SurveySight, type ReplicaSurvey, type WatchedChange } from './survey.js'
import { findSuspects } from './suspects.js'

interface Service {
  readonly verdicts: ServiceVerdicts
  /** The key and the prefixes with which its replicas ask. */
  readonly asker: string
  troubledAt: Ms
}

const askerOf = ({ person, reads }: Pick<KnownReplica, 'person' | 'reads'>): string =>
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
  *update(changes: readonly WatchedChange[], sight: SurveySight): Steps<void> {
    yield* this.requests.observe(changes, sight)
    const entries = yield* this.#survey(changes, sight)
    const findings = yield* this.#decide(entries, sight)
    const telling = findings.filter(({ kind }) => kind !== 'healthy')
    const rulings = new Map<Hex16, Ruling>()
    for (const [survey, own] of yield* groupInSteps(telling, (one) => one.survey))
      rulings.set(survey.change.changeId, yield* ruleOn(survey, own, sight))
    this.#answers = yield* this.#collectAnswers(findings, sight.nowMs)
    this.#rulings = rulings
  }

  /** Returns the suspect changes of each service whose replicas or requests fail. */
  *#survey(
    changes: readonly WatchedChange[],
    sight: SurveySight,
  ): Steps<ReadonlyMap<string, VerdictEntry[]>> {
    const { alarms } = this.requests
    const troubled = yield* groupInSteps(sight.troubled, serviceOf)
    const alarmed = yield* filterInSteps(alarms.size > 0 ? sight.units : [], (replica) =>
      alarms.has(serviceOf(replica)),
    )
    const services = new Map([...(yield* groupInSteps(alarmed, serviceOf)), ...troubled])
    yield* this.#track(services, changes, sight.nowMs)

    const isComparing = (key: string): boolean =>
      this.#services.get(key)?.verdicts.comparisons.isRunning === true
    const suspects = yield* findSuspects(changes, troubled, isComparing, sight)
    const alarming = new Set([...alarms.values()].flatMap((own) => [...own.keys()]))
    const entries = new Map<string, VerdictEntry[]>([...services.keys()].map((key) => [key, []]))
    const keys = new Set(services.keys())
    for (const change of changes) {
      if (change.reach.change.isEnd === true) continue
      if (!suspects.has(change) && !alarming.has(change.changeId)) continue
      const survey = yield* surveyChange(change, keys, alarms, sight)
      const protection = this.#protectionOf(survey)
      for (const [key, service] of survey.services)
        entries.get(key)?.push({ ...service, survey, protection })
    }
    return entries
  }

  *#decide(
    entries: ReadonlyMap<string, readonly VerdictEntry[]>,
    sight: SurveySight,
  ): Steps<readonly ServiceFinding[]> {
    const findings: ServiceFinding[] = []
    for (const [key, { verdicts }] of this.#services) {
      const own = verdicts.decide(entries.get(key) ?? [], sight)
      const others = suspectsAmong(own)
      for (const one of own) findings.push({ ...one, key, others })
      yield 0
    }
    return findings
  }

  *#track(
    troubled: ReadonlyMap<string, readonly KnownReplica[]>,
    changes: readonly WatchedChange[],
    nowMs: Ms,
  ): Steps<void> {
    yield* eachInSteps(troubled, ([key, [replica]]) => {
      const known = this.#services.get(key)
      if (known !== undefined) known.troubledAt = nowMs
      else if (replica !== undefined)
        this.#services.set(key, {
          verdicts: new ServiceVerdicts(),
          asker: askerOf(replica),
          troubledAt: nowMs,
        })
    })
    const ids = new Set(changes.map(({ changeId }) => changeId))
    yield* eachInSteps(this.#services, ([key, { verdicts, troubledAt }]) => {
      if (nowMs > troubledAt + replicaForgottenAfterMs) this.#services.delete(key)
      else verdicts.keep(ids)
    })
    for (const id of this.#proven) if (!ids.has(id)) this.#proven.delete(id)
  }

  #protectionOf({
    change,
    isSensitive,
    readers,
    services,
  }: ReplicaSurvey): VerdictEntry['protection'] {
    if (this.#proven.has(change.changeId)) return 'proven'
    if (!isSensitive) return 'none'
    const harms = Array.from(services.values(), ({ row }) => row.harmedAt).filter(Number.isFinite)
    if (harms.length === 0 || !hadRunWell(readers, maxOf(harms))) return 'unproven'
    this.#proven.add(change.changeId)
    return 'proven'
  }

  *#collectAnswers(
    findings: readonly ServiceFinding[],
    nowMs: Ms,
  ): Steps<ReadonlyMap<string, Turn>> {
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
