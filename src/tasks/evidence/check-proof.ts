/**
 * Verifies the lines of a proof and derives the rows from them. The exporter and the auditor both run this, so the list
 * is a function of the proof alone. It holds one line at a time, and the rows.
 */
import {
  appendLeaf,
  checkCheckpoint,
  leafHash,
  computeRoot,
  worstVerdict,
  hashOfLeaf,
  policyOfNodes,
  type ProofFinding,
  type LeafFields,
  type TrustPolicy,
  type ProofVerdict,
} from '../../core/audit/index.js'
import {
  checkCluster,
  checkReceipt,
  decodeNodesProof,
  decodeReceiptFile,
  nodesAt,
  policyFor,
  provenRollback,
  provenSigners,
  type Receipt,
  type Trust,
} from '../../core/audit/receipt/index.js'
import { isSameBytes } from '../../base/bytes.js'
import { CountersignError } from '../../base/errors.js'
import { maxOf } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { toHex } from '../../core/signing/index.js'
import { lateStartOf, leavesBefore, signedAtOf } from './checkpoints.js'
import { PeriodWrites, changeOf, type PeriodWrite } from './period-writes.js'
import { noReceipt, parseHead, type OpenedHead } from './proof-format.js'
import { Redactions } from './redactions.js'
import { RowMaker, type EvidenceRow } from './rows.js'
import { periodText, type EvidenceScope } from './scope.js'
import { standingInLeaves, standingRowOf, type StandingRow } from './standing-approvals.js'

/** What the list and the report show. It does not depend on what the verifier trusts. */
export interface CheckedEvidence extends Pick<PeriodWrites, 'outside' | 'setBacks'> {
  readonly scope: EvidenceScope
  readonly version: string
  readonly origin: string
  readonly first: number
  readonly size: number
  readonly root: string
  /** When the nodes cosigned the checkpoint. */
  readonly signedAt: number
  /** Set if the proof begins with the first leaf of a log that a restore or an upgrade started. */
  readonly lateStart: number | null
  readonly rows: readonly EvidenceRow[]
  /** Oldest first. */
  readonly standing: readonly StandingRow[]
  /** True if the proof lacks the receipt of a standing approval. */
  readonly lacksStanding: boolean
  /** False for the proof of an earlier build, whose list must be rebuilt without that column. */
  readonly hasReasons: boolean
  /** False if the proof was only checked, and is not handed over. */
  readonly hasProof: boolean
  /** How many changes in the proof are redacted. Without the proof, how many in the list. */
  readonly redacted: number
}

export interface EvidenceCheck {
  readonly verdict: ProofVerdict
  readonly findings: readonly ProofFinding<string>[]
  /** Null if the leaves are not those of the checkpoint. */
  readonly evidence: CheckedEvidence | null
  /** The time up to which the proof is complete. */
  readonly reached: number
}

type NextLine = () => Promise<string | null>

export const finding = (
  step: string,
  verdict: ProofVerdict,
  found: string,
): ProofFinding<string> => ({
  step,
  verdict,
  found,
})

/** `hasProof` says whether the lines are a part of the evidence. Throws PROOF_MALFORMED, and what `lines` throws. */
export async function checkProofLines(
  lines: AsyncIterable<string>,
  trust: Trust,
  { hasProof }: Pick<CheckedEvidence, 'hasProof'>,
): Promise<EvidenceCheck> {
  const iterator = lines[Symbol.asyncIterator]()
  try {
    return await check(
      async () => {
        const step = await iterator.next()
        return step.done === true ? null : step.value
      },
      trust,
      hasProof,
    )
  } finally {
    await iterator.return?.()
  }
}

