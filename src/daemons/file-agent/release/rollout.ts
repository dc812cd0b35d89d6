/** One release on its way into a Kubernetes cluster: apply it, wait for its workloads, remove what it lacks. */
import type { JsonObject } from '../../../signing/index.js'
import type { Kubectl, LiveObject } from './kubectl.js'
import { findLeftovers, mustBeKept, type Search } from './leftovers.js'
import { keyOf, kindOf, nameOf, referenceTo, stepsOf } from './objects.js'
import { failureOf, isAwaited, lackOf } from './rollout-state.js'
import { isStuck, podsToExamine } from './stuck-pods.js'

export interface Obstacle {
  /** `refused` until Kubernetes has accepted every object. */
  readonly kind: 'refused' | 'failing'
  readonly why: string
  /** True if waiting is not likely to help. */
  readonly isCertain?: boolean
}

export interface RolloutOptions extends Search {
  readonly kubectl: Kubectl
  /** True if this release ran here before the last one. */
  readonly isRollback: boolean
  readonly deleted: (key: string) => void
}

/** After this many attempts a rollback goes on past a refused step. A claim that cannot shrink must not keep bad pods. */
const orderlyAttemptsMax = 3

export class Rollout {
  readonly #options: RolloutOptions
  /** The steps that Kubernetes has not accepted yet. */
  readonly #steps: Set<readonly JsonObject[]>
  readonly #firstSeen = new Map<string, LiveObject>()
  /** Each pod is deleted once at most, in case its successor is no better. */
  readonly #deletedPods = new Set<string>()
  #attempts = 0

  constructor(options: RolloutOptions) {
    this.#options = options
    this.#steps = new Set(stepsOf(options.current))
  }

  /** Does what can be done now. Returns null when all is done, and otherwise must be called again. */
  async advance(): Promise<Obstacle | null> {
    const goesOn = this.#options.isRollback && ++this.#attempts > orderlyAttemptsMax
    const refusal = await this.#apply(goesOn)
    if (refusal !== null && !goesOn) return refusal
    const lack = await this.#examine()
    // Old pods may need the old objects, so those go last.
    return refusal ?? lack ?? this.#removeLeftovers()
  }

  async #apply(goesOn: boolean): Promise<Obstacle | null> {
    let refusal: Obstacle | null = null
    for (const step of this.#steps) {
      const why = await this.#options.kubectl.apply(step)
      if (why === null) this.#steps.delete(step)
      else refusal ??= { kind: 'refused', why }
      if (refusal !== null && !goesOn) break
    }
    return refusal
  }

  async #examine(): Promise<Obstacle | null> {
    const { kubectl, current } = this.#options
    const workloads = current.filter(isAwaited)
    const { found, failure } = await kubectl.get(workloads.map(referenceTo))
    if (failure !== null) return { kind: 'failing', why: failure }
    const obstacles: Obstacle[] = []
    for (const wanted of workloads) {
      const key = keyOf(wanted)
      const live = liveOf(wanted, workloads, found)
      const lack = lackOf(wanted, live)
      if (lack === null) continue
      const first = this.#firstSeen.get(key) ?? live
      if (first !== undefined) this.#firstSeen.set(key, first)
      const givenUp = live && first ? failureOf(live, first) : null
      const stuck = live ? await this.#deleteStuckPods(live) : null
      const why = [`${key} ${lack}`, givenUp, stuck].filter(Boolean).join('. ')
      obstacles.push({ kind: 'failing', why, isCertain: givenUp !== null })
    }
    return obstacles.find(({ isCertain }) => isCertain) ?? obstacles[0] ?? null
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

  async #removeLeftovers(): Promise<Obstacle | null> {
    const { kubectl, warn } = this.#options
    const leftovers = await findLeftovers(kubectl, this.#options)
    if (typeof leftovers === 'string') return { kind: 'failing', why: leftovers }
    for (const key of leftovers.filter(mustBeKept).map(keyOf)) {
      warn(`${key} is not in the release, but may hold data. Delete it when you are sure.`)
    }
    const why = await this.#delete(leftovers.filter((live) => !mustBeKept(live)))
    return why === null ? null : { kind: 'failing', why }
  }

  async #delete(objects: readonly LiveObject[]): Promise<string | null> {
    const { kubectl, deleted } = this.#options
    const failure = await kubectl.delete(objects.map(referenceTo))
    if (failure === null) for (const object of objects) deleted(keyOf(object))
    return failure
  }
}

/** An object that names no namespace is the one that the release does not name in full, if there is such a one. */
function liveOf(
  wanted: JsonObject,
  all: readonly JsonObject[],
  found: readonly LiveObject[],
): LiveObject | undefined {
  const { namespace, name } = nameOf(wanted)
  if (namespace !== '') return found.find((live) => keyOf(live) === keyOf(wanted))
  const alike = found.filter(
    (live) => nameOf(live).name === name && kindOf(live) === kindOf(wanted),
  )
  return alike.find((live) => !all.some((one) => keyOf(one) === keyOf(live))) ?? alike[0]
}
