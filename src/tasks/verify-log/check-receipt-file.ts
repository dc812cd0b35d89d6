/**
 * Verifies a receipt file against the reader's trusted genesis or policy. The command line and the standalone verifier
 * both print this result.
 */
import { decodeGenesis, isRestoreName, restoreNameForm } from '../../core/approval/index.js'
import { parseTrustPolicy } from '../../core/audit/index.js'
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import {
  checkReceiptFile,
  decodeReceiptFile,
  type ReceiptFileReport,
  type PromisedPosition,
  type ProvenChange,
  type ReceiptFile,
  type ReceiptLevel,
  type Trust,
} from '../../core/audit/receipt/index.js'
import { unlessRefused } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { toHex } from '../../core/signing/index.js'
import { cosignatureJson, cosignatureLine, findingLine, reasonOf } from './checkpoint.js'
import { approvedText } from '../../domain/changes/index.js'
import { escapeLine, plainReason } from '../../domain/wording/index.js'
import { contentLine } from '../../domain/differences/index.js'
import { timeText } from '../../base/time-text.js'
import type { ClusterDirectory } from '../../client/api/index.js'

export interface ReceiptFileCheck {
  readonly report: ReceiptFileReport
  readonly result: object
  /** The findings for people, followed by what a valid receipt proves. */
  readonly lines: readonly string[]
  /** Null if the receipt is valid. */
  readonly failure: CountersignError | null
}

/** Throws TRUST_POLICY_INVALID, naming the bad line. */
export function trustInPolicy(name: string, bytes: Uint8Array): Trust {
  const policy = parseTrustPolicy(bytes)
  if (policy.kind === 'ok') return { kind: 'policy', policy: policy.value }
  throw new CountersignError('TRUST_POLICY_INVALID', `${name}: ${policy.why}.`)
}

/** Throws GENESIS_INVALID, VERSION_UNKNOWN. */
export function trustInGenesis(bytes: Uint8Array): Trust {
  const decoded = unlessRefused(decodeGenesis(bytes))
  return { kind: 'genesis', clusterId: decoded.clusterId }
}

/** Adds the restores that `--restore` names. Throws USAGE. */
export function withRestores(trust: Trust, names: readonly string[] = []): Trust {
  const restores = [...(trust.restores ?? []), ...restoreNames(names)]
  return { namedIn: 'option', ...trust, restores }
}

/** Throws USAGE. */
export function restoreNames(names: readonly string[] = []): readonly string[] {
  if (names.every(isRestoreName)) return names
  throw new CountersignError('USAGE', `--restore takes the name of a restore: ${restoreNameForm}.`)
}

/** Throws PROOF_MALFORMED. */
export function checkNamedFile(
  file: { readonly name: string; readonly bytes: Uint8Array },
  trust: Trust,
  level?: ReceiptLevel,
): ReceiptFileCheck {
  const decoded = decodeReceiptFile(file.bytes)
  if (decoded.kind === 'refused') {
    throw new CountersignError(
      'PROOF_MALFORMED',
      `${file.name} is not a valid receipt: ${plainReason(decoded.why)}.`,
    )
  }
  const report = checkReceiptFile(decoded.value, trust, level)
  const result = resultOf(decoded.value, report)
  const { findings, cosignatures, change, promised, stood } = report
  const lines = [
    ...findings.map(findingLine),
    ...cosignatures.map(cosignatureLine),
    ...(change === null ? [] : changeLines(change)),
    ...(promised === null ? [] : [promiseLine(promised)]),
    ...stood.map(({ path, content }) => `  ${path} = ${contentLine(content)}`),
  ]
  return { report, result, lines, failure: failureOf(file.name, report, result) }
}

function resultOf(file: ReceiptFile, report: ReceiptFileReport) {
  const { verdict, level, change, promised, keysFrom, findings, cosignatures } = report
  return {
    verdict,
    level,
    change,
    promised,
    keysFrom,
    ...placeOf(file),
    findings,
    cosignatures: cosignatures.map(cosignatureJson),
  }
}

function placeOf(file: ReceiptFile) {
  if (file.kind !== 'receipt') return { origin: null, size: null, root: null, index: null }
  const { checkpoint, index } = file.receipt.proof
  const { origin, size, root } = checkpoint
  return { origin, size: String(size), root: toHex(root), index: String(index) }
}

function promiseLine({ dueBy, leaf }: PromisedPosition): string {
  return `  the node must have it certified as entry ${leaf} by ${timeText(dueBy)}`
}

function changeLines(change: ProvenChange): string[] {
  const { title, author, approvers, index, at, written, takenBack: rolledBack, undoneBy } = change
  const { temporary } = change
  const isOver = (rolledBack ?? undoneBy ?? temporary?.endedAt) !== undefined
  const proposer = approvers.length === 0 ? '' : ` by ${author}`
  return [
    '',
    `"${escapeLine(title)}"${proposer}, ${approvedText(change)}`,
    `active ${isOver ? 'from' : 'since'} index ${index}, ${timeText(at)}${temporary ? `, for ${temporary.lasts}` : ''}`,
    ...written.map(({ path, content }) => `  ${path} = ${contentLine(content)}`),
    ...(rolledBack === undefined
      ? endLines(change)
      : [
          `${rolledBack.isEnd ? 'ended' : 'rolled back'} at index ${rolledBack.index}, ${timeText(rolledBack.at)}`,
          ...rolledBack.written.map(({ path, content }) => `  ${path} = ${contentLine(content)}`),
        ]),
    ...(undoneBy === undefined
      ? []
      : [
          `rolled back at index ${undoneBy.index}, ${timeText(undoneBy.at)}, by change ${escapeLine(shortId(undoneBy.changeId))}`,
        ]),
  ]
}

/** Describes the end of a temporary change whose earlier values have not returned. */
function endLines({ temporary, undoneBy }: ProvenChange): string[] {
  if (temporary === undefined || undoneBy !== undefined) return []
  const { until, endedAt } = temporary
  if (endedAt !== undefined) return [`ended at ${timeText(endedAt)}, and no earlier value returned`]
  return until === undefined ? [] : [`ends at ${timeText(until)}`]
}

function failureOf(
  name: string,
  report: ReceiptFileReport,
  result: object,
): CountersignError | null {
  const { verdict, findings, isUnwitnessed } = report
  if (verdict === 'valid') return null
  const code: ErrorCode =
    verdict === 'invalid' ? 'PROOF_INVALID' : isUnwitnessed ? 'UNWITNESSED' : 'PROOF_UNDECIDED'
  const what = verdict === 'invalid' ? 'is not valid' : 'cannot be verified'
  const reason = reasonOf(verdict, findings)
  const cause = findings.find((each) => each.verdict === verdict)
  const isRefused = code === 'PROOF_UNDECIDED' && cause?.code === 'standing-refused'
  const next =
    'Have a quorum approve these values in an ordinary change. If you accept standing approvals, remove the line `refuse standing` from the trust policy.'
  return new CountersignError(code, `${name} ${what}: ${reason}.`, {
    details: { ...result, ...(isRefused && { next }) },
  })
}

export function trustInFolder({ clusterId, restores }: ClusterDirectory): Trust {
  return { kind: 'genesis', clusterId, restores, namedIn: 'file' }
}