async function check(next: NextLine, trust: Trust, hasProof: boolean): Promise<EvidenceCheck> {
  const head = parseHead((await next()) ?? '')
  if (head === null) {
    const message = 'The first line of the proof is not the head of Countersign evidence.'
    throw new CountersignError('PROOF_MALFORMED', message)
  }
  const { since, until, prefix, version, first, signed } = head
  const leaves = await readLeaves(head, next)
  if (leaves === null) {
    const found = 'the leaves do not match the signed root: one was dropped, added or edited'
    return {
      verdict: 'invalid',
      findings: [finding('leaves', 'invalid', found)],
      evidence: null,
      reached: 0,
    }
  }
  const { period, older, lateStart } = leaves
  const { origin, root } = signed.checkpoint
  const size = Number(signed.checkpoint.size)
  const signers = signersIn(head, await next(), trust)
  const cosigned = 'step' in signers ? null : checkCheckpoint(signed, signers)
  const signedAt = signedAtOf(signed)
  // A trust policy may name no node. The times of the nodes then count only as far as a witness confirms them.
  const confirmed = (cosigned?.cosignatures ?? []).map(({ seconds }) => Number(seconds) * 1000)
  const reached = Math.max(period.lastTime, Math.min(signedAt, maxOf([0, ...confirmed])))
  const { faults, ...approvals } = readStanding(head, period, { trust, origin })
  const { redactions, unproven } = readRedactions(head, { trust, origin })
  const { rows: candidates, receipts } = await readRows(
    period.writes,
    next,
    { trust, origin },
    new RowMaker(head.reasons, approvals.standing, redactions, head.shownPrefix),
  )
  // Only its receipt shows that a large change wrote nothing under the prefix.
  const rows = candidates.filter(({ paths }) => paths.length > 0 || head.shownPrefix === '/')
  const listed = new Set(rows.map(({ changeId }) => changeId))
  const findings = [
    ...('step' in signers ? [signers] : (cosigned?.findings ?? [])),
    finding(
      'leaves',
      'valid',
      `leaves ${first} to ${size - 1} match the signed root, without a gap`,
    ),
    checkPeriod(head, { older, lateStart, reached }),
    receipts,
    ...faults,
    ...unproven,
  ]
  const evidence = {
    scope: { since, until, prefix },
    version,
    origin,
    first,
    size,
    root: toHex(root),
    signedAt,
    lateStart,
    rows,
    ...approvals,
    outside: { ...period.outside, all: period.outside.all + candidates.length - rows.length },
    setBacks: period.setBacks,
    hasReasons: head.reasons !== undefined,
    hasProof,
    redacted: [...redactions.changeIds].filter((id) => hasProof || listed.has(id)).length,
  }
  return { verdict: worstVerdict(findings), findings, evidence, reached }
}

interface Leaves {
  readonly period: PeriodWrites
  /** How many leaves of the log are proven to be older than the period. */
  readonly older: number
  readonly lateStart: number | null
}

const encoder = new TextEncoder()

/** Returns null unless the lines are all leaves of the checkpoint's tree from `first` on. */
async function readLeaves(head: OpenedHead, next: NextLine): Promise<Leaves | null> {
  const { size, root } = head.signed.checkpoint
  const period = new PeriodWrites(head)
  let { frontier } = head
  let older = 0
  let lateStart: number | null = null
  while (frontier.size < size) {
    const line = await next()
    if (line === null) return null
    const hash = leafHash(encoder.encode(line))
    try {
      // The root authenticates these bytes afterwards, so a strict decoder would add nothing.
      const leaf = JSON.parse(line) as LeafFields
      period.add(leaf, Number(frontier.size), () => toHex(hash))
      if (older < head.first) older = leavesBefore(leaf, head.since)
      lateStart ??= lateStartOf(leaf)
    } catch {
      return null
    }
    frontier = appendLeaf(frontier, hash)
  }
  const isWhole = frontier.size === size && isSameBytes(computeRoot(frontier), root)
  return isWhole ? { period, older, lateStart } : null
}

function checkPeriod(
  head: OpenedHead,
  { older, lateStart, reached }: Omit<Leaves, 'period'> & { readonly reached: number },
): ProofFinding<string> {
  const { since, until, first, prefix, signed } = head
  if (older < first) {
    return finding(
      'period',
      'invalid',
      `nothing shows that the leaves before ${first} are older than the period`,
    )
  }
  if (lateStart !== null && since < lateStart) {
    return finding('period', 'undecided', `this log begins only at ${timeText(lateStart)}`)
  }
  if ((until ?? since) > reached) {
    const found = `the checkpoint is from ${timeText(reached)}, before the end of the period`
    return finding('period', 'undecided', found)
  }
  return finding('period', 'valid', `${prefix} ${periodText(head, signedAtOf(signed))}`)
}

function receiptIn(line: string | null): Receipt | null {
  const decoded = decodeReceiptFile(encoder.encode(line ?? ''))
  return decoded.kind === 'ok' && decoded.value.kind === 'receipt' ? decoded.value.receipt : null
}

/** Returns the keys that must have signed the checkpoint, or why they are not known. `line` is a receipt or a proof of the nodes. */
function signersIn(
  { genesis, signed: { checkpoint } }: OpenedHead,
  line: string | null,
  trust: Trust,
): TrustPolicy | ProofFinding<string> {
  const receipt = receiptIn(line)
  // A receipt is fetched after the checkpoint, and may show later nodes.
  const members = receipt?.members.filter(({ proof }) => proof.index < checkpoint.size) ?? []
  const proven = receipt && provenSigners({ ...receipt, members }, trust)
  if (proven !== null) return proven
  const decoded = decodeNodesProof(encoder.encode(line ?? ''))
  const nodes = decoded.kind === 'ok' ? decoded.value : { genesis, epoch: null, handovers: [] }
  if (trust.kind === 'policy') return policyFor(checkpoint, trust.policy, nodes)
  const { cluster, finding: ofCluster } = checkCluster(receipt ?? nodes, trust)
  if (cluster === null) return ofCluster
  return policyOfNodes(cluster.origin, nodesAt(checkpoint.size, cluster, nodes))
}

