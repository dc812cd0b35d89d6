/** Adds to the objects of a release what an engine needs. Admission compares none of it. */
import {
  hookEventsOf,
  isHook,
  storedObject,
  type HookOccasion,
} from '../../../../domain/kubernetes/index.js'
import { membersOf } from '../../../../base/unknown-json.js'
import type { JsonObject } from '../../../../core/signing/index.js'
import type { InstallAttempt, EngineName } from '../../../file-agent/index.js'
import { mustBeKept } from '../leftovers.js'
import {
  annotated,
  annotationOf,
  digestAnnotation,
  digestOf,
  isHookRun,
  kindOf,
} from '../objects.js'

export const helmHook = 'helm.sh/hook'
export const fluxForce = 'kustomize.toolkit.fluxcd.io/force'

/** The annotation that keeps each engine from deleting an object. */
export const keepMarks = {
  helm: ['helm.sh/resource-policy', 'keep'],
  argocd: ['argocd.argoproj.io/sync-options', 'Prune=false'],
  flux: ['kustomize.toolkit.fluxcd.io/prune', 'disabled'],
} as const

/** Without it, an object that Argo CD may not prune leaves the Application out of sync, and every commit runs the hooks. */
export const ignoreExtraneous = ['argocd.argoproj.io/compare-options', 'IgnoreExtraneous'] as const

/** An engine would otherwise delete a hook before the agent has seen how it ended. */
const lastingHook = {
  'helm.sh/hook-delete-policy': 'before-hook-creation',
  'argocd.argoproj.io/hook-delete-policy': 'BeforeHookCreation',
}

/** How long Helm waits for a hook, and so how long an earlier hook must stay for the agent to see it afterwards. */
export const helmPatienceSeconds = 86_400

/** True for the account or role of a hook, if the engine deletes it when the hook has run. */
export function isTransient(object: JsonObject): boolean {
  return Object.keys(lastingHook).some((name) => /succeeded/i.test(annotationOf(object, name)))
}

export function forEngine(
  objects: readonly JsonObject[],
  { form, occasion }: InstallAttempt,
): readonly JsonObject[] {
  const common = objects.map(forAll)
  if (form === undefined) return common
  const forms: Record<EngineName | 'unnamed', () => readonly JsonObject[]> = {
    helm: () => common.map((one) => forHelm(one, occasion)),
    flux: () => common.map(forFlux),
    argocd: () => forArgo(common, form.stamp),
    // Each engine ignores the annotations of the others.
    unnamed: () => forArgo(common.map(forFlux), form.stamp),
  }
  return forms[form.engine ?? 'unnamed']()
}

/** The digest shows that the engine has applied this version, also if it only drops a field. */
function forAll(object: JsonObject): JsonObject {
  const digested = annotated(object, { [digestAnnotation]: digestOf(storedObject(object)) })
  const kept = mustBeKept(object) ? Object.values(keepMarks).reduce(marked, digested) : digested
  return isHookRun(object) ? annotated(kept, lastingHook) : kept
}

function marked(object: JsonObject, [name, value]: readonly [string, string]): JsonObject {
  const options = name.endsWith('options') ? annotationOf(object, name).split(',') : []
  return annotated(object, { [name]: [...new Set([...options.filter(Boolean), value])].join(',') })
}

/** Helm takes the second attempt of an installation for an upgrade, so a hook that is due gets both events. */
function forHelm(object: JsonObject, occasion: HookOccasion): JsonObject {
  const events = hookEventsOf(object)
  const due = ['pre', 'post']
    .filter((phase) => events.includes(`${phase}-${occasion}`))
    .flatMap((phase) => [`${phase}-install`, `${phase}-upgrade`])
  if (due.length === 0) return object
  const stated = annotationOf(object, helmHook)
    .toLowerCase()
    .split(',')
    .map((one) => one.trim())
  const hook = annotated(object, { [helmHook]: [...new Set([...stated, ...due])].join(',') })
  const seconds = specOf(hook)['ttlSecondsAfterFinished']
  if (!isJob(hook) || typeof seconds !== 'number') return hook
  const ttlSecondsAfterFinished = Math.max(seconds, helmPatienceSeconds)
  return { ...hook, spec: { ...specOf(hook), ttlSecondsAfterFinished } }
}

/** Flux knows no hooks. It applies nothing while one object cannot be changed, unless it may replace that object. */
function forFlux(object: JsonObject): JsonObject {
  const ready = annotated(withoutExpiry(object), {
    ...((isJob(object) || isHookRun(object)) && { [fluxForce]: 'enabled' }),
    // With postBuild, Flux would rewrite ${NAME} in what was approved.
    ...(JSON.stringify(object).includes('$') && {
      'kustomize.toolkit.fluxcd.io/substitute': 'disabled',
    }),
  })
  if (!isJob(ready) || !isHook(ready)) return ready
  // Only another template makes Flux run the hook again, and this is the one annotation that admission leaves free there.
  const template = annotated(membersOf(specOf(ready)['template']) as JsonObject, {
    'kubectl.kubernetes.io/restartedAt': annotationOf(ready, digestAnnotation),
  })
  return { ...ready, spec: { ...specOf(ready), template } }
}

/** Argo CD does not compare hooks, so one other object must differ whenever they are due. */
function forArgo(objects: readonly JsonObject[], stamp: string): readonly JsonObject[] {
  const carrier = objects.some(isHook) ? objects.find((one) => !isHook(one)) : undefined
  return objects.map((object) => {
    const stamped = object === carrier ? annotated(object, { 'countersign/sync': stamp }) : object
    const kept = mustBeKept(object) ? marked(stamped, ignoreExtraneous) : stamped
    return isHook(object) ? kept : withoutExpiry(kept)
  })
}

/** An engine that restores missing objects would run the Job again each time that Kubernetes has cleaned it up. */
function withoutExpiry(object: JsonObject): JsonObject {
  if (!isJob(object)) return object
  const fields = Object.entries(specOf(object)).filter(
    ([name]) => name !== 'ttlSecondsAfterFinished',
  )
  return { ...object, spec: Object.fromEntries(fields) }
}

const isJob = (object: JsonObject): boolean => kindOf(object) === 'Job.batch'
const specOf = (object: JsonObject): JsonObject => membersOf(object['spec']) as JsonObject
