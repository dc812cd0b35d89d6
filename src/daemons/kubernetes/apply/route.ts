/** Decides which objects of a release go to Kubernetes this time, and who applies them. */
import {
  hookEventsOf,
  isDeployed,
  isDueAt,
  isHook,
  type HookOccasion,
} from '../../../domain/kubernetes/index.js'
import type { JsonObject } from '../../../core/signing/index.js'
import { endOutdatedSync } from './engines/argo-sync.js'
import { forEngine, isTransient } from './engines/for-engine.js'
import { HandOver, type HandOverOptions } from './engines/hand-over.js'
import { engineOf } from './engines/helm-command.js'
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
): Promise<{ readonly occasion: HookOccasion; readonly failure: string | null }> {
  const matters = objects.some((one) => isDueAt('install', one) !== isDueAt('upgrade', one))
  const telling = matters ? objects.filter((one) => !isHook(one) && !mustBeKept(one)) : []
  const { found, failure } = await kubectl.get(telling.map(referenceTo))
  if (found.length > 0) return { occasion: 'upgrade', failure: null }
  // The release may bring the definitions of its own kinds.
  // eslint-disable-next-line local/no-sentence-matching -- kubectl wrote it.
  return { occasion: 'install', failure: failure?.includes('no matches for kind') ? null : failure }
}

export function routeOf(
  { objects, secrets }: ReleaseObjects,
  options: Omit<HandOverOptions, 'current' | 'secrets'>,
): Pick<RolloutOptions, 'current' | 'awaited' | 'deliver' | 'onlyWatches' | 'deletes' | 'unblock'> {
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
    return { current: sent, awaited, deliver, onlyWatches: false, deletes: true }
  }
  const current = forEngine(sent, attempt)
  const awaited = current.filter((one) => isOpen(one) && isDue(one) && !isTransient(one))
  const handOver = new HandOver(plan.engine, { ...options, current, secrets })
  const { application } = plan.engine
  return {
    current,
    awaited,
    deliver: () => handOver.deliver(),
    onlyWatches: true,
    // Helm forgets the objects that a failed or interrupted upgrade has created.
    deletes: engineOf(plan.engine) === 'helm',
    ...(application && {
      unblock: () => endOutdatedSync(kubectl, application, { target: plan.target, current, warn }),
    }),
  }
}
