/** Argo CD starts no sync while another waits for its workloads to become healthy, which those of a bad release never do. */
import { listOf, membersOf, textOf } from '../../../../base/unknown-json.js'
import type { JsonObject } from '../../../../core/signing/index.js'
import type { ArgoApplication } from '../../../file-agent/index.js'
import type { Kubectl, LiveObject } from '../kubectl.js'
import type { LeftoverSearch } from '../leftovers.js'
import { at, isAppliedFor, isVersionIn, keyOf } from '../objects.js'

/** Ends a sync of another release as `argocd app terminate-op` does. Returns what holds the Application up, or null. */
export async function endOutdatedSync(
  kubectl: Kubectl,
  { namespace, name }: ArgoApplication,
  { target, current, warn }: Omit<LeftoverSearch, 'earlier'>,
): Promise<string | null> {
  const reference = {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Application',
    metadata: { namespace, name },
  }
  const key = keyOf(reference)
  const there = kubectl.inNamespace(namespace)
  const { found, failure } = await there.get([reference])
  const [application] = found
  if (application === undefined)
    return failure ?? `${key} does not exist. Correct release.application`
  const sync = membersOf(at(application, 'status', 'operationState'))
  if (!['Running', 'Failed', 'Error'].includes(textOf(sync['phase']))) return null
  const said = `${key} says: ${textOf(sync['message']).slice(0, 300)}`
  const results = listOf(at(sync, 'syncResult', 'resources')).map(membersOf)
  // Argo CD deletes the running hooks of a sync that is ended.
  const runsHook = results.some((one) => 'hookType' in one && one['hookPhase'] === 'Running')
  // Between two attempts, `retry.refresh` moves the sync on to the new commit.
  const willRefresh = 'finishedAt' in sync && at(sync, 'operation', 'retry', 'refresh') === true
  if (sync['phase'] !== 'Running' || runsHook || willRefresh) return said
  const synced = await kubectl.get(
    results.filter((one) => one['status'] === 'Synced').map(referenceIn),
  )
  if (!synced.found.some((live) => isAppliedFor(target, live) && !isVersionIn(current, live)))
    return said
  const refusal = await there.patch(reference, {
    // The patch fails if the sync has moved on since it was read.
    metadata: { resourceVersion: at(application, 'metadata', 'resourceVersion') },
    status: { operationState: { phase: 'Terminating' } },
  })
  if (refusal !== null) return `${key} still syncs another release: ${refusal}`
  warn(`The agent has ended the sync of another release in ${key}.`)
  return null
}

function referenceIn({ group, version, kind, namespace, name }: LiveObject): JsonObject {
  return {
    apiVersion: [group, version].map(textOf).filter(Boolean).join('/'),
    kind: textOf(kind),
    metadata: { namespace: textOf(namespace), name: textOf(name) },
  }
}
