/**
 * Decides which values a unit runs with. It holds the last good values and what the cluster has changed since. The unit
 * takes all of that or nothing, apart from the changes that it holds back because they cannot be delivered.
 */
import { CountersignError, messageOf } from '../base/errors.js'
import { deliveryOf, newlyHeld, revisionWithout } from './held-changes.js'
import { holdBack, nothingHeld, type HeldBack, type HoldBackOptions } from './hold-back.js'
import { suspectsMax } from './limits.js'
import type { DatedProblem, Reporter } from './reporter.js'
import type { TurnTaker } from './turn-taker.js'
import {
  isSame,
  isUnset,
  Values,
  type Edits,
  type ValuesView,
  type VersionedValue,
} from './values.js'
import { Reverter, type RevertOptions } from './reverter.js'
import type { KeptValues, Service } from './service.js'

export interface UptakeOptions {
  readonly kept: KeptValues | null
  readonly service: Service
  readonly reporter: Pick<Reporter, 'set' | 'watchHealth' | 'isHealthy' | 'tryValues'> | undefined
  /** With it, a healthy unit takes new values only in its turn. */
  readonly turns?: TurnTaker | undefined
  readonly revert: RevertOptions | undefined
  /** Without it, a value that cannot be delivered keeps all later changes from the unit. */
  readonly holdBack?: HoldBackOptions | undefined
  /** True if another process uses the values. Only {@link Uptake.runsWith} then says what it has applied. */
  readonly isSupervised?: boolean
}

interface Problem {
  readonly kind: 'refused' | 'reverted'
  readonly revision: number
  readonly why: string
}

interface Pending {
  readonly held: VersionedValue | null
  /** The revision that delivered it to this unit, which a stage may do after it was written. */
  readonly revision: number
  /** The value to go back to in place of the running one, which the cluster has or may have rolled back. */
  readonly fallback: VersionedValue | null | undefined
}

interface Offer {
  readonly candidate: ValuesView
  readonly edits: Edits
  readonly refusal: CountersignError | null
}

interface Source {
  /** A listing says neither when a value was delivered to this unit, nor what happened to the path before. */
  readonly isListed?: boolean
  /** The paths that a rollback has written. */
  readonly rolledBack?: ReadonlySet<string>
}

const revertedWhy = 'it lost the cluster after applying this, and went back to its last good values'

export class Uptake {
  readonly #options: UptakeOptions
  readonly #running: Values
  readonly #reverter: Reverter | undefined
  /** The paths at which the cluster's values differ from the running ones. */
  readonly #pending = new Map<string, Pending>()
  #received: number
  /** What had been received when the service was last asked. */
  #offered = 0
  /** True if something was received that the service has not been asked about. */
  #isDue = false
  #state: 'new' | 'started' | 'stopped' = 'new'
  #hasValues: boolean
  #refusal: Problem | undefined
  /** What the running values leave out, and what the latest candidate did. */
  #held = nothingHeld
  #tried = nothingHeld
  #needsListing: boolean
  /** The revision that the service is known to use, and its failure to do so. */
  #used: { readonly revision: number; readonly failure?: DatedProblem | undefined }
  #uses = 0
  #queue: Promise<unknown> = Promise.resolve()

  constructor(options: UptakeOptions) {
    const { kept, revert, service } = options
    this.#options = options
    this.#running = new Values(kept?.revision, kept?.values)
    this.#hasValues = kept !== null
    this.#needsListing = kept?.needsListing === true
    this.#received = this.#running.revision
    this.#used = { revision: options.isSupervised === true ? 0 : this.#received }
    this.#reverter =
      revert &&
      new Reverter(revert, kept, {
        lost: () => this.#inTurn(() => this.#goBack()),
        changed: () => {
          this.#report()
          void this.#inTurn(() => service.keep())
        },
      })
    this.#report()
  }

  get running(): ValuesView {
    return this.#running
  }

  /** Why the unit does not run with the cluster's values. */
  get problem(): Problem | undefined {
    return this.#obstacle ?? this.#heldProblem
  }

  /** The latest candidate has every write up to this revision. Infinity unless it leaves out a change. */
  get completeUpTo(): number {
    return (this.#tried.changes[0]?.write.revision ?? Infinity) - 1
  }

  /** The earlier values that the latest candidate has in the place of those that it holds back. */
  get standIns(): Edits {
    return this.#tried.edits
  }

  get #heldProblem(): Problem | undefined {
    const latest = this.#held.changes.at(-1)
    return latest && { kind: 'refused', revision: deliveryOf(latest), why: latest.fault.message }
  }

