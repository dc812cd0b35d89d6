/** Adds receipts to an answer, as far as that is quick. The caller asks again for those that are left out. */
import { packReceipts, receiptSetMax, type NamedReceipt } from '../../audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import { oncePerObject } from '../../base/once-per-object.js'
import { Recent } from '../../base/recent.js'
import { turns } from '../../base/turns.js'
import type { ConfigPort, ReceiptLevel } from '../../node/ports/index.js'
import { sha256Hex } from '../../signing/index.js'
import { auditMethods } from '../../wire/index.js'
import * as fields from './fields.js'
import type { ServiceContext } from './handlers.js'

interface WantedReceipts {
  readonly changeIds: readonly string[]
  readonly level: ReceiptLevel
  readonly lineage: boolean
  readonly local: boolean
}

type Source = Pick<ConfigPort, 'receipt'>

/** These keep a call for many receipts about as cheap as a call for one large receipt. Each is packed in one turn. */
const moreMax = { bytes: 1024 * 1024, bytesEach: 256 * 1024, ms: 200 }

/**
 * Stops at the first that fails, is large, or waits for its cosignatures. The caller asks for that one by itself, and
 * then gets the reason. The first part of the answer, of `bytesBefore`, has brought this node up to date.
 */
export async function gatherReceipts(
  context: Pick<ServiceContext, 'refuse'>,
  node: Source,
  { changeIds, level, lineage, local }: WantedReceipts,
  bytesBefore = 0,
): Promise<readonly NamedReceipt[]> {
  if (changeIds.length === 0 || bytesBefore > moreMax.bytesEach) return []
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<null>((resolve) => (timer = setTimeout(resolve, moreMax.ms, null)))
  const receipts: NamedReceipt[] = []
  let bytes = bytesBefore
  try {
    for (const changeId of changeIds.slice(0, receiptSetMax)) {
      context.refuse?.(auditMethods.getReceipt.path, { changeId, local })
      const made = node.receipt(fields.changeId(changeId), { level, lineage, consistency: 'local' })
      const file = await Promise.race([late, made])
      if (file === null || file.length > moreMax.bytesEach) break
      receipts.push({ changeId, file })
      bytes += file.length
      if (bytes >= moreMax.bytes) break
    }
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
  } finally {
    clearTimeout(timer)
  }
  return receipts
}

/** The units of a service ask for the same set. It is found by its content, so only by a caller who may read all of it. */
const packedSets = new Recent<string, Promise<Uint8Array>>(16)

/** Returns the field of the answer, which is absent if no receipt was gathered. */
export async function receiptSet(
  ...wanted: Parameters<typeof gatherReceipts>
): Promise<{ readonly receiptSet?: Uint8Array }> {
  const receipts = await gatherReceipts(...wanted)
  if (receipts.length === 0) return {}
  const name = receipts.map(({ changeId, file }) => changeId + digestOf(file)).join()
  return { receiptSet: await packedSets.of(name, () => turns.run(packReceipts(receipts))) }
}

const digestOf = oncePerObject(sha256Hex)
