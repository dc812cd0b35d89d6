/** Adds receipts to an answer, as far as that is quick. The caller asks again for those that are left out. */
import { packReceipts, receiptSetMax, type NamedReceipt } from '../../audit/receipt/index.js'
import { caches } from '../../base/caches.js'
import { CountersignError } from '../../base/errors.js'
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

type Context = Pick<ServiceContext, 'refuse'>
type Source = Pick<ConfigPort, 'receipt'>

/** These keep a call for many receipts about as cheap as a call for one large receipt. */
const moreMax = { bytes: 1024 * 1024, ms: 200 }
/** A receipt may wait seconds for its cosignatures, and must not hold the rest of the answer back. */
const waitMsMax = 1000
/** Each receipt is packed in one turn. */
const packedBytesMax = 256 * 1024

/** Returns the receipts of the first few changes, for an answer that has `bytesBefore` already. */
export async function receiptFiles(
  context: Context,
  node: Source,
  wanted: WantedReceipts,
  bytesBefore: number,
): Promise<readonly Uint8Array[]> {
  const receipts = await gather(context, node, wanted, { bytes: moreMax.bytes - bytesBefore })
  return receipts.map(({ file }) => file)
}

/** The units of a service ask for the same set. It is found by its content, so only by a caller who may read all of it. */
const packedSets = caches.recent<string, Promise<Uint8Array>>(16)
const digestOf = caches.memoize(sha256Hex)

/** Returns the field of the answer, which is absent if there is no receipt for it. */
export async function receiptSet(
  context: Context,
  node: Source,
  wanted: WantedReceipts,
): Promise<{ readonly receiptSet?: Uint8Array }> {
  const room = { bytes: moreMax.bytes, bytesEach: packedBytesMax }
  const receipts = await gather(context, node, wanted, room)
  if (receipts.length === 0) return {}
  const name = receipts.map(({ changeId, file }) => changeId + digestOf(file)).join()
  return { receiptSet: await packedSets.of(name, () => turns.run(packReceipts(receipts))) }
}

/**
 * Skips a receipt above `bytesEach`, and stops at the first that fails. The caller asks for that one by itself, and then
 * gets the reason. The first part of the answer has brought this node up to date.
 */
async function gather(
  context: Context,
  node: Source,
  { changeIds, level, lineage, local }: WantedReceipts,
  { bytes, bytesEach = Infinity }: { readonly bytes: number; readonly bytesEach?: number },
): Promise<readonly NamedReceipt[]> {
  const untilMs = performance.now() + moreMax.ms
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<null>((resolve) => (timer = setTimeout(resolve, waitMsMax, null)))
  const receipts: NamedReceipt[] = []
  let bytesLeft = bytes
  try {
    for (const changeId of changeIds.slice(0, receiptSetMax.count)) {
      if (bytesLeft <= 0 || performance.now() >= untilMs) break
      context.refuse?.(auditMethods.getReceipt.path, { changeId, local })
      const made = node.receipt(fields.changeId(changeId), { level, lineage, consistency: 'local' })
      const file = await Promise.race([late, made])
      if (file === null) break
      if (file.length > bytesEach) continue
      receipts.push({ changeId, file })
      bytesLeft -= file.length
    }
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
  } finally {
    clearTimeout(timer)
  }
  return receipts
}
