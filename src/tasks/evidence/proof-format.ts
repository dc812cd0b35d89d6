/**
 * The lines of `proof.jsonl` (docs/reference/audit-formats.md#the-proof-of-the-evidence): the head, the consecutive leaves up to the checkpoint, a receipt
 * that leads to the current nodes, and one receipt for each row. A receipt that could not be had is `null`.
 */
import { makeFrontier, type Frontier } from '../../core/audit/index.js'
import { tryParseJson } from '../../base/parse-json.js'
import { isObject } from '../../base/unknown-json.js'
import { fromBase64, type JsonObject } from '../../core/signing/index.js'
import { signedTreeIn, type EvidenceTree } from './checkpoints.js'
import { isPrefix, type EvidenceScope } from './scope.js'

export const evidenceFormat = 'countersign.evidence.v2'

/** Releases up to 0.6 wrote this. The lines are the same, but its rows also show what a change wrote outside the prefix. */
export const wholeChangesFormat = 'countersign.evidence.v1'

export const evidenceFiles = {
  csv: 'changes.csv',
  differences: 'differences.csv',
  report: 'report.html',
  proof: 'proof.jsonl',
} as const

/** Names a build with its commit, because builds of one version may word a row differently. */
export const buildName = (version: string, commit: string): string => `${version}+${commit}`

export const noReceipt = 'null'

export interface ProofHead extends EvidenceScope {
  readonly format: typeof evidenceFormat | typeof wholeChangesFormat
  /** The build that worded the list and the report. */
  readonly version: string
  /** The signed note. */
  readonly checkpoint: string
  /** The index of the first leaf in the file. */
  readonly first: number
  /** The subtree roots, in base64, that stand for the leaves before `first`. */
  readonly before: readonly string[]
  readonly genesis: JsonObject
  /** The detached parts, in base64, that hold the rows' reasons. Earlier builds neither write nor read them. */
  readonly reasons?: readonly string[]
  /** The receipts of the standing approvals, each as a line. Absent if there are none. */
  readonly standing?: readonly string[]
  /** The receipts of the redactions that may concern these leaves, each as a line. Absent if there are none. */
  readonly redactions?: readonly string[]
}

export interface OpenedHead extends ProofHead {
  /** The rows show only paths under this prefix. */
  readonly shownPrefix: string
  readonly signed: EvidenceTree
  readonly frontier: Frontier
}

const isCount = (value: unknown): value is number =>
  typeof value === 'number' && Number.isSafeInteger(value) && value >= 0

const isTexts = (value: unknown): boolean =>
  Array.isArray(value) && value.every((item) => typeof item === 'string')

export function parseHead(line: string): OpenedHead | null {
  const head = objectIn(line)
  if (head?.['format'] !== evidenceFormat && head?.['format'] !== wholeChangesFormat) return null
  const { since, until, prefix, version, checkpoint, first, before, genesis, reasons = [] } = head
  const isWhole =
    isCount(since) &&
    (until === null || isCount(until)) &&
    typeof prefix === 'string' &&
    isPrefix(prefix) &&
    typeof version === 'string' &&
    isCount(first) &&
    Array.isArray(before) &&
    isTexts(reasons) &&
    isTexts(head['standing'] ?? []) &&
    isTexts(head['redactions'] ?? []) &&
    isObject(genesis)
  if (!isWhole) return null
  const hashes = before.map((hash) => fromBase64(String(hash)) ?? new Uint8Array())
  const frontier = makeFrontier(BigInt(first), hashes)
  const signed = signedTreeIn(checkpoint)
  const shownPrefix = head['format'] === wholeChangesFormat ? '/' : prefix
  return frontier && signed && { ...(head as unknown as ProofHead), shownPrefix, signed, frontier }
}

export function objectIn(line: string): Readonly<Record<string, unknown>> | null {
  const value = tryParseJson(line)
  return isObject(value) ? value : null
}
