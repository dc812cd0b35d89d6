/** The verdict of `verify.mjs` on a receipt, in the format of test/fixtures/receipts.ndjson. */
import { checkReceiptFile, decodeReceiptFile } from '../../../src/audit/receipt/index.js'
import type { Json, JsonObject } from '../../../src/signing/index.js'

export interface ReceiptCase {
  readonly name: string
  readonly clusterId: string
  /** The text of the file. */
  readonly receipt: string
  /** What the receipt proves, or null if every verifier must refuse it. */
  readonly proves: JsonObject | null
  /**
   * The code with which the Python and Go clients refuse it, where that matters. They refuse some valid receipts too.
   */
  readonly code?: string
  /** No node makes such a receipt, and a verifier that is stricter than `verify.mjs` may refuse it. */
  readonly isOdd?: true
}

interface Written {
  readonly path: string
  readonly content: { readonly kind: string; readonly value?: Json; readonly ciphertext?: string }
}

export function provenBy(receipt: string, clusterId: string): JsonObject | null {
  const decoded = decodeReceiptFile(Buffer.from(receipt))
  if (decoded.kind === 'refused') return null
  const { change, keysFrom } = checkReceiptFile(decoded.value, { kind: 'genesis', clusterId })
  if (change === null) return null
  const {
    changeId,
    title,
    author,
    approvers,
    index,
    at,
    written,
    emergency,
    takenBack: rolledBack,
  } = change
  return {
    changeId,
    title,
    author,
    approvers,
    index,
    at,
    writes: writesOf(written),
    keysFrom,
    ratifiedBy: emergency?.ratifiedBy ?? [],
    rollback: rolledBack ? { index: rolledBack.index, writes: writesOf(rolledBack.written) } : null,
    ...(change.undoneBy && {
      undoneBy: { changeId: change.undoneBy.changeId, index: change.undoneBy.index },
    }),
  }
}

function writesOf(written: readonly Written[]): JsonObject {
  return Object.fromEntries(
    written.map(({ path, content: { kind, value = null, ciphertext = '' } }): [string, Json] => [
      path,
      kind === 'deleted' ? 'deleted' : kind === 'sealed' ? { sealed: ciphertext } : { value },
    ]),
  )
}
