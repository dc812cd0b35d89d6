/**
 * A replica that leaves with a change keeps its place, because a clean exit and a probe's stop look like a deployment. The
 * replicas without the change tell them apart, and so does what happens next in that place.
 */
import { durationMs, type Delivery, type Ms, type Stage } from '../../core/approval/index.js'
import { eachInSteps, filterInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import { withFields } from '../../base/with-fields.js'
import { isFailing } from './accidents.js'
import type { History } from './blame.js'
import { distinctReporters, type KnownReporter } from './reporters.js'
import { settleMsOf, briefMsAfter } from './services.js'
import { isReached, type ReplicaProgress } from './replica-progress.js'

/** Stops in one place that make a loop. Fewer are enough if the replicas without the change go on undisturbed. */
const loopStops = { alone: 3, compared: 2 }
/** A supervisor that wants a replica has started it again by then. */
const unwantedAfterMsMin = 30_000

/**
 * Returns the standings of one reporter's replicas. A loop of restarts becomes `died`. A place that the current stage has
 * lost stays as `left`, or as `heir` if a replica without the change has taken it. All others that have left are dropped.
 */
export function* withPlaces(
  own: readonly ReplicaProgress[],
  delivery: Delivery,
  history: History,
): Steps<readonly ReplicaProgress[]> {
  if (!own.some(({ unit, stops }) => unit.presence === 'left' || stops !== undefined)) return own
  const places = new Places(delivery, history)
  const losses = yield* places.lossesAmong(own)
  const standings: ReplicaProgress[] = []
  yield* eachInSteps(own, (one) => {
    const standing = places.standingOf(one, losses)
    if (standing !== undefined) standings.push(standing)
  })
  return standings
}

/**
 * True if the current stage got its replicas before this node listened, and none of them has reported since. The change may
 * have stopped them, so their places are not free.
 */
export function* hasUnheardPlaces(
  standings: readonly ReplicaProgress[],
  counts: (reporter: KnownReporter) => boolean,
  { moves, selections }: Delivery,
  listensSince: Ms,
): Steps<boolean> {
  const begunAt = moves.at(-1)?.index ?? 0
  const { index = -1, at: selectedAt = 0 } = selections?.at(-1) ?? {}
  if (index < begunAt || selectedAt >= listensSince) return false
  const isOfStage = (one: ReplicaProgress): boolean => isReached(one) && (one.at ?? 0) >= begunAt
  const heard = yield* filterInSteps(standings, (one) => [one, ...stopsOf(one)].some(isOfStage))
  return !(yield* distinctReporters(heard.map(({ unit }) => unit))).some(counts)
}

const stopsOf = (one: ReplicaProgress): readonly ReplicaProgress[] =>
  one.state === 'left' ? [...(one.stops ?? []), one] : (one.stops ?? [])

/** What the current stage has lost of one reporter's replicas, compared with the replicas that it has not reached. */
interface Losses {
  /** The places whose replica has left during this stage, before it had run the change for the stage's time. */
  readonly lost: ReadonlySet<ReplicaProgress>
  readonly isUndisturbed: boolean
  /** True if leaving is at least half as common without the change, and the stage still has a replica. */
  readonly isCommon: boolean
  /** True if the lost replicas were few and well, and nobody has asked for them again. */
  readonly isScaledDown: boolean
}

class Places {
  readonly #history: History
  readonly #begunAt: number
  /** Undefined in the last stage. */
  readonly #stage: Stage | undefined

  constructor({ stages = [], moves }: Delivery, history: History) {
    this.#history = history
    this.#begunAt = moves.at(-1)?.index ?? 0
    this.#stage = moves.length < stages.length ? stages[moves.length - 1] : undefined
  }

  *lossesAmong(own: readonly ReplicaProgress[]): Steps<Losses> {
    const stage = this.#stage
    const bakeMs = durationMs(stage?.bake ?? '0s')
    const readers = yield* filterInSteps(
      own,
      (one) => one.state !== 'elsewhere' && !this.#isShortLived(one),
    )
    const having = readers.filter((one) => one.state !== 'left' && isReached(one))
    const names = new Set<string>()
    yield* eachInSteps(having, ({ unit }) => names.add(unit.unit))
    const lost = yield* filterInSteps(readers, (one) => {
      const stop = stopsOf(one).findLast((each) => this.#hadChange(each))
      if (stage === undefined || stop === undefined) return false
      return (
        !names.has(one.unit.unit) && !names.has(stop.unit.unit) && !this.#wasHealthy(stop, bakeMs)
      )
    })
    // Jobs come and go all the time, so only the replicas that ran when the stage began are compared.
    const others = yield* filterInSteps(
      readers,
      (one) => !names.has(one.unit.unit) && !this.#hasLostChange(one) && this.#wasSteady(one),
    )
    const { length: gone } = yield* filterInSteps(others, (one) =>
      stopsOf(one).some((stop) => this.#isOfStage(stop)),
    )
    const expected = gone === 0 ? 0 : ((having.length + lost.length) * gone) / others.length
    const nowMs = readers.reduce((latest, { unit }) => Math.max(latest, unit.heardAt), 0)
    const unwantedAt = nowMs - Math.max(bakeMs, unwantedAfterMsMin)
    const vacant = lost.filter(({ state }) => state === 'left')
    const isEmpty = having.every(({ at = 0 }) => at < this.#begunAt)
    const places = new Set<ReplicaProgress>()
    yield* eachInSteps(lost, (one) => places.add(one))
    return {
      lost: places,
      isUndisturbed: stage !== undefined && others.length > 0 && gone === 0,
      isCommon: lost.length <= 2 * expected && !isEmpty,
      isScaledDown:
        vacant.length <= Math.min(gone + 1, 3 * expected + 2) &&
        vacant.every(({ unit }) => unit.heardAt <= unwantedAt),
    }
  }

  standingOf(one: ReplicaProgress, losses: Losses): ReplicaProgress | undefined {
    const { lost, isUndisturbed, isCommon, isScaledDown } = losses
    if (one.state === 'elsewhere') return one.unit.presence === 'left' ? undefined : one
    if (this.#isShortLived(one)) return withFields(one, { hasOlderProblem: true })
    const looping = this.#asLoop(one, isUndisturbed ? loopStops.compared : loopStops.alone)
    if (looping !== undefined) return looping
    if (one.state === 'left') {
      const isExcused = isScaledDown || isCommon
      const isKept = lost.has(one) && (one.unit.problem !== undefined || !isExcused)
      if (isKept) return { ...one, at: one.at ?? this.#begunAt }
      // Replicas without the change that keep stopping show that it is not the cause.
      return one.at === undefined && isFailing(one.unit)
        ? withFields(one, { hasOlderProblem: true })
        : undefined
    }
    const selects = this.#stage !== undefined && 'share' in this.#stage
    const isHeir = selects && lost.has(one) && one.unit.problem === undefined
    if (!isHeir || isCommon) return one
    return { ...one, at: this.#begunAt, state: 'heir' }
  }

  /** True for a job, and for a replica that was stopped again and again before the change and still is. */
  #isShortLived({ stops = [], unit }: ReplicaProgress): boolean {
    const first = stops.slice(0, loopStops.alone)
    if (first.length < loopStops.alone || first.some((stop) => this.#hadChange(stop))) return false
    return unit.heardAt - unit.startedAt <= briefMsAfter(unit.stops ?? [])
  }

  /** Only stops count after which the replica was started again, and only in a place that was steady before the change. */
  #asLoop(one: ReplicaProgress, stopsMin: number): ReplicaProgress | undefined {
    const { stops = [], unit } = one
    const given = stops.filter((stop) => this.#hadChange(stop))
    const [first] = given
    const last = stopsOf(one).at(-1)?.unit.trouble
    if (first?.unit.trouble === undefined || last === undefined) return undefined
    if (given.length < stopsMin) return undefined
    const hasRunBefore = this.#history.revisionAt(stops[0]?.unit.startedAt ?? 0) < (first.at ?? 0)
    if (!hasRunBefore) return undefined
    if (unit.revision > 0 && unit.heardAt - unit.revisionSince > settleMsOf(last)) return undefined
    const why = 'it is stopped and started again and again'
    const problem = withFields(last.first, { kind: 'died', why })
    const trouble = {
      ...first.unit.trouble,
      revisions: stopsOf(one).map((stop) => stop.unit.revision),
    }
    // It goes by the name that got the change, since an heir may not have it.
    return {
      at: first.at,
      state: 'died',
      unit: withFields(unit, { unit: first.unit.unit, problem, trouble }),
    }
  }

  /** A replica that a change stops at once never says that it got it. */
  #hadChange({ at = Infinity, unit }: ReplicaProgress): boolean {
    return at <= Math.max(unit.revision, this.#history.revisionAt(unit.heardAt))
  }

  #hasLostChange(one: ReplicaProgress): boolean {
    return stopsOf(one).some((stop) => this.#hadChange(stop))
  }

  #wasHealthy({ at = 0, unit }: ReplicaProgress, bakeMs: number): boolean {
    const { problem, revision, heardAt, revisionSince } = unit
    if (at < this.#begunAt) return true
    return problem === undefined && revision >= at && heardAt - revisionSince >= bakeMs
  }

  #isOfStage({ unit }: ReplicaProgress): boolean {
    return this.#history.revisionAt(unit.heardAt) >= this.#begunAt
  }

  #wasSteady(one: ReplicaProgress): boolean {
    if (one.state === 'left' && !this.#isOfStage(one)) return false
    return this.#history.revisionAt((one.stops?.[0] ?? one).unit.startedAt) < this.#begunAt
  }
}
