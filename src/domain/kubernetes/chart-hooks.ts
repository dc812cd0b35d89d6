/** `helm template` prints a chart's hooks among its other objects. Their annotations say when they are meant to run. */
import { membersOf, textOf } from '../../base/unknown-json.js'

export type HookOccasion = 'install' | 'upgrade'

/** Returns the events in lower case, such as `pre-delete` or Argo CD's `postdelete`. Other objects have none. */
export function hookEventsOf(object: unknown): readonly string[] {
  const annotations = membersOf(membersOf(membersOf(object)['metadata'])['annotations'])
  return ['helm.sh/hook', 'argocd.argoproj.io/hook']
    .flatMap((name) => textOf(annotations[name]).toLowerCase().split(','))
    .map((event) => event.trim())
    .filter((event) => event !== '' && event !== 'crd-install')
}

export function isHook(object: unknown): boolean {
  return hookEventsOf(object).length > 0
}

export function isDueAt(occasion: HookOccasion, object: unknown): boolean {
  const due = [`pre-${occasion}`, `post-${occasion}`, 'presync', 'sync', 'postsync']
  return !isHook(object) || hookEventsOf(object).some((event) => due.includes(event))
}

/** False for a hook that only a deletion, a test or an engine's own rollback should run. */
export function isDeployed(object: unknown): boolean {
  return isDueAt('install', object) || isDueAt('upgrade', object)
}
