/** Collects the lines of the proof from a node or mirror. Nothing is trusted here: check-proof.ts verifies them. */
import type { Genesis } from '../../core/approval/index.js'
import {
  appendLeaf,
  checkCheckpoint,
  emptyFrontier,
  hashBytes,
  leafHash,
  tileWidthMax,
  policyOfNodes,
  type Frontier,
  type LeafFields,
} from '../../core/audit/index.js'
import { dense, restoredStateFormat } from '../../core/audit/receipt/index.js'
import { badInput } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { isObject } from '../../base/unknown-json.js'
import type { Redaction } from '../../client/changes/index.js'
import { renderNote, toBase64, type JsonObject } from '../../core/signing/index.js'
import { lateStartOf, leavesBefore, signedAtOf, type EvidenceTree } from './checkpoints.js'
import { changeOf, PeriodWrites } from './period-writes.js'
import { evidenceFormat, noReceipt, objectIn, type ProofHead } from './proof-format.js'
import { readCheckOf, type ReadAccess } from './read-check.js'
import type { EvidenceScope } from './scope.js'
import { collectReasons, type ReasonSource } from './collect-reasons.js'
import { standingAtStart, standingInLeaves, type StandingChange } from './standing-approvals.js'

/** Receipts that are fetched at once. Each may take 4 MiB of memory. */
const receiptsAheadMax = 8

/** The receipts of standing approvals together. Exceeded: the report says that some are missing. See docs/reference/limits.md#evidence. */
const standingBytesMax = 32 * 1024 * 1024

export interface ProofSource extends ReadAccess, ReasonSource {
  readonly signed: EvidenceTree
  readonly genesis: JsonObject
  /** Returns the leaves of a bundle, as far as the checkpoint has them. */
  bundle(index: number): Promise<readonly Uint8Array[]>
  /** Returns the concatenated leaf hashes of a full bundle. */
  hashes(index: number): Promise<Uint8Array>
  /** Returns the changes under /sys/standing/. */
  standingChanges(): Promise<readonly StandingChange[]>
  redactions(): Promise<readonly Redaction[]>
  /** Returns the log's proof of the nodes, or null if it has none. */
  nodes(): Promise<Uint8Array | null>
}

export interface Making {
  readonly version: string
  readonly onProgress: (text: string) => void
}

/** The errors of a request for a receipt that asking again does not cure. The row is then listed without one. */
export function isWithoutReceipt(code: string): boolean {
  return /^(?:TOKEN_NEEDED|NOT_A_READER|UNKNOWN_CHANGE|NOT_ACTIVE|FEATURE_LEVEL|TOO_LARGE)$/.test(
    code,
  )
}

const decoder = new TextDecoder()

/**
 * The period shrinks to what the log can prove: the head has the result. Throws TOKEN_NEEDED or NOT_A_READER before it
 * yields a leaf that the exporter may not read, and what the source throws.
 */
export async function* proofLines(
  source: ProofSource,
  asked: EvidenceScope,
  { version, onProgress }: Making,
): AsyncGenerator<string> {
  const { signed, genesis } = source
  const checkReadable = await readCheckOf(source)
  const first = await findStart(source, asked.since, onProgress)
  const scope = await provableScope(source, asked, first)
  const before = (await frontierAt(source, first)).hashes.map(toBase64)
  const checkpoint = renderNote(signed.note)
  const leaves = () => leavesFrom(source, first, checkReadable, onProgress)
  const period = new PeriodWrites(scope)
  const { redactions, redacted } = await redactionsSince(source, first)
  const reasons = await collectReasons(source, leaves(), period, redacted)
  const standing = await standingReceipts(source, period)
  const head: ProofHead = {
    format: evidenceFormat,
    version,
    ...scope,
    checkpoint,
    first,
    before,
    genesis,
    reasons,
    ...(standing.length > 0 && { standing }),
    ...(redactions.length > 0 && { redactions }),
  }
  yield JSON.stringify(head)

  let latest: string | null = null
  for await (const { line, leaf } of leaves()) {
    if (leaf.type === 'activated') latest = changeOf(leaf)
    yield line
  }

  yield await lineOfNodes(source, latest, first)
  const writes = period.writes.filter(({ isOfChange }) => isOfChange)
  for (let at = 0; at < writes.length; at += receiptsAheadMax) {
    const some = writes.slice(at, at + receiptsAheadMax)
    yield* await Promise.all(some.map(({ changeId }) => receiptLine(source, changeId)))
    onProgress(`${at + some.length} of ${writes.length} receipts`)
  }
}

/** A redaction follows its change, so one from before the first leaf concerns nothing in the proof. */
async function redactionsSince(
  source: ProofSource,
  first: number,
): Promise<{ readonly redactions: readonly string[]; readonly redacted: ReadonlySet<string> }> {
  const { ri } = await leafAt(source, first)
  const later = (await source.redactions()).filter(({ index }) => index >= ri)
  const redactions: string[] = []
  for (const changeId of new Set(later.map(({ by }) => by))) {
    const line = await receiptLine(source, changeId)
    if (line === noReceipt) {
      throw badInput(
        `The node has no receipt of the redaction ${shortId(changeId)}, so the list would show what that hides.`,
        'Export it again, or from another node.',
      )
    }
    redactions.push(line)
  }
  return { redactions, redacted: new Set(later.flatMap(({ changeIds }) => changeIds)) }
}

async function standingReceipts(
  source: ProofSource,
  period: PeriodWrites,
): Promise<readonly string[]> {
  const earlier = standingAtStart(await source.standingChanges(), period)
  const lines: string[] = []
  let room = standingBytesMax
  for (const changeId of new Set([...standingInLeaves(period), ...earlier])) {
    // A restore has suspended those of earlier logs, which have no receipt in this one.
    const line = await receiptLine(source, changeId)
    room -= line.length
    if (room < 0) return [...lines, noReceipt]
    if (line !== noReceipt) lines.push(line)
  }
  return lines
}

