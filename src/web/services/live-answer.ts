/** Keeps the node's answers about services current. */
import { useAnswer, type Answer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { useBeat } from '../parts/time.js'

/** Reports of replicas are not in the log, so no event tells of them. */
const refreshMs = 3000

export function useLiveAnswer<T>(route: string): Answer<T> {
  return useAnswer<T>(route, [useBeat(refreshMs), useSigner()?.keyId].join())
}
