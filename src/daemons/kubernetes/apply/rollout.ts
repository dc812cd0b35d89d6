/** One release on its way into a Kubernetes cluster. It has rolled out when it is read back from there. */
import { hookEventsOf, isHook } from '../../../domain/kubernetes/index.js'
import { textOf } from '../../../base/unknown-json.js'
import type { JsonObject } from '../../../core/signing/index.js'
import { whyUnchangeable } from './engines/unchangeable.js'
import type { Kubectl, LiveObject } from './kubectl.js'
import { findLeftovers, mustBeKept, type LeftoverSearch } from './leftovers.js'
import { liveDifference } from './live-difference.js'
import { at, isHookRun, keyOf, kindOf, liveOf, referenceTo } from './objects.js'
import { failureOf, hasCompleted, lackOf } from './rollout-state.js'
import { isStuck, podsToExamine } from './stuck-pods.js'

export interface ReleaseObstacle {
  /** `refused` until Kubernetes has accepted every object. */
  readonly kind: 'refused' | 'failing'
  readonly why: string
  /** True if waiting is not likely to help. */
  readonly isCertain?: boolean
  /** True if it can keep an engine from applying the other objects. */
  readonly blocksOthers?: boolean
}

export interface Undelivered {
  readonly why: string
  /** True if some objects may have arrived all the same. */
  readonly goesOn: boolean
  /** True if nothing was refused, and the delivery waits for something to end. */
  readonly isWaiting?: boolean
}

/** Resolves to null when the objects are on their way. */
export type ReleaseDelivery = () => Promise<Undelivered | null>

export interface RolloutOptions extends LeftoverSearch {
  readonly kubectl: Kubectl
  readonly deliver: ReleaseDelivery
  /** The objects that must be read back. */
  readonly awaited: readonly JsonObject[]
  /** True if an engine applies the objects. */
  readonly onlyWatches: boolean
  /** True if the agent deletes what earlier releases have left. */
  readonly deletes: boolean
  /** Called while the delivered objects are not in place. Resolves to what holds the engine up, or null. */
  readonly unblock?: () => Promise<string | null>
  /** True if this release ran here before the last one. */
  readonly isRollback: boolean
  readonly repeatMs: number | undefined
  /** The uids of the Jobs and Pods that have completed for other releases. */
  readonly earlierRuns: readonly string[]
  readonly completed: (key: string, uid: string) => Promise<void>
  readonly deleted: (key: string) => void
}

/** An engine applies the other objects only when such a hook has completed. */
const runsFirst = (object: JsonObject): boolean =>
  isHookRun(object) && hookEventsOf(object).some((event) => event.startsWith('pre'))

export class ReleaseRollout {
  readonly #options: RolloutOptions
  /** A Job leaves this set when it is seen to have completed. Only then may it be gone. */
  readonly #awaited: Set<JsonObject>
  readonly #firstSeen = new Map<string, LiveObject>()
  /** The workloads that Kubernetes has given up on. The reason outlasts a Job that is cleaned up. */
  readonly #failures = new Map<string, ReleaseObstacle>()
  /** Each pod is deleted once at most, in case its successor is no better. */
  readonly #deletedPods = new Set<string>()
  #isDelivered = false
  #hasRedelivered = false
  #deliveredAt = -Infinity

  constructor(options: RolloutOptions) {
    this.#options = options
    this.#awaited = new Set(options.awaited)
  }

  /** Does what can be done now. Returns null when all is done, and otherwise must be called again. */
  async advance(): Promise<ReleaseObstacle | null> {
    const { onlyWatches, isRollback } = this.#options
    await this.repeatDelivery()
    const failure = this.#isDelivered ? null : await this.#deliver()
    const refusal: ReleaseObstacle | null = failure && {
      kind: failure.isWaiting ? 'failing' : 'refused',
      why: failure.why,
    }
    if (failure?.goesOn === false) return refusal
    const lack = await this.#examine()
    const hasFailed = onlyWatches && lack?.isCertain === true
    if (hasFailed && isRollback && !this.#hasRedelivered) {
      // The engine now gets the rollback without the hook that has failed.
      this.#hasRedelivered = true
      this.#isDelivered = false
      return this.advance()
    }
    // Helm fails with its hook, and each further attempt would run a failed migration again.
    this.#isDelivered = failure === null || (hasFailed && !isRollback)
    if (!this.#isDelivered) return refusal
    // Old pods may need the old objects, so those go last.
    return this.#explain(lack ?? (await this.#removeLeftovers()))
  }

  async #explain(obstacle: ReleaseObstacle | null): Promise<ReleaseObstacle | null> {
    if (obstacle === null) return null
    const more = await this.#options.unblock?.()
    return more ? { ...obstacle, why: `${obstacle.why}. ${more}` } : obstacle
  }

