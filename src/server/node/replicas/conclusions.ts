/** What this node concludes about one change from the reports of its replicas. */
import {
  durationMs,
  type Hex16,
  type Id,
  type Ms,
  type TallyBody,
} from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import {
  allOf,
  countingReporters,
  countsAgainst,
  countsOf,
  filterEach,
  firstHarmOf,
  lackOf,
  lacksReplica,
  recoveryOf,
  reportersOf,
  selectionOf,
  progressOfReplicas,
  runningSince,
  hasUnheardPlaces,
  settled,
  survivorsOf,
  type Criteria,
  type StageFailure,
  type Ruling,
  type SurveySight,
  type StageHold,
  isHeldByCallers,
  namesInNeed,
  curedAfterMs,
  isCure,
  isCured,
  isEvidence,
  isOutweighed,
  namesForServices,
  type Reporters,
  type ReplicaProgress,
} from '../../../domain/rollouts/index.js'
import type { RecentChange } from './recent-changes.js'

export type ConclusionTally = Pick<
  TallyBody,
  'verdict' | 'selection' | 'counts' | 'since' | 'harmedAt' | 'cured'
>

export type Conclusion =
  | { readonly kind: 'failure'; readonly failure: StageFailure }
  | { readonly kind: 'tally'; readonly tally: ConclusionTally }

export interface ResponderSituation extends SurveySight {
  readonly rulingOn: (changeId: Hex16) => Ruling | undefined
  readonly isSignalGood: (name: Id) => boolean
  /** True while the requests of some service point to harm by this change. */
  readonly isSuspect: (changeId: Hex16) => boolean
  /** True if replicas of the change have failed recently. Its recovery is then followed however late it comes. */
  readonly hasHarmed?: (changeId: Hex16) => boolean
}

/** After this time, a rollback has recovered if as many replicas as the rule asks for have the old values. */
const waitForAllMs = 60_000
/** The recovery from an older rollback is not followed. */
const followRecoveryMs = 60 * 60 * 1000
/** The longest time for which a node doubts that silence is the fault of a change. */
const silenceWaitMsMax = 30_000
/** The selected replicas may only seem gone: after a network failure, a restarted node hears them one by one. */
const selectAgainAfterMs = 5000
/** The step of a delivery that has been undone. */
const afterRollback = -1
const anyReporter = { from: [], applied: 100 }

interface Evidence {
  readonly step: number
  readonly sinceMs: Ms
  readonly passesAtMs?: Ms
}

export class Conclusions {
  /** Since when the current stage of each change has had its evidence, and at which step of its delivery. */
  readonly #good = new Map<Hex16, Evidence>()
  /** Since when the current stage of each change has lacked a replica. */
  readonly #emptySince = new Map<Hex16, Ms>()
  readonly #harmedAt = new Map<Hex16, Ms>()
  /** From when silence counts against each change. Infinity while it is no failure. */
  readonly #silenceCountsAt = new Map<Hex16, Ms>()
  readonly #holds = new Map<Hex16, StageHold>()

  holdOn(changeId: Hex16): StageHold | undefined {
    return this.#holds.get(changeId)
  }

  /** Returns when this node will pass the current stage. Undefined unless only time has to pass. */
  passesAt(changeId: Hex16): Ms | undefined {
    return this.#good.get(changeId)?.passesAtMs
  }

  /** Forgets all other changes. */
  keep(changes: readonly RecentChange[]): void {
    const ids = new Set(changes.map(({ changeId }) => changeId))
    for (const memory of [
      this.#good,
      this.#emptySince,
      this.#harmedAt,
      this.#silenceCountsAt,
      this.#holds,
    ]) {
      for (const id of memory.keys()) if (!ids.has(id)) memory.delete(id)
    }
  }

  /** The time of a stage counts only while this node has been able to watch it. */
  interrupt(): void {
    this.#good.clear()
    this.#emptySince.clear()
  }

  *about(change: RecentChange, situation: ResponderSituation): Steps<Conclusion | null> {
    const found = yield* this.#conclude(change, situation)
    if (typeof found !== 'string') {
      this.#holds.delete(change.changeId)
      return found
    }
    this.#holds.set(change.changeId, found)
    this.#good.delete(change.changeId)
    return null
  }

