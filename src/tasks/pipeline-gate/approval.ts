/** Decides whether a receipt proves an approval, and whether that approval is recent enough. */
import type { Path } from '../../core/approval/index.js'
import type { KeysFrom, ProvenLevel, Trust } from '../../core/audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import { distanceText, timeText } from '../../base/time-text.js'
import { checkNamedFile } from '../verify-log/index.js'
import {
  checkReceiptAt,
  type DeploymentClaim,
  type DeploymentApproval,
} from '../../domain/deployments/index.js'

export interface Trusted {
  readonly trust: Trust
  readonly level: ProvenLevel
}

export interface VerifiedApproval extends DeploymentApproval {
  readonly path: Path
  readonly keysFrom: KeysFrom | null
}

/** Returns the approval that a receipt proves. Throws if the receipt is invalid, or shows no valid approval. */
export function verifyApproval(
  receipt: { readonly name: string; readonly bytes: Uint8Array },
  { trust, level }: Trusted,
  requested: DeploymentClaim,
): VerifiedApproval {
  const { report, failure } = checkNamedFile(receipt, trust, level)
  if (failure !== null) throw failure
  const checked = checkReceiptAt(report, requested)
  if (checked.kind === 'approved')
    return { ...checked, path: requested.path, keysFrom: report.keysFrom }
  const details = { target: requested.target, digest: requested.digest }
  if (checked.kind === 'revoked') {
    throw new CountersignError('DEPLOYMENT_REVOKED', checked.why, { details })
  }
  const [first] = report.change?.written ?? report.stood
  const other =
    checked.kind === 'absent' && first !== undefined ? ` ${receipt.name} is for ${first.path}.` : ''
  throw new CountersignError('DEPLOYMENT_NOT_APPROVED', `${checked.why}${other}`, { details })
}

/** How far this machine's clock may be behind the cluster's. */
const clockSkewMs = 60_000

/**
 * Returns why the approval needs renewing, or null. It checks the age of the approval, not of the file: a node issues
 * fresh receipts even for undone changes. Throws for an approval from the future, which renewing would not cure.
 */
export function whyTooOld(
  { signed, changeId, restoredAt }: DeploymentApproval,
  { nowMs, maxAgeMs }: { readonly nowMs: number; readonly maxAgeMs: number },
): string | null {
  if (signed === null) {
    return `The age of the approval is not known: ${restoredAt === undefined ? 'it is from before a restore of the cluster' : 'a rollback brought it back'}.`
  }
  if (signed.at > nowMs + clockSkewMs) {
    const message = `The age of the approval is not known: it is dated ${timeText(signed.at)}, which is in the future.`
    const next = "Check this machine's clock, and the cluster's with `countersign status`."
    throw new CountersignError('APPROVAL_TOO_OLD', message, { details: { changeId, next } })
  }
  if (nowMs - signed.at <= maxAgeMs) return null
  return `The approval is older than --max-age: it took effect ${distanceText(signed.at, nowMs)}.`
}
