/** Applies a release with kubectl, for teams that have no deployment engine. */
import type { JsonObject } from '../../../core/signing/index.js'
import type { Kubectl, LiveObject } from './kubectl.js'
import { admissionDifference } from './live-difference.js'
import {
  at,
  isHookRun,
  keyOf,
  kindOf,
  liveOf,
  referenceTo,
  stepsOf,
  digestAnnotation,
  targetAnnotation,
} from './objects.js'
import { failureOf, hasCompleted, holds } from './rollout-state.js'
import type { ReleaseDelivery } from './rollout.js'
import { takeOver } from './take-over.js'

/** After this many attempts a rollback goes on past a refused step. A claim that cannot shrink must not keep bad pods. */
const orderlyAttemptsMax = 3

export function ownApply(
  kubectl: Kubectl,
  objects: readonly JsonObject[],
  isRollback: boolean,
): ReleaseDelivery {
  /** The steps that Kubernetes has not accepted yet. */
  const steps = new Set(stepsOf(objects))
  let attempts = 0
  return async () => {
    const goesOn = isRollback && ++attempts > orderlyAttemptsMax
    let refusal: string | null = null
    for (const step of steps) {
      const why = await applyStep(kubectl, step)
      if (why === null) steps.delete(step)
      refusal ??= why
      if (refusal !== null && !goesOn) break
    }
    return refusal === null ? null : { why: refusal, goesOn }
  }
}

/** An object that cannot be prepared is not applied, and does not hold up the others. */
async function applyStep(kubectl: Kubectl, step: readonly JsonObject[]): Promise<string | null> {
  const { found, failure } = await kubectl.get(step.map(referenceTo))
  const ready: JsonObject[] = []
  let refusal: string | null = null
  for (const wanted of step) {
    const live = liveOf(wanted, step, found)
    // Applied over its last run, a hook would seem to have completed.
    const ifUnread = couldShrink(wanted) || isHookRun(wanted) ? failure : null
    const why = live === undefined ? ifUnread : await prepare(kubectl, wanted, live)
    if (why === null) ready.push(wanted)
    refusal ??= why
  }
  return (await kubectl.apply(ready)) ?? refusal
}

function couldShrink(wanted: JsonObject): boolean {
  const hasCount = /^(Deployment|StatefulSet|ReplicaSet|Rollout)\./.test(kindOf(wanted))
  return hasCount && at(wanted, 'spec', 'replicas') == null
}

async function prepare(
  kubectl: Kubectl,
  wanted: JsonObject,
  live: LiveObject,
): Promise<string | null> {
  if (isHookRun(wanted) && isEarlierRun(wanted, live)) {
    if (runsForAnother(wanted, live)) return `${keyOf(live)} is still running for another target`
    // As with Helm, a hook keeps its name and runs in each release. Kubernetes lets nobody edit it.
    const reference = [referenceTo(live)]
    const failure = await kubectl.delete(reference)
    const left = await kubectl.get(reference)
    return (
      failure ??
      left.failure ??
      (left.found.length === 0 ? null : `the last ${keyOf(live)} is still being deleted`)
    )
  }
  const managedFields = takeOver(wanted, live)
  if (managedFields === null) return null
  const resourceVersion = at(live, 'metadata', 'resourceVersion')
  return kubectl.patch(referenceTo(live), { metadata: { resourceVersion, managedFields } })
}

function runsForAnother(wanted: JsonObject, live: LiveObject): boolean {
  const [ours, theirs] = [wanted, live].map((of) =>
    at(of, 'metadata', 'annotations', targetAnnotation),
  )
  const hasEnded = hasCompleted(live) || failureOf(live, live) !== null
  return theirs !== undefined && theirs !== ours && !hasEnded
}

function isEarlierRun(wanted: JsonObject, live: LiveObject): boolean {
  const [one, other] = [wanted, live].map((of) =>
    at(of, 'metadata', 'annotations', digestAnnotation),
  )
  if (other !== undefined) return one !== other
  // Helm has run it. If it is the same, adopting the chart must not run it again.
  return holds(live, 'Failed') || admissionDifference(wanted, live) !== null
}
