/** Runs the decision, and fetches the answers to its questions. One inquiry serves one snapshot, and remembers them. */
import { decide } from './decision/decide.js'
import { isVague, type ValueFault } from './decision/faults.js'
import { findMissedRestore } from './decision/missed.js'
import type { Delivered, Questions } from './decision/questions.js'
import { recordRejection } from './decision/refusals.js'
import type { Apply, ReplicaDecision, ValuesSelection, Situation } from './decision/types.js'
import { Values } from './decision/values.js'
import type { Ledger } from './ledger.js'
import { lookUpMsMax, refusalsMax, searchMsMax, startLookUps } from './limits.js'
import type { MirrorSnapshot } from './mirror.js'
import { isOwnWrite, PastWrites } from './past-writes.js'
import type { Program } from './program.js'
import type { ReplicaClock } from './time.js'

type Answers = {
  readonly [Name in keyof Questions]: (
    ...about: Parameters<Questions[Name]>
  ) => Promise<ReturnType<Questions[Name]>>
}

class NoAnswer extends Error {}

export class Inquiry {
  readonly snapshot: MirrorSnapshot | undefined
  /** True if a node has failed to answer during the last decision, so that another may come out better. */
  isIncomplete = false
  readonly #program: Program
  readonly #past: PastWrites | undefined
  readonly #clock: ReplicaClock
  readonly #faults = new Map<string, ValueFault | null>()
  #refusingMs = 0
  #lookUpMs = 0

  readonly #answers: Answers = {
    check: (values) => this.#check(values),
    interrupts: async (values) => (await this.#program.interrupts?.(values)) ?? true,
    writesSince: (path, own) => this.#writesSince(path, own),
    originOf: (path, value) => this.#lookUp((past) => past.originOf(path, value)),
    before: (write) => this.#lookUp((past) => past.before(write)),
    beforeRepeats: (write) => this.#lookUp((past) => past.beforeRepeats(write)),
    wasSet: (path, before) => this.#lookUp((past) => past.wasSet(path, before)),
    setSince: (write) => this.#lookUp((past) => past.setSince(write)),
    recentPaths: (prefix) => this.#lookUp((past) => past.recentPaths(prefix)),
  }

  constructor(
    snapshot: MirrorSnapshot | undefined,
    program: Program,
    ledger: Ledger | undefined,
    clock: ReplicaClock,
  ) {
    this.snapshot = snapshot
    this.#program = program
    this.#past = ledger && new PastWrites(ledger, snapshot?.early?.revisions)
    this.#clock = clock
    this.forgetChecks()
  }

  /** The revisions of the earlier writes that it has found to be staged. */
  get staged(): readonly number[] {
    return this.#past?.staged ?? []
  }

  /** Once a staged write is overwritten, no watch says when its stages reach the replica. */
  get mayBeOutdated(): boolean {
    return this.isIncomplete || this.staged.length > 0
  }

  forgetChecks(): void {
    this.#faults.clear()
    this.#refusingMs = 0
    this.#program.forgetChecks?.()
  }

  /** A replica without values ends if it finds none. So it asks again before it takes a node's silence for an answer. */
  async decide(situation: Situation, signal: AbortSignal): Promise<ReplicaDecision> {
    for (let left = startLookUps.attemptsMax; ; left--) {
      const decision = await this.#decideOnce(situation)
      const isUnknown = this.isIncomplete && decision.target === undefined
      if (!isUnknown || situation.health !== 'idle' || left === 1) return decision
      await this.#clock.pause(startLookUps.pauseMs, signal)
      if (signal.aborted) return decision
    }
  }

  async *alternativesTo(action: Apply, situation: Situation): AsyncIterable<Values> {
    let { record } = situation
    for (let rejected = action, left = refusalsMax; left > 0; left--) {
      record = recordRejection(record, rejected, '')
      const { target } = await this.#decideOnce({ ...situation, record, hasGivenUp: true })
      if (target === undefined || target.values.equals(action.target.values)) return
      yield target.values
      rejected = { ...action, target }
    }
  }

  async #decideOnce(situation: Situation): Promise<ReplicaDecision> {
    this.isIncomplete = false
    this.#lookUpMs = 0
    return this.#run(situation).catch((thrown: unknown) => {
      if (!(thrown instanceof NoAnswer)) throw thrown
      return this.#run({ ...situation, hasHistory: false })
    })
  }

  async #run(situation: Situation): Promise<ReplicaDecision> {
    const { values, early } = this.snapshot ?? {}
    const isAheadOfStages = early !== undefined && values !== early.delivered.values
    const asking = decide({ ...situation, isAheadOfStages })
    let step = asking.next()
    while (step.done !== true) {
      const { name, about } = step.value
      step = asking.next(await Reflect.apply(this.#answers[name], undefined, about))
    }
    return step.value
  }

  async #check(values: Values): Promise<ValueFault | null> {
    const edits = (this.snapshot?.values ?? new Values()).editsTo(values)
    const key = JSON.stringify([...edits])
    const known = this.#faults.get(key)
    if (known !== undefined) return known
    const beganMs = this.#clock.now()
    const found = await this.#program.check(values)
    this.#refusingMs = found === null ? 0 : this.#refusingMs + this.#clock.now() - beganMs
    // A slow check that refuses everything must not be led through the whole history.
    const isHopeless = found !== null && isVague(found) && this.#refusingMs > searchMsMax
    const fault = isHopeless ? { ...found, paths: [] } : found
    this.#faults.set(key, fault)
    return fault
  }

  /** The program does not wait long for this, because its values may be a rollback. */
  async #writesSince(
    path: string,
    own: ValuesSelection,
  ): Promise<readonly Delivered[] | 'unknown'> {
    const seen = (this.snapshot?.recent ?? []).flatMap((writes) => writes.get(path) ?? [])
    const first = seen.findLastIndex(({ before: value }, at) => {
      const revision = value?.revision ?? seen[at - 1]?.deliveredAt ?? 0
      return isOwnWrite(own, path, { value, revision })
    })
    if (first >= 0) return seen.slice(first)
    const known = seen.length > 0 ? seen : 'unknown'
    if (this.#past === undefined || this.#lookUpMs > lookUpMsMax) return known
    const beganMs = this.#clock.now()
    const found = await this.#lookUp((past) => this.#trace(past, path, own)).catch(() => known)
    this.#lookUpMs += this.#clock.now() - beganMs
    return found === 'unknown' ? known : found
  }

  async #trace(
    past: PastWrites,
    path: string,
    own: ValuesSelection,
  ): Promise<readonly Delivered[] | 'unknown'> {
    const { values = new Values() } = this.snapshot ?? {}
    const newest = values.get(path)
    const restoredAt = findMissedRestore(own, values)
    // A value that a restore has lost is gone without a write.
    if (newest === undefined && restoredAt > 0 && (await past.isUnwrittenSince(path, restoredAt)))
      return [{ value: null, kind: 'change', deliveredAt: restoredAt }]
    return past.between(path, own, newest)
  }

  async #lookUp<T>(read: (past: PastWrites) => Promise<T>): Promise<T> {
    if (this.#past === undefined || this.isIncomplete) throw new NoAnswer()
    return read(this.#past).catch(() => {
      this.isIncomplete = true
      throw new NoAnswer()
    })
  }
}
