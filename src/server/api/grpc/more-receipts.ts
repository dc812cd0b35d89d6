/** Adds receipts to an answer, as far as that is quick. The caller asks again for those that are left out. */
import { promisify } from 'node:util'
import { deflateRaw } from 'node:zlib'
import {
  packReceipts,
  receiptSetMax,
  type NamedReceipt,
} from '../../../core/audit/receipt/index.js'
import { CountersignError } from '../../../base/errors.js'
import { timeSlices } from '../../../base/time-slices.js'
import type { ServedReceiptLevel } from '../../node/ports/index.js'
import { shownByReceipt, type Shown } from '../../../domain/queries/index.js'
import { auditMethods } from '../../../wire/index.js'
import type { ReaderPort } from '../access/index.js'
import { PreparedAnswer } from '../reading/index.js'
import * as fields from './fields.js'
import type { ServiceContext } from './handlers.js'

interface WantedReceipts {
  readonly changeIds: readonly string[]
  readonly level: ServedReceiptLevel
  readonly lineage: boolean
  readonly local: boolean
  /** A compressed set has a fifth of the bytes to copy, encrypt and collect for each reader. */
  readonly deflate?: boolean | undefined
}

type Context = Pick<ServiceContext, 'refuse'>
type Source = Pick<ReaderPort, 'recentReceipt' | 'seesReceipts' | 'versions'>

/** These keep a call for many receipts about as cheap as a call for one large receipt. */
const moreMax = { bytes: 1024 * 1024, ms: 200 }
/** A receipt may wait seconds for its cosignatures, and must not hold the rest of the answer back. */
const waitMsMax = 1000
/** Each receipt is packed in one time slice. */
const packedBytesMax = 256 * 1024

/** Returns the receipts of the first few changes, for an answer that has `bytesBefore` already. */
export async function namedReceipts(
  context: Context,
  node: Source,
  wanted: WantedReceipts,
  bytesBefore = 0,
): Promise<readonly NamedReceipt[]> {
  const { receipts } = await gather(context, node, wanted, { bytes: moreMax.bytes - bytesBefore })
  return receipts
}

interface PackedSet {
  /** Undefined if no receipt could be added. */
  readonly bytes: Uint8Array | undefined
  readonly shown: ReadonlyMap<string, readonly Shown[]>
  readonly isFinal: boolean
}

/** Prepared sets of receipts, in a node or an edge. Exceeded: the least used are dropped. See docs/reference/limits.md#large-answers. Unlisted. */
const preparedSetsBytesMax = 32 * 1024 * 1024

const sets = new PreparedAnswer<PackedSet>(preparedSetsBytesMax)

/** Returns the fields of the answer, which are absent if there is no receipt for it. */
export async function receiptSet(
  context: Context,
  node: Source,
  wanted: WantedReceipts,
): Promise<{ readonly receiptSet?: Uint8Array; readonly isDeflated?: boolean }> {
  const { level, lineage, local, deflate = false } = wanted
  const changeIds = wanted.changeIds.slice(0, receiptSetMax.count)
  const make = (): Promise<PackedSet> => packSet(context, node, wanted)
  const isShared =
    level !== 'promised' &&
    changeIds.length > 0 &&
    changeIds.every((id) => isServed(context, id, local))
  const version = isShared ? node.versions?.ofReceipts(changeIds) : undefined
  const { bytes, shown } = await (version === undefined
    ? make()
    : sets.of([version, level, lineage, deflate].join(), make, keptBytesOf))
  // Rights are checked for each caller, because they may have changed while the set was made.
  return bytes !== undefined && node.seesReceipts(shown)
    ? { receiptSet: bytes, isDeflated: deflate }
    : {}
}

async function packSet(context: Context, node: Source, wanted: WantedReceipts): Promise<PackedSet> {
  const room = { bytes: moreMax.bytes, bytesEach: packedBytesMax }
  const { receipts, isFinal } = await gather(context, node, wanted, room)
  const shown = new Map<string, readonly Shown[]>()
  for (const { changeId, file } of receipts) {
    if (timeSlices.isSpent(file.length)) await timeSlices.next()
    shown.set(changeId, shownByReceipt(file))
  }
  if (receipts.length === 0) return { bytes: undefined, shown, isFinal }
  const packed = await timeSlices.run(packReceipts(receipts))
  // The copy frees the rest of zlib's buffer.
  const bytes =
    wanted.deflate === true ? new Uint8Array(await promisify(deflateRaw)(packed)) : packed
  return { bytes, shown, isFinal }
}

function keptBytesOf({ bytes, shown, isFinal }: PackedSet): number | null {
  return isFinal ? (bytes?.length ?? 0) + JSON.stringify([...shown]).length : null
}

/** Returns false for a malformed id, and for a receipt that an isolated or removed node must not give. */
function isServed(context: Context, changeId: string, local: boolean): boolean {
  try {
    context.refuse?.(auditMethods.getReceipt.path, { changeId: fields.changeId(changeId), local })
    return true
  } catch (thrown) {
    if (thrown instanceof CountersignError) return false
    throw thrown
  }
}

/**
 * Skips a receipt above `bytesEach`, and stops at the first that fails. The caller asks for that one by itself, and then
 * gets the reason. The first part of the answer has brought this node up to date. `isFinal` is false if another
 * attempt may get more.
 */
async function gather(
  context: Context,
  node: Source,
  { changeIds, level, lineage, local }: WantedReceipts,
  { bytes, bytesEach = Infinity }: { readonly bytes: number; readonly bytesEach?: number },
): Promise<{ readonly receipts: readonly NamedReceipt[]; readonly isFinal: boolean }> {
  const untilMs = performance.now() + moreMax.ms
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<null>((resolve) => (timer = setTimeout(resolve, waitMsMax, null)))
  const receipts: NamedReceipt[] = []
  const cutShort = { receipts, isFinal: false }
  let bytesLeft = bytes
  try {
    for (const changeId of changeIds.slice(0, receiptSetMax.count)) {
      if (bytesLeft <= 0) break
      if (performance.now() >= untilMs || !isServed(context, changeId, local)) return cutShort
      const made = node.recentReceipt(changeId, { level, lineage, consistency: 'local' })
      const file = await Promise.race([late, made])
      if (file === null) return cutShort
      if (file.length > bytesEach) continue
      receipts.push({ changeId, file })
      bytesLeft -= file.length
    }
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
    return cutShort
  } finally {
    clearTimeout(timer)
  }
  return { receipts, isFinal: true }
}
