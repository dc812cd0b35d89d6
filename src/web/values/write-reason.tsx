import { Reasons } from '../../client/api/in-browser.js'
import { reasonLine } from '../../domain/changes/index.js'
import type { HistoryView } from '../../domain/queries/index.js'
import { useSigner } from '../keys/signer.js'
import { UserText } from '../parts/user-text.js'
import { useLive } from '../store.js'
import { nodeClient } from '../node-client.js'
import { useSettled } from '../settled.js'

/** Why a value was written or rolled back, unless the title says it already. */
export function WriteReason({ write }: { readonly write: HistoryView }) {
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  const answer = useSettled(
    async () => clusterId && new Reasons(nodeClient, clusterId).ofWrite(write),
    [clusterId, write.changeId, useSigner()?.keyId].join(),
  )
  const line = reasonLine(answer.kind === 'ready' ? (answer.value ?? '') : '')
  if (line === '' || line === write.title) return null
  return (
    <p>
      <span class="quiet">Reason</span> <UserText of={line} />
    </p>
  )
}