  *#conclude(
    change: RecentChange,
    situation: ResponderSituation,
  ): Steps<Conclusion | StageHold | null> {
    const { changeId, reach, delivery, reports, rollback } = change
    const { nowMs, history } = situation
    const isRecovering = rollback !== undefined && change.wants.includes('recovered')
    const followMs = situation.hasHarmed?.(changeId) === true ? Infinity : followRecoveryMs
    if (rollback !== undefined && (!isRecovering || nowMs > rollback.at + followMs)) {
      return null
    }
    const terms = reports ?? anyReporter
    const criteria = { delivery, applied: terms.applied, history }
    const isWatched = isRecovering || (reports !== undefined && reach.isRollingOut)
    const counts = countingReporters(situation.reads, terms)
    // Most changes only bake, and need no look at the healthy replicas.
    const some = yield* progressOfReplicas(reach, isWatched ? situation.units : situation.troubled)
    let reporters = yield* reportersOf(some, counts, criteria)
    const blamed = yield* filterInSteps(allOf(reporters), (one) => countsAgainst(one, history))
    if (blamed.length > 0) {
      this.#harmedAt.set(
        changeId,
        Math.min(this.#harmedAt.get(changeId) ?? nowMs, firstHarmOf(blamed)),
      )
    } else if (!isRecovering) this.#harmedAt.delete(changeId)
    const isAnySilent = blamed.some(({ state }) => state === 'silent')
    if (!isAnySilent) this.#silenceCountsAt.delete(changeId)
    if (isRecovering) return yield* this.#recovery(change, reporters, criteria, nowMs)
    const ruling = reports && situation.rulingOn(changeId)
    if (ruling?.failure) {
      const { failure } = ruling
      this.#good.delete(changeId)
      if (failure.requests?.since !== undefined)
        this.#harmedAt.set(changeId, failure.requests.since)
      return this.#isCertain(changeId, failure, nowMs) ? { kind: 'failure', failure } : null
    }
    if (isAnySilent) this.#silenceCountsAt.set(changeId, Infinity)
    if (!isWatched) return null
    const causes = [...situation.outsideCauses.values()].filter(
      ({ failed: [one] }) => one && counts(one),
    )
    const kinds = ruling?.verdict.rows.map(({ kind }) => kind) ?? []
    const hasCallers = yield* isHeldByCallers(causes, reach, reporters, situation)
    // A service that is down for lack of the change must get it, and its callers may fail for just that reason.
    if (hasCallers && !kinds.includes('forward')) return 'callers'
    // Such a stage cannot pass, but it still selects replicas of the other services, which may fail too.
    if (kinds.includes('outweighed')) this.#good.delete(changeId)
    // A unit that an accident has ended, and that has been replaced, will never come back.
    else if (blamed.length > 0 && !kinds.includes('early'))
      reporters = yield* filterEach(reporters, ({ unit }) => !unit.isReplaced)
    if (yield* hasUnheardPlaces(some, counts, delivery, situation.listensSince)) return null
    const found = yield* this.#stage(change, reporters, criteria, situation)
    const passes =
      typeof found === 'object' && found?.kind === 'tally' && found.tally.verdict === 'pass'
    // A burst of errors keeps the stage's time, and only puts off its end.
    if (passes && situation.isSuspect(changeId)) return null
    // Only a cure for every key outweighs the callers, or one service could take that protection from another.
    return passes && hasCallers && !(yield* isCure(reporters, terms.applied)) ? 'callers' : found
  }

  /**
   * When a network fails or returns, replicas do not fall silent or come back at the same moment. So silence must last half
   * as long again if it was no failure at first, or if a relay reports it and hides when the others were last heard.
   */
  #isCertain(changeId: Hex16, { failed, restsOnSilence }: StageFailure, nowMs: Ms): boolean {
    const known = this.#silenceCountsAt.get(changeId)
    const isRelayed = failed.some(({ unit }) => unit.signer !== unit.person)
    if (!restsOnSilence || (known === undefined && !isRelayed)) return true
    if (known !== undefined && known !== Infinity) return nowMs >= known
    const waitMs = Math.min(silenceWaitMsMax, (nowMs - firstHarmOf(failed)) / 2)
    this.#silenceCountsAt.set(changeId, nowMs + waitMs)
    return false
  }

  *#recovery(
    { changeId, reports, rollback }: RecentChange,
    reporters: Reporters,
    criteria: Criteria,
    nowMs: Ms,
  ): Steps<Conclusion | null> {
    const harmedAt = this.#harmedAt.get(changeId)
    const survivors: (readonly ReplicaProgress[])[] = []
    for (const own of reporters) survivors.push(yield* survivorsOf(own, rollback?.index))
    const isAnyLeft = survivors.some(({ length }) => length > 0)
    const isEnough = {
      all: true,
      most: nowMs >= (rollback?.at ?? 0) + waitForAllMs,
      few: false,
      'nobody had it': reports !== undefined && (isAnyLeft || harmedAt === undefined),
    }
    if (!isEnough[yield* recoveryOf(survivors, criteria)]) {
      this.#good.delete(changeId)
      return null
    }
    // The recovery is dated from when the replicas ran again, and signed once they have lasted.
    const sinceMs = this.#goodSince(changeId, afterRollback, nowMs)
    if (!isEnough[yield* recoveryOf(yield* settled(survivors), criteria)]) return null
    const harm = harmedAt === undefined ? {} : { harmedAt: Math.floor(harmedAt) }
    return { kind: 'tally', tally: { ...tallyOf('recovered', survivors, sinceMs), ...harm } }
  }

  #goodSince(changeId: Hex16, step: number, nowMs: Ms): Ms {
    const known = this.#good.get(changeId)
    if (known?.step === step) return known.sinceMs
    this.#good.set(changeId, { step, sinceMs: nowMs })
    return nowMs
  }

  #expectPass(changeId: Hex16, atMs: Ms): void {
    const known = this.#good.get(changeId)
    if (known === undefined) return
    this.#good.set(changeId, { ...known, passesAtMs: Math.max(atMs, known.passesAtMs ?? 0) })
  }

  *#stage(
    {
      changeId,
      reach,
      delivery,
      wants,
      watch,
      mayPassEarly = false,
      isWaivable = false,
    }: RecentChange,
    reporters: Reporters,
    criteria: Criteria,
    { nowMs, isSignalGood, reads, rulingOn }: ResponderSituation,
  ): Steps<Conclusion | StageHold | null> {
    const { moves, stages = [], selections = [] } = delivery
    const [stage, next] = stages.slice(moves.length - 1)
    if (stage === undefined) return null
    const untried = wants.includes('select')
      ? yield* namesForServices(reach, reporters, { named: [], isGuarded: true })
      : []
    const isEmpty = untried.length > 0 || (yield* lacksReplica(reporters, delivery))
    const emptySinceMs = this.#emptySince.get(changeId) ?? nowMs
    if (isEmpty) this.#emptySince.set(changeId, emptySinceMs)
    else this.#emptySince.delete(changeId)
    const isGood = (yield* lackOf(reporters, criteria)) === null && watch.every(isSignalGood)
    if (!isGood) this.#good.delete(changeId)
    const { isStageClosed = false, inNeed = new Set<string>() } = rulingOn(changeId) ?? {}
    const isDue = isGood && nowMs >= (this.passesAt(changeId) ?? Infinity)
    const named = isStageClosed ? untried : yield* namesInNeed(reach, reporters, inNeed)
    if (named.length > 0 && wants.includes('select') && !isDue) {
      const selection = {
        cutPpm: selections.at(-1)?.cutPpm ?? 0,
        units: named.toSorted(compareCodeUnits),
      }
      return { kind: 'tally', tally: { ...tallyOf('select', reporters, nowMs), selection } }
    }
    if (isStageClosed && !isGood) return null
    if (!isGood || untried.length > 0) {
      if (!isEmpty || !wants.includes('select') || !('share' in stage)) return null
      const hasSelected = (selections.at(-1)?.index ?? 0) >= (moves.at(-1)?.index ?? 0)
      if (hasSelected && nowMs < emptySinceMs + selectAgainAfterMs) return null
      const selection = yield* selectionOf(reach, reporters, stage.share)
      return (
        selection && { kind: 'tally', tally: { ...tallyOf('select', reporters, nowMs), selection } }
      )
    }
    const evidence = yield* filterInSteps(allOf(reporters), isEvidence)
    if (yield* isOutweighed(evidence, reach, reporters, reads)) return 'untried'
    const sinceMs = this.#goodSince(changeId, moves.length + selections.length, nowMs)
    // After a long hold, the stage's time is over in the log, and only this node's own count keeps it waiting.
    const isEarly = (mayPassEarly || isWaivable) && nowMs < sinceMs + durationMs(stage.bake)
    const cured =
      isEarly &&
      nowMs >= sinceMs + curedAfterMs &&
      (yield* isCure(reporters, criteria.applied)) &&
      !(yield* isOutweighed(allOf(reporters).filter(isCured), reach, reporters, reads))
    const bakeMs = cured ? curedAfterMs : durationMs(stage.bake)
    const dueMs = sinceMs + bakeMs
    const lastedMs = (yield* runningSince(reporters, delivery)) + bakeMs
    // A stage that something else holds, such as a pause, cannot pass before that ends.
    this.#expectPass(changeId, Math.max(dueMs, lastedMs, wants.includes('pass') ? 0 : nowMs))
    // Replicas must be heard after the stage's time, so that one that has just died cannot pass it.
    if (nowMs < dueMs || !wants.includes('pass')) return null
    if ((yield* lackOf(reporters, criteria, dueMs)) !== null) return null
    if (nowMs < lastedMs) return null
    const selects = next !== undefined && 'share' in next && next !== stages.at(-1)
    const selection = selects ? yield* selectionOf(reach, reporters, next.share) : null
    const tally = {
      ...tallyOf('pass', reporters, sinceMs),
      ...(selection && { selection }),
      ...(cured && mayPassEarly && { cured }),
    }
    return { kind: 'tally', tally }
  }
}

function tallyOf(
  verdict: ConclusionTally['verdict'],
  reporters: Reporters,
  sinceMs: Ms,
): ConclusionTally {
  return { verdict, counts: countsOf(allOf(reporters)), since: Math.floor(sinceMs) }
}
