/** Chooses the objects that an engine may get now, so that it neither ends a running hook nor repeats a finished one. */
import { readFile } from 'node:fs/promises'
import { isHook } from '../../../../domain/kubernetes/index.js'
import { membersOf, textOf } from '../../../../base/unknown-json.js'
import type { JsonObject } from '../../../../core/signing/index.js'
import type { InstallAttempt, EngineName, EnginePlan } from '../../../file-agent/index.js'
import type { LiveObject } from '../kubectl.js'
import { liveDifference } from '../live-difference.js'
import {
  annotationOf,
  at,
  isHookRun,
  isVersionIn,
  keyOf,
  kindOf,
  liveOf,
  liveObjectName,
} from '../objects.js'
import { failureOf, hasCompleted } from '../rollout-state.js'
import { isWrittenBy } from './engine-marks.js'
import { fluxForce, helmHook, isTransient } from './for-engine.js'
import { engineOf } from './helm-command.js'
import { objectsInText } from './manifest-text.js'
import { withPresentSize } from './unchangeable.js'

export interface OfferOptions {
  readonly current: readonly JsonObject[]
  readonly attempt: InstallAttempt
  readonly isRollback: boolean
  /** The uids of the Jobs and Pods that were seen to complete before. */
  readonly knownRuns: readonly string[]
}

export type EngineOffer =
  | { readonly kind: 'whole'; readonly objects: readonly JsonObject[] }
  /** The hooks of a rollback follow when this one has ended. */
  | { readonly kind: 'part'; readonly objects: readonly JsonObject[]; readonly hook: LiveObject }
  | { readonly kind: 'waiting'; readonly hook: LiveObject }
  | { readonly kind: 'failed'; readonly hook: LiveObject }

export const isRun = (object: LiveObject): boolean => ['Job.batch', 'Pod'].includes(kindOf(object))
const hasFailed = (live: LiveObject): boolean => failureOf(live, live) !== null

export function isRunning(live: LiveObject): boolean {
  const isStopped =
    at(live, 'spec', 'suspend') === true || at(live, 'metadata', 'deletionTimestamp') !== undefined
  return isRun(live) && !isStopped && !hasCompleted(live) && !hasFailed(live)
}

export function stillRunning(hook: LiveObject): string {
  const { kind, namespace, name } = liveObjectName(hook)
  return `${keyOf(hook)} is still running, and the agent waits for it. If it is stuck, run \`kubectl delete ${kind.toLowerCase()} ${name} --namespace ${namespace}\``
}

export class Offers {
  readonly #plan: EnginePlan
  readonly #options: OfferOptions
  /** The keys of the hooks that have completed for this release. */
  readonly #completed: Set<string>
  /** A hook of this release that has failed. Kubernetes may have cleaned it up since. */
  #failed: LiveObject | undefined
  #isFirst = true

  constructor(plan: EnginePlan, options: OfferOptions) {
    this.#plan = plan
    this.#options = options
    this.#completed = new Set(options.attempt.completed)
  }

