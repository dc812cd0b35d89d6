/** Decides which objects of a release go to Kubernetes this time, and who applies them. */
import {
  hookEventsOf,
  isDeployed,
  isDueAt,
  isHook,
  type Occasion,
} from '../../../kubernetes/index.js'
import type { JsonObject } from '../../../signing/index.js'
import type { Attempt, ReleasePlan } from '../../file-agent/index.js'
import { forEngine, handOver, isTransient, type HandOver } from './hand-over.js'
import type { Kubectl } from './kubectl.js'
import { mustBeKept } from './leftovers.js'
import { isHookRun, keyOf, referenceTo } from './objects.js'
import { ownApply } from './own-apply.js'
import type { ReleaseObjects } from './read-objects.js'
import type { RolloutOptions } from './rollout.js'

/** A chart that somebody has installed before is upgraded, also by its first release. */
export async function findOccasion(
  kubectl: Kubectl,
  objects: readonly JsonObject[],
): Promise<{ readonly occasion: Occasion; readonly failure: string | null }> {
  const matters = objects.some((one) => isDueAt('install', one) !== isDueAt('upgrade', one))
  const telling = matters ? objects.filter((one) => !isHook(one) && !mustBeKept(one)) : []
  const { found, failure } = await kubectl.get(telling.map(referenceTo))
  if (found.length > 0) return { occasion: 'upgrade', failure: null }
  // The release may bring the definitions of its own kinds.
  return { occasion: 'install', failure: failure?.includes('no matches for kind') ? null : failure }
}

interface RouteOptions extends Omit<HandOver, 'secrets'> {
  readonly plan: ReleasePlan
  readonly attempt: Attempt
  readonly isRollback: boolean
}

export function routeOf(
  { objects, secrets }: ReleaseObjects,
  options: RouteOptions,
): Pick<RolloutOptions, 'current' | 'awaited' | 'deliver' | 'onlyWatches'> {
  const { plan, kubectl, attempt, isRollback, warn } = options
  // The agent itself runs the hooks for upgrades in a first release too, as Argo CD does.
  const isDue = (one: JsonObject): boolean =>
    isDueAt(attempt.occasion, one) || (plan.engine === undefined && isDueAt('upgrade', one))
  const isSent = (one: JsonObject): boolean => (isHookRun(one) ? isDue(one) : isDeployed(one))
  for (const hook of objects.filter((one) => !isSent(one))) {
    warn(`${keyOf(hook)} is left out, because it is a hook for ${hookEventsOf(hook).join(', ')}.`)
  }
  const sent = objects.filter(isSent)
  const isOpen = (one: JsonObject): boolean => !attempt.completed.includes(keyOf(one))
  if (plan.engine === undefined) {
    const awaited = sent.filter(isOpen)
    const deliver = ownApply(kubectl, awaited, isRollback)
    return { current: sent, awaited, deliver, onlyWatches: false }
  }
  const current = sent.map(forEngine)
  const awaited = current.filter((one) => isOpen(one) && isDue(one) && !isTransient(one))
  const deliver = handOver(plan.engine, current, { ...options, secrets })
  return { current, awaited, deliver, onlyWatches: true }
}