  /** Why the unit takes no further changes. */
  get #obstacle(): Problem | undefined {
    const revision = this.#reverter?.suspect
    return revision === undefined ? this.#refusal : { kind: 'reverted', revision, why: revertedWhy }
  }

  /** True while the service has accepted no values, and refused none that it was given. */
  get isWaiting(): boolean {
    return !this.#hasValues && this.#refusal === undefined
  }

  /** Returns null if the service has never accepted any values. */
  kept(): KeptValues | null {
    if (!this.#hasValues) return null
    return {
      revision: this.#running.revision,
      values: [...this.#running],
      ...(this.#needsListing && { needsListing: true }),
      ...this.#reverter?.kept,
    }
  }

  /** Notes what the cluster has sent. */
  receive(revision: number, edits: Edits, { isListed, rolledBack = new Set() }: Source = {}): void {
    void this.#inTurn(() => {
      const final = isListed ? this.#replacedUnseen(revision, edits) : rolledBack
      this.#reverter?.exclude(final)
      for (const [path, held] of edits) {
        // A service that cannot try the changes of a listing one by one takes them as one delivery.
        const deliveredAt =
          isListed && held && this.#options.service.isRepeatable ? held.revision : revision
        const fallback = final.has(path) ? held : this.#pending.get(path)?.fallback
        if (isSame(held, this.#running.get(path))) this.#pending.delete(path)
        else this.#pending.set(path, { held, revision: deliveredAt, fallback })
      }
      this.#received = revision
      this.#isDue = true
    })
  }

  /** Gives the service its first values. Resolves with the refusal if it accepts neither the newest nor its last ones. */
  start({ isReached }: { readonly isReached: boolean }): Promise<CountersignError | null> {
    return this.#inTurn(async () => {
      if (!isReached) await this.#goBack()
      const isHeld = this.#isHeld(isReached)
      let refusal = isHeld ? null : await this.#takePending()
      const mayStay =
        this.#hasValues && this.#pending.size > 0 && this.#options.service.isRepeatable
      if (isHeld || (refusal !== null && mayStay)) {
        refusal = await this.#refusalOf(this.#running, true)
        if (refusal === null) this.#use([])
      }
      if (this.#state === 'new') this.#state = 'started'
      this.#reverter?.start()
      if (this.#hasValues) this.#options.reporter?.watchHealth()
      return refusal
    })
  }

  /** Offers the service what was received. With `again`, also if it has been asked before. */
  take({ again = false, isReached = true } = {}): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#state !== 'started' || !(this.#isDue || again)) return
      if (this.#isHeld(isReached) || !this.#mayTake()) return
      if ((await this.#takePending()) !== null) this.#options.turns?.settle()
    })
  }

  /** Reports the revision that the service uses, and its failure with it. */
  runsWith(revision: number, failure: DatedProblem | undefined): void {
    this.#used = { revision, failure }
    this.#report()
    if (this.#options.turns?.isOnTrial === true) void this.#endTurn(revision)
  }

  async stop(): Promise<void> {
    this.#state = 'stopped'
    this.#reverter?.stop()
    this.#options.turns?.cancel()
    await this.#queue
  }

  #inTurn<T>(step: () => T | Promise<T>): Promise<T> {
    const done = this.#queue.then(step)
    this.#queue = done.catch(() => undefined)
    return done
  }

  #edits(isWanted: (revision: number) => boolean = () => true): Edits {
    const wanted = [...this.#pending].filter(([, { revision }]) => isWanted(revision))
    return new Map(wanted.map(([path, { held }]) => [path, held]))
  }

  /**
   * Returns the paths at which a listing may hide a rollback of the running value. It hides none where the cluster still
   * has the values that the unit went back from, and their next attempt must be on trial too.
   */
  #replacedUnseen(revision: number, listed: Edits): ReadonlySet<string> {
    const newest = this.#running.with(revision, new Map([...this.#edits(), ...listed]))
    const known = new Set(this.#reverter?.revertedIn(newest))
    const replaced = [...listed].filter(([path, held]) => !isSame(held, this.#running.get(path)))
    return new Set(replaced.map(([path]) => path).filter((path) => !known.has(path)))
  }

  #isHeld(isReached: boolean): boolean {
    if (this.#reverter === undefined) return false
    const newest = this.#running.with(this.#received, this.#edits())
    // Without the cluster, the unit cannot know whether the values that it went back from have been rolled back since.
    if (!isReached && this.#reverter.revertedIn(newest).length > 0) return true
    return this.#reverter.holds(newest)
  }

  #mayTake(): boolean {
    const { turns, reporter } = this.#options
    if (turns === undefined) return true
    const isNew = ([path, { revision }]: [string, Pending]): boolean =>
      !this.#held.edits.has(path) || revision > this.#offered
    const news = [...this.#pending].filter(isNew)
    // A unit that has refused values has had its turn, and the others wait for it to get better ones.
    if (news.length === 0 || !this.#hasValues || this.#refusal !== undefined) {
      turns.cancel()
      return true
    }
    return turns.mayTake({
      running: this.#used.revision,
      revision: this.#received,
      isRollback: news.some(([, { fallback }]) => fallback !== undefined),
      isFailing: () =>
        this.#used.revision === 0 ||
        this.#used.failure !== undefined ||
        this.#options.service.isFailingToStart?.() === true ||
        reporter?.isHealthy === false,
      wake: () => void this.take(),
    })
  }

  async #endTurn(revision: number): Promise<void> {
    const { turns, reporter, isSupervised = false } = this.#options
    if (!isSupervised) await reporter?.tryValues()
    if (revision === this.#running.revision || this.#used.failure !== undefined) turns?.settle()
  }

  async #takePending(): Promise<CountersignError | null> {
    const { reporter, service } = this.#options
    this.#isDue = false
    this.#offered = this.#received
    const newest = this.#running.with(this.#received, this.#edits())
    let offer = await this.#offer(nothingHeld)
    const held = offer.refusal === null ? nothingHeld : await this.#holdBack(newest)
    if (held !== nothingHeld) offer = await this.#offer(held)
    const { candidate, edits, refusal } = offer
    if (refusal !== null) {
      await this.#refuse(candidate, refusal)
      return refusal
    }
    // Values with which the service is unwell are nothing to go back to.
    const isHealthy = reporter?.isHealthy !== false && this.#used.failure === undefined
    if (this.#hasValues && isHealthy) this.#beginTrial(held)
    const stillPending = [...held.edits].flatMap(([path, earlier]) => {
      const latest = newest.get(path) ?? null
      const pending = this.#pending.get(path) ?? {
        held: latest,
        revision: this.#received,
        fallback: undefined,
      }
      return isSame(earlier, latest) ? [] : [[path, pending] as const]
    })
    this.#running.edit(candidate.revision, edits)
    this.#pending.clear()
    for (const [path, pending] of stillPending) this.#pending.set(path, pending)
    for (const error of newlyHeld(this.#held, held)) service.problem(error)
    this.#held = held
    this.#needsListing = held !== nothingHeld
    this.#refusal = undefined
    this.#hasValues = true
    // A program may take long to start with these values, and the nodes should know meanwhile that it has them.
    if (this.#used.revision === 0 || this.#options.isSupervised === true) this.#report()
    this.#use([...edits.keys()])
    reporter?.watchHealth()
    return null
  }

  /** Asks the service about the newest values, without those that are held back. */
  async #offer(held: HeldBack): Promise<Offer> {
    const edits = new Map([...this.#edits(), ...held.edits])
    for (const [path, earlier] of held.edits)
      if (isSame(earlier, this.#running.get(path))) edits.delete(path)
    const isNew = edits.size > 0 || this.#state === 'new' || !this.#hasValues
    const candidate = this.#running.with(revisionWithout(held, this.#received), edits)
    this.#tried = held
    return { candidate, edits, refusal: await this.#refusalOf(candidate, isNew) }
  }

  async #holdBack(newest: ValuesView): Promise<HeldBack> {
    const options = this.#options.holdBack
    if (options === undefined) return nothingHeld
    return holdBack(options, newest, this.#hasValues ? this.#running : undefined).catch(() => {
      // No node has told the earlier values, so the next message of the watch starts another attempt.
      this.#isDue = true
      return nothingHeld
    })
  }

  async #refuse(candidate: ValuesView, refusal: CountersignError): Promise<void> {
    const { service, reporter } = this.#options
    const { why: given = refusal.message } = refusal.details
    const why = String(given)
    const isEmpty = isUnset(candidate)
    const isLacking = isEmpty || [refusal.code, refusal.details['cause']].includes('UNKNOWN_PATH')
    // A stage may hold the missing values back until it has selected this unit, so no change is to blame.
    if (reporter !== undefined && !this.#hasValues && isLacking) {
      this.#refusal = undefined
      this.#report()
      service.waiting?.(`Waiting for the first values to be set, and to reach this unit: ${why}`)
      return
    }
    const isLeftOver = isEmpty && !isUnset(this.#running)
    const lead = isLeftOver ? 'it still runs with values that were rolled back or deleted: ' : ''
    this.#refusal = { kind: 'refused', revision: await this.#culprit(), why: lead + why }
    this.#report()
    service.problem(refusal)
  }

  #beginTrial(heldBack: HeldBack): void {
    if (this.#reverter === undefined) return
    const undo: [string, VersionedValue | null][] = []
    let latest = 0
    for (const [path, { held, revision, fallback }] of this.#pending) {
      const earlier = fallback === undefined ? (this.#running.get(path) ?? null) : fallback
      if (isSame(earlier, held) || heldBack.edits.has(path)) continue
      undo.push([path, earlier])
      latest = Math.max(latest, revision)
    }
    if (undo.length === 0) return
    this.#reverter.applied({ revision: latest, before: this.#running.revision, undo })
  }

  #refusalOf(candidate: ValuesView, isNew: boolean): Promise<CountersignError | null> {
    return this.#options.service.accept(candidate, isNew).then(
      () => null,
      (thrown: unknown) => CountersignError.from(thrown),
    )
  }

  /** The revisions of the pending changes, oldest first. */
  #deliveries(): readonly number[] {
    const offered = [...this.#pending].filter(([path]) => !this.#tried.edits.has(path))
    const revisions = new Set(offered.map(([, { revision }]) => revision))
    return [...revisions].sort((a, b) => a - b)
  }

  /** Finds the change to blame for a refusal, so that the nodes do not roll back a harmless one that waits behind it. */
  async #culprit(): Promise<number> {
    const deliveries = this.#deliveries()
    const blamed = this.#refusal?.revision
    if (blamed !== undefined && deliveries.includes(blamed)) return blamed
    const isTried = this.#options.service.isRepeatable && deliveries.length > 1
    for (const suspect of isTried ? deliveries.slice(-suspectsMax).reverse() : []) {
      const others = this.#edits((revision) => revision !== suspect)
      const candidate = this.#running.with(
        this.#received,
        new Map([...others, ...this.#tried.edits]),
      )
      if ((await this.#refusalOf(candidate, true)) === null) return suspect
    }
    // The blamed change was replaced by the latest one, which is no better.
    return (blamed === undefined ? deliveries[0] : deliveries.at(-1)) ?? this.#running.revision
  }

  async #goBack(): Promise<void> {
    const { service } = this.#options
    const trial = this.#state === 'stopped' ? null : this.#reverter?.takeTrials()
    if (!trial) return
    const { revision, before } = trial
    const undo = new Map(
      [...trial.undo].filter(([path, held]) => !isSame(held, this.#running.get(path))),
    )
    if (undo.size === 0) return
    const refusal = await this.#refusalOf(this.#running.with(before, undo), true)
    if (refusal !== null) {
      service.problem(refusal)
      return
    }
    const paths = [...undo.keys()]
    for (const [path, held] of this.#running.edit(before, undo)) {
      const later = this.#pending.get(path)
      if (later === undefined) this.#pending.set(path, { held, revision, fallback: undefined })
      else if (isSame(later.held, this.#running.get(path))) this.#pending.delete(path)
    }
    this.#isDue = true
    this.#use(paths)
    this.#reverter?.wentBack(revision, this.#running.with(this.#received, this.#edits()), paths)
    this.#used = { revision: before }
    this.#report()
    const message = `The cluster was lost after index ${revision} was applied. Went back to index ${before}.`
    service.problem(new CountersignError('VALUES_REVERTED', message, { details: { revision } }))
    await service.keep()
  }

  #use(paths: readonly string[]): void {
    const { revision } = this.#running
    const turn = ++this.#uses
    const used = (why?: string): void => {
      if (turn !== this.#uses || this.#options.isSupervised === true) return
      this.runsWith(revision, why === undefined ? undefined : { kind: 'failing', revision, why })
    }
    this.#options.service.use({ revision, paths }, this.#state === 'new').then(
      () => {
        used()
      },
      (thrown: unknown) => {
        used(messageOf(thrown))
      },
    )
  }

  #report(): void {
    const { revision, failure } = this.#used
    const isWaiting = revision === 0 && isUnset(this.#running)
    // With revision 0, the nodes would take a refusal for a unit that cannot start.
    const heldProblem = revision === 0 ? undefined : this.#heldProblem
    const heldBack = revision === 0 ? [] : this.#held.changes.map(deliveryOf)
    const problem = this.#obstacle ?? failure ?? heldProblem
    const isRestartDue =
      this.#options.isSupervised === true && revision > 0 && revision < this.#running.revision
    this.#options.reporter?.set(revision, problem, isWaiting, { heldBack, isRestartDue })
  }
}