  /** `found` has at least this release's hooks and the Jobs and Pods of any release. In a rollback it has all objects. */
  async choose(found: readonly LiveObject[]): Promise<EngineOffer> {
    const { current, isRollback } = this.#options
    this.#noteEnds(found)
    const engine = engineOf(this.#plan) ?? this.#engineSeenIn(found)
    const all = isRollback
      ? current.map((one) => forRollback(one, liveOf(one, current, found), engine))
      : current
    const endangered = found.filter((live) => this.#isEndangered(live, engine, found))
    const [hook] = endangered
    if (hook !== undefined) {
      // The hook of a bad release may never end, so the workloads of a rollback do not wait for it.
      const goesAhead = isRollback && !endangered.some((live) => isVersionIn(current, live))
      const objects = goesAhead ? await this.#around(endangered, all, engine, found) : null
      return objects === null ? { kind: 'waiting', hook } : { kind: 'part', objects, hook }
    }
    if (this.#failed !== undefined && engine !== 'flux') {
      // An old migration often fails on a newer database. Helm and Argo CD would then never apply the rollback.
      const objects = all.filter((one) => !isHook(one))
      if (isRollback && objects.length > 0) return { kind: 'whole', objects }
      if (this.#rerunsHooks(engine)) return { kind: 'failed', hook: this.#failed }
    }
    return { kind: 'whole', objects: engine === 'helm' ? this.#withoutCompleted(all, found) : all }
  }

  #noteEnds(found: readonly LiveObject[]): void {
    const { current, knownRuns } = this.#options
    for (const wanted of current.filter(isHookRun)) {
      const live = liveOf(wanted, current, found)
      if (live === undefined || !isVersionIn([wanted], live)) continue
      const isNew = !knownRuns.includes(textOf(at(live, 'metadata', 'uid')))
      if (hasCompleted(live) && isNew) this.#completed.add(keyOf(wanted))
      // A restart of the agent gives a failed hook another chance.
      if (hasFailed(live) && !this.#isFirst) this.#failed = live
    }
    this.#isFirst = false
  }

  #engineSeenIn(found: readonly LiveObject[]): EngineName | undefined {
    const runs = found.filter(isRun)
    if (runs.some((live) => isWrittenBy('flux', live))) return 'flux'
    // A finished hook of another release may be left from an engine that is no longer in use.
    const recent = runs.filter(
      (live) => isRunning(live) || isVersionIn(this.#options.current, live),
    )
    return (['argocd', 'helm'] as const).find((one) =>
      recent.some((live) => isWrittenBy(one, live)),
    )
  }

  #rerunsHooks(engine: EngineName | undefined): boolean {
    return engine === 'helm' || (engine === undefined && mayRunHelm(this.#plan))
  }

  #isEndangered(
    live: LiveObject,
    engine: EngineName | undefined,
    found: readonly LiveObject[],
  ): boolean {
    const { current } = this.#options
    // Argo CD finishes one sync before it begins the next.
    if (!isRunning(live) || engine === 'argocd') return false
    if (isVersionIn(current, live)) return isHook(live) && this.#rerunsHooks(engine)
    const replaces = (one: JsonObject): boolean =>
      annotationOf(one, fluxForce) !== '' && liveOf(one, current, found) === live
    return isHook(live) || (engine === 'flux' && current.some(replaces))
  }

  /** Returns objects with which the engine leaves these runs alone, or null if there are none. */
  async #around(
    running: readonly LiveObject[],
    all: readonly JsonObject[],
    engine: EngineName | undefined,
    found: readonly LiveObject[],
  ): Promise<readonly JsonObject[] | null> {
    const others = all.filter((one) => !isHook(one) && liveOf(one, all, running) === undefined)
    if (engine === 'helm') return running.every(isHelmHook) ? others : null
    if (engine !== 'flux') return null
    // Flux deletes what the file lacks, so the file keeps the hooks as they are in Kubernetes.
    const before = objectsInText(await readFile(this.#plan.to, 'utf8').catch(() => ''))
    const kept = before.filter((one) => {
      const live = liveOf(one, before, isHook(one) ? found : running)
      return isInPlace(one, live) && !others.some((other) => keyOf(other) === keyOf(one))
    })
    return running.every((live) => isVersionIn(kept, live)) ? [...others, ...kept] : null
  }

  /** Helm deletes and creates each hook that is in the file, and never touches one that is not. */
  #withoutCompleted(
    all: readonly JsonObject[],
    found: readonly LiveObject[],
  ): readonly JsonObject[] {
    const keepsOthers = this.#completed.size > 0 || this.#options.attempt.occasion === 'install'
    const isDone = (one: JsonObject): boolean =>
      isRun(one)
        ? this.#completed.has(keyOf(one))
        : keepsOthers && !isTransient(one) && isInPlace(one, liveOf(one, all, found))
    return all.filter((one) => !(isHelmHook(one) && isDone(one)))
  }
}

/** Helm leaves a field alone that the file does not state, and a paused Deployment would keep its bad pods. */
function forRollback(
  wanted: JsonObject,
  live: LiveObject | undefined,
  engine: EngineName | undefined,
): JsonObject {
  const isPaused = kindOf(wanted) === 'Deployment.apps' && at(live, 'spec', 'paused') === true
  if (engine !== 'helm' || !isPaused) return withPresentSize(wanted, live)
  return { ...wanted, spec: { paused: false, ...(membersOf(wanted['spec']) as JsonObject) } }
}

/** A plan that names no engine can run Helm through a script. */
export function mayRunHelm({ name, reload, repeatMs }: EnginePlan): boolean {
  return name === undefined && reload !== undefined && repeatMs === undefined
}

const isHelmHook = (object: LiveObject): boolean => annotationOf(object, helmHook) !== ''
const isInPlace = (wanted: JsonObject, live: LiveObject | undefined): boolean =>
  liveDifference(wanted, live, () => undefined) === null
