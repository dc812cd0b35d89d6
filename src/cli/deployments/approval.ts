import { Option } from 'commander'
import type { Path } from '../../approval/index.js'
import type { KeysFrom, ProvenLevel, Trust } from '../../audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { checkReceiptAt, type DeploymentApproval } from '../../client/deployments/index.js'
import { fact } from '../present/review.js'
import { checkNamedFile } from '../../client/audit-log/index.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { distanceText, timeText } from '../../base/time-text.js'
import type { Claim } from './subject.js'

export const policyOption = [
  '--policy <file>',
  'trust the logs and witnesses of this trust policy, instead of genesis.json',
] as const

/** Offers no level below `certified`: the signature of a single node is never enough to deploy. */
export function provenLevelOption(): Option {
  return new Option('--level <level>', 'signed by a majority of the nodes, or also by witnesses')
    .choices(['certified', 'witnessed'])
    .default('certified')
}

export interface Trusted {
  readonly trust: Trust
  readonly level: ProvenLevel
}

export interface VerifiedApproval extends DeploymentApproval {
  readonly path: Path
  readonly keysFrom: KeysFrom | null
}

/** Returns the approval that a receipt proves. Throws if the receipt is invalid, or shows no valid approval. */
export function approvalIn(
  receipt: { readonly name: string; readonly bytes: Uint8Array },
  { trust, level }: Trusted,
  requested: Claim,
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
  return `The approval is older than --max-age: it was given ${distanceText(signed.at, nowMs)}.`
}

export function approvalJson(approval: VerifiedApproval, receiptFile: string): object {
  const { deployment, changeId, revision, signed, restoredAt = null } = approval
  return {
    ...deployment,
    source: deployment.source ?? {},
    path: approval.path,
    changeId,
    revision,
    author: signed?.author ?? null,
    approvers: signed?.approvers ?? [],
    at: signed?.at ?? null,
    emergency: signed?.emergency ?? null,
    restoredAt,
    receiptFile,
    keysFrom: approval.keysFrom,
  }
}

export function approvalLines(
  { deployment, changeId, signed, restoredAt, keysFrom }: VerifiedApproval,
  receiptFile: string,
  { style, nowMs }: { readonly style: Style; readonly nowMs: number },
): string[] {
  const { artifact, digest, target, source = {} } = deployment
  const from = [source.repository, source.commit].filter((each) => each !== undefined).join(' ')
  const when = (ms: number): string => `${timeText(ms)} (${distanceText(ms, nowMs)})`
  const lines = [
    `${style.green('approved')}  ${escapeLine(artifact)} for ${target}`,
    ...fact('digest', digest),
    ...(from === '' ? [] : fact('source', escapeLine(from))),
    ...fact('change', `${shortId(changeId)}${signed ? `, proposed by ${signed.author}` : ''}`),
  ]
  if (restoredAt !== undefined) {
    lines.push(
      ...fact('approved', `earlier; the rollback of that change restored it, ${when(restoredAt)}`),
    )
  } else if (signed === null) {
    lines.push(...fact('approved', 'before the cluster was restored; the signed restore has it'))
  } else {
    const { approvers, at, emergency } = signed
    lines.push(...fact('approved', `by ${approvers.join(', ')}, ${when(at)}`))
    if (emergency !== undefined) {
      const by = emergency.ratifiedBy.join(', ')
      lines.push(
        ...fact('emergency', by === '' ? style.yellow('not ratified') : `ratified by ${by}`),
      )
    }
  }
  if (keysFrom === 'nodes') {
    lines.push(...fact('keys', style.yellow('on the word of the nodes, not proven from genesis')))
  }
  return [...lines, ...fact('receipt', `${escapeLine(receiptFile)}, verified`)]
}
