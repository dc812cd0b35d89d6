/** Computes the sentences about a diff in the browser, as the command line does. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { computeClusterId, type Genesis, type Path } from '../../core/approval/index.js'
import type { Sentence } from '../../domain/wording/index.js'
import { sentencesOf, type WrittenDiff } from '../../domain/review/index.js'
import { asJson, encodeCanonical } from '../../core/signing/index.js'
import { fetchJson } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { momentText } from '../parts/moments.js'
import { useLive } from '../store.js'

type Defaults = Genesis['defaults']

export function useSentences(diff: readonly WrittenDiff[]): ReadonlyMap<Path, readonly Sentence[]> {
  const defaults = useDefaults(diff.some(({ path }) => path.startsWith('/sys/policies/')))
  return useMemo(() => sentencesOf(diff, { timeText: momentText, defaults }), [diff, defaults])
}

/** By cluster id. Genesis never changes, so the dialog need not wait for what the page has read. */
const known = new Map<string, Defaults>()

/** Returns the deadlines of the genesis whose hash is the cluster id, or undefined while they are not known. */
function useDefaults(isNeeded: boolean): Defaults | undefined {
  const claimed = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  const clusterId = useSigner()?.clusterId ?? claimed ?? ''
  const [, setRead] = useState('')
  useEffect(() => {
    if (!isNeeded || known.has(clusterId)) return
    void fetchJson<Genesis>('/genesis').then((answer) => {
      if (answer.kind !== 'ready') return
      const id = computeClusterId(encodeCanonical(asJson(answer.value)))
      known.set(id, answer.value.defaults)
      setRead(id)
    })
  }, [isNeeded, clusterId])
  return known.get(clusterId)
}
