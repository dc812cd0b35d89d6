/** Which restores a copy believes without being told: the one that it holds, and a later one by current keys. */
import {
  beginningOf,
  checkRecovery,
  decodeDocument,
  durationMs,
  governedOf,
  readOldCluster,
  type Genesis,
  type Governed,
} from '../approval/index.js'
import { readRestore, type RestoreDocument } from '../audit/receipt/index.js'
import { verifyStrict } from '../signing/index.js'
import { receiptIn } from './records.js'
import type { View } from './view.js'

/** The document in a verified proof of restored values; null for the receipt of a change. */
export function restoreIn(proof: Uint8Array | null | undefined): RestoreDocument | null {
  const file = proof && receiptIn(proof)
  if (!file || 'members' in file || file.epoch === null) return null
  const read = readRestore(file.epoch)
  return read.kind === 'ok' ? read.value : null
}

/** Whether a restore begins after the view's epoch, and is signed by enough keys that the view has as current. */
export function isSignedByCurrentKeys(
  view: View,
  { genesis, clusterId }: { readonly genesis: Genesis; readonly clusterId: string },
  { signed, body }: RestoreDocument,
): boolean {
  // A document that says nothing about the old cluster is from a build that did not mark its drills.
  if (readOldCluster(body.reason).old === null) return false
  if (body.index <= beginningOf(view.revision)) return false
  const governed = governedIn(view)
  const checked = checkRecovery({
    ...{ signed, clusterId, governed, verify: verifyStrict },
    ...{ floor: genesis.floor, coolOffMs: durationMs(genesis.coolOff) },
    keyOf(keyId) {
      const key = governed.key(keyId)
      // The copy has no acknowledgements. A signature of the key shows as well that somebody holds it.
      return key && { key, acknowledged: true, registeredAt: view.createdAt(`/sys/keys/${keyId}`) }
    },
  })
  return checked.kind === 'ok'
}

function governedIn(view: View): Governed {
  const tables: Parameters<typeof governedOf>[0] = {
    ...{ person: new Map(), key: new Map(), group: new Map() },
    ...{ policy: new Map(), node: new Map() },
  }
  for (const { path, content } of view.list('/sys/', { limit: Infinity })) {
    if (content.kind !== 'value') continue
    const decoded = decodeDocument({ action: 'put', path, value: content.value })
    if (decoded.kind === 'refused' || !(decoded.document.kind in tables)) continue
    const { kind, name, value } = decoded.document as {
      readonly kind: keyof typeof tables
      readonly name: string
      readonly value: never
    }
    tables[kind].set(name, value)
  }
  return governedOf(tables)
}