  /** Undoes what others have written to the engine's source. An outage of the source must not roll a release back. */
  async repeatDelivery(): Promise<void> {
    const { repeatMs, warn } = this.#options
    if (repeatMs === undefined || !this.#isDelivered) return
    if (performance.now() < this.#deliveredAt + repeatMs) return
    const failure = await this.#deliver()
    if (failure !== null) warn(`Edits to your engine's source are not undone: ${failure.why}`)
  }

  /** Skips the delivery if the objects are in place. */
  async resume(): Promise<void> {
    this.#isDelivered = (await this.findDrift()) === null
  }

  /** Finds an object that no longer equals the release. Resolves to a text if Kubernetes cannot be read. */
  async findDrift(): Promise<ReleaseObstacle | string | null> {
    const { kubectl, current, warn } = this.#options
    const { found, failure } = await kubectl.get([...this.#awaited].map(referenceTo))
    if (failure !== null) return failure
    for (const wanted of this.#awaited) {
      const difference = liveDifference(wanted, liveOf(wanted, current, found), warn)
      if (difference !== null) return { kind: 'failing', why: `${keyOf(wanted)} ${difference}` }
    }
    return null
  }

  async #deliver(): ReturnType<ReleaseDelivery> {
    const failure = await this.#options.deliver()
    this.#deliveredAt = performance.now()
    return failure
  }

  async #examine(): Promise<ReleaseObstacle | null> {
    const { kubectl, current, onlyWatches } = this.#options
    const { found, failure } = await kubectl.get([...this.#awaited].map(referenceTo))
    if (failure !== null) return { kind: 'failing', why: failure }
    const obstacles: ReleaseObstacle[] = []
    let ofHook: ReleaseObstacle | null = null
    for (const wanted of this.#awaited) {
      const live = liveOf(wanted, current, found)
      const obstacle = await this.#examineOne(wanted, live)
      if (onlyWatches && live !== undefined && runsFirst(wanted)) ofHook ??= obstacle
      if (obstacle !== null) obstacles.push(obstacle)
    }
    return (
      obstacles.find(({ isCertain }) => isCertain) ??
      obstacles.find(({ blocksOthers }) => blocksOthers) ??
      ofHook ??
      obstacles[0] ??
      null
    )
  }

  async #examineOne(
    wanted: JsonObject,
    live: LiveObject | undefined,
  ): Promise<ReleaseObstacle | null> {
    const { earlierRuns, completed, warn } = this.#options
    const key = keyOf(wanted)
    const difference = liveDifference(wanted, live, warn)
    if (live === undefined || difference !== null) {
      return this.#failures.get(key) ?? this.#differing(wanted, live, [key, difference].join(' '))
    }
    this.#failures.delete(key)
    const uid = textOf(at(live, 'metadata', 'uid'))
    // An engine that knows no hooks may only put the new annotations on the old run.
    if (isHookRun(wanted) && earlierRuns.includes(uid)) {
      const why = `${key} has not run again. Delete it, so that your engine starts it`
      // Nothing makes Flux replace an unchanged Pod, and a rollback cannot wait for a person.
      if (!this.#options.isRollback || kindOf(wanted) !== 'Pod') return { kind: 'failing', why }
      warn(`${why}.`)
    }
    if (hasCompleted(live)) {
      this.#awaited.delete(wanted)
      await completed(key, uid)
    }
    const lack = lackOf(live, wanted)
    if (lack === null) return null
    const first = this.#firstSeen.get(key) ?? live
    this.#firstSeen.set(key, first)
    const givenUp = failureOf(live, first)
    const stuck = await this.#deleteStuckPods(live)
    const why = [`${key} ${lack}`, givenUp, stuck].filter(Boolean).join('. ')
    const obstacle = { kind: 'failing', why, isCertain: givenUp !== null } as const
    if (obstacle.isCertain) this.#failures.set(key, obstacle)
    return obstacle
  }

  #differing(wanted: JsonObject, live: LiveObject | undefined, why: string): ReleaseObstacle {
    if (!this.#options.onlyWatches) return { kind: 'failing', why, isCertain: true }
    // An engine takes its time.
    const more = live && whyUnchangeable(wanted, live)
    return more
      ? { kind: 'failing', why: `${why}. ${more}`, blocksOthers: true }
      : { kind: 'failing', why }
  }

  async #deleteStuckPods(set: LiveObject): Promise<string | null> {
    const { kubectl, isRollback } = this.#options
    const { found, failure } = await kubectl.get(podsToExamine(set))
    const stuck = found.filter(
      (pod) => isStuck(pod, set, isRollback) && !this.#deletedPods.has(keyOf(pod)),
    )
    const why = failure ?? (await this.#delete(stuck))
    if (why === null) for (const pod of stuck) this.#deletedPods.add(keyOf(pod))
    return why
  }

  async #removeLeftovers(): Promise<ReleaseObstacle | null> {
    const { kubectl, onlyWatches, warn } = this.#options
    const leftovers = await findLeftovers(kubectl, this.#options)
    if (typeof leftovers === 'string') return { kind: 'failing', why: leftovers }
    for (const key of leftovers.filter(mustBeKept).map(keyOf)) {
      warn(`${key} is not in the release, but may hold data. Delete it when you are sure.`)
    }
    // No engine deletes an old hook.
    const stays = (live: LiveObject): boolean => mustBeKept(live) || (onlyWatches && isHook(live))
    const why = await this.#delete(leftovers.filter((live) => !stays(live)))
    return why === null ? null : { kind: 'failing', why }
  }

  async #delete(objects: readonly LiveObject[]): Promise<string | null> {
    const { kubectl, onlyWatches, deletes, deleted } = this.#options
    if (objects.length === 0) return null
    const advice = `${objects.map(keyOf).join(', ')} of an earlier release must be deleted, by your engine or by hand`
    const failure = deletes ? await kubectl.delete(objects.map(referenceTo)) : advice
    if (failure !== null) return onlyWatches ? advice : failure
    for (const object of objects) deleted(keyOf(object))
    return null
  }
}