async function* leavesFrom(
  source: ProofSource,
  first: number,
  checkReadable: (leaf: LeafFields) => Promise<void>,
  onProgress: Making['onProgress'],
): AsyncGenerator<{ readonly line: string; readonly leaf: LeafFields; readonly index: number }> {
  const size = Number(source.signed.checkpoint.size)
  for (let index = first; index < size;) {
    const leaves = (await source.bundle(bundleOf(index))).slice(index % tileWidthMax)
    for (const bytes of leaves) {
      const line = decoder.decode(bytes)
      const leaf = leafIn(line)
      await checkReadable(leaf)
      yield { line, leaf, index: index++ }
    }
    onProgress(`${index - first} of ${size - first} leaves`)
  }
}

const bundleOf = (index: number): number => Math.floor(index / tileWidthMax)

function leafIn(line: string): LeafFields {
  const leaf = objectIn(line)
  if (isObject(leaf?.['body'])) return leaf as unknown as LeafFields
  throw badInput('This is not the audit log of a Countersign cluster.')
}

/** Yields the leaves before index `end`, newest first. */
async function* backFrom(source: ProofSource, end: number): AsyncGenerator<LeafFields> {
  for (let bundle = bundleOf(end - 1); bundle >= 0; bundle--) {
    const leaves = (await source.bundle(bundle)).slice(0, end - bundle * tileWidthMax)
    for (const bytes of [...leaves].reverse()) yield leafIn(decoder.decode(bytes))
  }
}

/** Returns the size of the last checkpoint from before the period, or 0. */
async function findStart(
  source: ProofSource,
  since: number,
  onProgress: Making['onProgress'],
): Promise<number> {
  let read = 0
  for await (const leaf of backFrom(source, Number(source.signed.checkpoint.size))) {
    const older = leavesBefore(leaf, since)
    if (older > 0) return older
    if (++read % tileWidthMax === 0) onProgress(`looking for the start: ${timeText(leaf.ts)}`)
  }
  return 0
}

async function leafAt(source: ProofSource, index: number): Promise<LeafFields> {
  return leafIn(decoder.decode((await source.bundle(bundleOf(index)))[index % tileWidthMax]))
}

async function provableScope(
  source: ProofSource,
  asked: EvidenceScope,
  first: number,
): Promise<EvidenceScope> {
  const last = await leafAt(source, Number(source.signed.checkpoint.size) - 1)
  const reached = Math.max(last.ts, signedAtOf(source.signed))
  if (asked.since > reached) {
    throw badInput(
      `The period begins after the log ends, at ${timeText(reached)}.`,
      'Choose an earlier start, or a newer copy of the log.',
    )
  }
  const since = Math.max(asked.since, first === 0 ? (lateStartOf(await leafAt(source, 0)) ?? 0) : 0)
  if (asked.until !== null && asked.until <= since) {
    throw badInput(
      `The period ends before this log begins, at ${timeText(since)}.`,
      'After a restore, use a mirror of the earlier log.',
    )
  }
  const until = asked.until !== null && asked.until <= reached ? asked.until : null
  return { since, until, prefix: asked.prefix }
}

/** Reads only hashes of the bundles before the period, so their leaves may have been removed. */
async function frontierAt(source: ProofSource, first: number): Promise<Frontier> {
  let frontier = emptyFrontier
  for (let bundle = 0; bundle < bundleOf(first); bundle++) {
    const hashes = await source.hashes(bundle)
    for (let at = 0; at < hashes.length; at += hashBytes) {
      frontier = appendLeaf(frontier, hashes.slice(at, at + hashBytes))
    }
  }
  const rest = (await source.bundle(bundleOf(first))).slice(0, first % tileWidthMax)
  return rest.map(leafHash).reduce(appendLeaf, frontier)
}

/** No receipt is at hand if the exporter may not read the change, or if none has followed a restore. */
async function lineOfNodes(
  source: ProofSource,
  latest: string | null,
  first: number,
): Promise<string> {
  const receipt = await receiptOfNodes(source, latest, first)
  if (receipt !== noReceipt || isSignedByFounders(source)) return receipt
  const proof = await source.nodes()
  return proof === null ? noReceipt : dense(decoder.decode(proof))
}

/**
 * Every receipt leads from genesis to the current nodes, which a verifier needs for the checkpoint. If no change took
 * effect since the period began, an older receipt is used, but only where genesis does not name the signers: it shows a
 * change from before the period.
 */
async function receiptOfNodes(
  source: ProofSource,
  latest: string | null,
  first: number,
): Promise<string> {
  if (latest !== null) return receiptLine(source, latest)
  if (isSignedByFounders(source)) return noReceipt
  for await (const leaf of backFrom(source, first)) {
    if (leaf.type === 'activated') return receiptLine(source, changeOf(leaf))
  }
  return noReceipt
}

function isSignedByFounders({ signed, genesis }: ProofSource): boolean {
  const { origin } = signed.checkpoint
  const founders = policyOfNodes(origin, (genesis as unknown as Genesis).nodes)
  return !origin.includes('/epoch/') && checkCheckpoint(signed, founders).verdict === 'valid'
}

async function receiptLine(source: ProofSource, changeId: string): Promise<string> {
  const bytes = await source.receipt(changeId)
  if (bytes === null) return noReceipt
  const line = dense(decoder.decode(bytes))
  // For a change from before a restore, a node sends a proof of its values, which names no approver.
  return objectIn(line)?.['format'] === restoredStateFormat ? noReceipt : line
}
