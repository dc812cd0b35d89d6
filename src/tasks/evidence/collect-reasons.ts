/** Fetches the reasons of a period's rows. Leaves and receipts name them only by digest. */
import type { LeafFields } from '../../core/audit/index.js'
import { decodeReceiptFile } from '../../core/audit/receipt/index.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { fromBase64, toBase64 } from '../../core/signing/index.js'
import { changeOf, type PeriodWrites, type PeriodWrite } from './period-writes.js'
import { objectIn } from './proof-format.js'

/** One reason. Exceeded: its row says that it is not in the proof. See docs/reference/limits.md#evidence. */
const reasonBytesMax = 64 * 1024

/** All reasons together. Exceeded: later rows say that theirs is not in the proof. */
const reasonsBytesMax = 32 * 1024 * 1024

export interface ReasonSource {
  /** Returns null if the node has no receipt of this change for this reader. */
  receipt(changeId: string): Promise<Uint8Array | null>
  /** Returns null if the log does not have this detached part. */
  part(digest: string): Promise<Uint8Array | null>
}

/** Adds the leaves to `period`, and returns the parts in base64. Nothing needs those of a redacted change. */
export async function collectReasons(
  source: ReasonSource,
  leaves: AsyncIterable<{ readonly leaf: LeafFields; readonly index: number }>,
  period: PeriodWrites,
  redacted: ReadonlySet<string>,
): Promise<readonly string[]> {
  const proposed = new Map<string, readonly string[] | null>()
  for await (const { leaf, index } of leaves) {
    period.add(leaf, index, () => '')
    if (leaf.type !== 'proposed') continue
    const { cmd } = leaf.body
    const body = typeof cmd === 'string' ? fromBase64(cmd) : null
    proposed.set(changeOf(leaf), body && digestsIn(body))
  }
  const digestsOf = async ({ event, changeId, causes }: PeriodWrite): Promise<readonly string[]> =>
    event === 'change'
      ? (proposed.get(changeId) ?? digestsInReceipt(await source.receipt(changeId)))
      : causes.flatMap((cause) => ('digest' in cause ? cause.digest : []))
  const shown = period.writes.filter(({ changeId }) => !redacted.has(changeId))
  const digests = new Set((await mapInGroups(shown, digestsOf)).flat())
  let room = reasonsBytesMax
  const parts = await mapInGroups([...digests].filter(isDigest), async (digest) => {
    const part = await source.part(digest)
    if (part === null || part.length > Math.min(reasonBytesMax, room)) return []
    room -= part.length
    return [toBase64(part)]
  })
  return parts.flat()
}

/** The leaves are not verified yet, and a digest becomes part of a URL or a file name. */
const isDigest = (text: string): boolean => /^[0-9a-f]{64}$/.test(text)

function digestsIn(proposal: Uint8Array): readonly string[] {
  const digest = objectIn(new TextDecoder().decode(proposal))?.['rationaleDigest']
  return typeof digest === 'string' ? [digest] : []
}

/** For a proposal that is older than the leaves, or not in its own leaf. */
function digestsInReceipt(bytes: Uint8Array | null): readonly string[] {
  const decoded = bytes && decodeReceiptFile(bytes)
  if (decoded?.kind !== 'ok' || decoded.value.kind !== 'receipt') return []
  return digestsIn(decoded.value.receipt.revision.body)
}
