/**
 * Stands in for the kubelet of a temporary Kubernetes API. It runs no container: it only writes the status that makes
 * the controllers count a pod as ready. No pod has a node, so a deleted pod is gone at once.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { listOf, membersOf, textOf } from '../../../src/base/unknown-json.js'
import type { KubernetesApi } from './kubernetes-api.js'

const pollMs = 200

export type Pod = Readonly<Record<string, unknown>>

export interface StandInKubelet {
  /** Call it before the API stops. Rejects if the API could not be reached meanwhile. */
  stop(): Promise<void>
}

/** Marks every pending pod as running and ready, unless `starts` says that it would not come up. */
export function standInForKubelet(
  api: KubernetesApi,
  starts: (pod: Pod) => boolean = () => true,
): StandInKubelet {
  const stopping = new AbortController()
  const running = (async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      const { body } = await api.request('GET', '/api/v1/pods?fieldSelector=status.phase%3DPending')
      const pending = listOf(body['items']).map(membersOf)
      await Promise.all(pending.filter(starts).map((pod) => markReady(api, pod)))
      await delay(pollMs)
    }
  })()
  // `stop` reports the failure.
  running.catch(() => undefined)
  return {
    stop() {
      stopping.abort()
      return running
    },
  }
}

/** The answer is ignored: a pod that is gone needs nothing, and one that is still pending is found again. */
async function markReady(api: KubernetesApi, pod: Pod): Promise<void> {
  const { namespace, name, uid } = membersOf(pod['metadata'])
  const route = `/api/v1/namespaces/${textOf(namespace)}/pods/${textOf(name)}/status`
  const ready = { type: 'Ready', status: 'True', lastTransitionTime: new Date().toISOString() }
  // The uid keeps the status from a later pod of the same name, as a StatefulSet makes them.
  await api.request('PATCH', route, {
    metadata: { uid },
    status: { phase: 'Running', conditions: [ready] },
  })
}
