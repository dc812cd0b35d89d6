/** The verdict of `verify.mjs` on a receipt, in the format of test/fixtures/receipts.ndjson. */
import { durationMs } from '../../../src/core/approval/index.js'
import {
  checkReceiptFile,
  decodeReceiptFile,
  provenSigners,
} from '../../../src/core/audit/receipt/index.js'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'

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
  /** It is valid, but not under a trust policy with the line `refuse standing`. */
  readonly restsOnUse?: true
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
    standing,
    temporary,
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
    rollback: rolledBack
      ? {
          index: rolledBack.index,
          writes: writesOf(rolledBack.written),
          ...(rolledBack.isEnd && { isEnd: true }),
        }
      : null,
    ...(standing && { standing: { ...standing } }),
    ...(temporary && {
      temporary: {
        lastsMs: durationMs(temporary.lasts),
        until: temporary.until ?? null,
        endedAt: temporary.endedAt ?? null,
      },
    }),
    ...(change.undoneBy && {
      undoneBy: { changeId: change.undoneBy.changeId, index: change.undoneBy.index },
    }),
  }
}

export function restsOnUse(receipt: string, clusterId: string): boolean {
  const decoded = decodeReceiptFile(Buffer.from(receipt))
  if (decoded.kind === 'refused' || decoded.value.kind !== 'receipt') return false
  const nodes = provenSigners(decoded.value.receipt, { kind: 'genesis', clusterId })
  if (nodes === null) return false
  const policy = { ...nodes, refusesStanding: true } as const
  const { findings } = checkReceiptFile(decoded.value, { kind: 'policy', policy })
  return findings.some(({ found }) => found.startsWith('the trust policy refuses'))
}

function writesOf(written: readonly Written[]): JsonObject {
  return Object.fromEntries(
    written.map(({ path, content: { kind, value = null, ciphertext = '' } }): [string, Json] => [
      path,
      kind === 'deleted' ? 'deleted' : kind === 'sealed' ? { sealed: ciphertext } : { value },
    ]),
  )
}