interface Log {
  readonly trust: Trust
  readonly origin: string
}

async function readRows(
  writes: readonly PeriodWrite[],
  next: NextLine,
  log: Log,
  maker: RowMaker,
): Promise<{ readonly rows: readonly EvidenceRow[]; readonly receipts: ProofFinding<string> }> {
  const rows: EvidenceRow[] = []
  const faults: ProofFinding<string>[] = []
  for (const write of writes) {
    if (!write.isOfChange) {
      rows.push(maker.rowOf(write, null))
      continue
    }
    const line = await next()
    const receipt = line === noReceipt ? null : receiptIn(line)
    const fault: Fault | null =
      line === noReceipt ? ['undecided', 'it has no receipt'] : faultOf(write, receipt, log)
    if (fault !== null) {
      faults.push(finding('receipts', fault[0], `change ${shortId(write.changeId)}: ${fault[1]}`))
    }
    const isUndoing = write.event === 'end' || write.event === 'rollback'
    const undone =
      receipt && fault === null && isUndoing ? provenRollback(receipt, log.trust) : null
    rows.push(maker.rowOf(write, fault?.[0] === 'invalid' ? null : receipt, undone))
  }
  if ((await next()) !== null) {
    faults.push(finding('receipts', 'invalid', 'the proof has more receipts than rows'))
  }
  const worst = faults.find(({ verdict }) => verdict === worstVerdict(faults))
  const more = faults.length > 1 ? `, and ${faults.length - 1} more` : ''
  const receipts =
    worst === undefined
      ? finding('receipts', 'valid', 'every change has one, and its signatures meet its rules')
      : { ...worst, found: worst.found + more }
  return { rows, receipts }
}

function readStanding(
  head: OpenedHead,
  period: PeriodWrites,
  log: Log,
): Pick<CheckedEvidence, 'standing' | 'lacksStanding'> & {
  readonly faults: readonly ProofFinding<string>[]
} {
  const lines = head.standing ?? []
  const missing = new Set(standingInLeaves(period))
  const rows = new Map<string, StandingRow>()
  const faults: ProofFinding<string>[] = []
  for (const line of lines.filter((one) => one !== noReceipt)) {
    const receipt = receiptIn(line)
    const fault = faultInLog(receipt, log)
    if (fault !== null)
      faults.push(finding('standing', fault[0], `a standing approval: ${fault[1]}`))
    if (receipt === null || fault?.[0] === 'invalid') continue
    missing.delete(changeOf(receipt.leaf as unknown as LeafFields))
    const row = standingRowOf(receipt, period, head)
    if (row !== undefined) rows.set(row.changeId, row)
  }
  const lacksStanding = missing.size > 0 || lines.includes(noReceipt)
  if (lacksStanding)
    faults.push(finding('standing', 'undecided', 'a standing approval has no receipt'))
  return { standing: [...rows.values()].sort((a, b) => a.index - b.index), lacksStanding, faults }
}

function readRedactions(
  head: OpenedHead,
  log: Log,
): { readonly redactions: Redactions; readonly unproven: readonly ProofFinding<string>[] } {
  const redactions = new Redactions()
  const unproven = (head.redactions ?? []).flatMap((line) => {
    const receipt = receiptIn(line)
    const fault = faultInLog(receipt, log)
    if (receipt !== null && fault?.[0] !== 'invalid') redactions.add(receipt)
    return fault === null ? [] : finding('redactions', fault[0], `a redaction: ${fault[1]}`)
  })
  return { redactions, unproven }
}

type Fault = readonly [verdict: ProofVerdict, why: string]

function faultInLog(receipt: Receipt | null, { origin, trust }: Log): Fault | null {
  return receipt?.leaf['origin'] === origin
    ? faultOfReceipt(receipt, trust)
    : ['invalid', 'its receipt is malformed, or of another log']
}

function faultOf(
  write: PeriodWrite,
  receipt: Receipt | null,
  { trust, origin }: Log,
): Fault | null {
  if (receipt === null) return ['invalid', 'its receipt was dropped or is malformed']
  const { leaf } = receipt
  const isOwn =
    write.event === 'change'
      ? toHex(hashOfLeaf(leaf)) === write.hash
      : leaf['subj'] === `change/${write.changeId}` && leaf['origin'] === origin
  if (!isOwn) return ['invalid', 'the receipt in its place is for something else']
  return faultOfReceipt(receipt, trust)
}

function faultOfReceipt(receipt: Receipt, trust: Trust): Fault | null {
  const { verdict, findings, isUnwitnessed } = checkReceipt(receipt, trust)
  // Witnesses need not cosign each receipt: they have cosigned the checkpoint, which has the row's leaf.
  if (verdict === 'valid' || isUnwitnessed) return null
  return [verdict, findings.find((each) => each.verdict === verdict)?.found ?? '']
}
