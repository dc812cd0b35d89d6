/**
 * Checks the node's latest checkpoint: who has signed it, and whether it extends the one that this browser saw before.
 */
import {
  displayName,
  checkCheckpoint,
  checkGrowth,
  parseCheckpoint,
  type CheckpointReport,
  type ProofFinding,
  type Growth,
  type TrustPolicy,
  type ProofVerdict,
} from '../../core/audit/index.js'
import { decodeNodesProof, policyFor } from '../../core/audit/receipt/in-browser.js'
import { maxOf } from '../../base/lists.js'
import { parseNote, toHex } from '../../core/signing/index.js'
import type { ServedLog, ServedCheckpoint } from './served-log.js'

/** A checkpoint that the browser has stored. The signed note is evidence against its signers. */
export interface SeenCheckpoint {
  readonly note: string
  /** When it was seen, by the browser's clock. */
  readonly atMs: number
}

export interface ServedLogCheck {
  readonly origin: string
  readonly size: number
  readonly root: string
  readonly note: string
  /** Null without a trust policy. */
  readonly signed: {
    readonly verdict: ProofVerdict
    readonly findings: readonly ProofFinding[]
    /** The names of the cosigners whose signatures are valid. */
    readonly by: readonly string[]
    /** The time of the newest cosignature, or null if there is none. */
    readonly atMs: number | null
  } | null
  /**
   * `first`: no checkpoint is stored. `other-log`: the stored one is from another log. `set-back`: the cosigners have
   * signed a larger tree before.
   */
  readonly growth: 'first' | 'other-log' | 'set-back' | Growth
  /** The size of the tree that was seen before, or 0. */
  readonly sizeBefore: number
}

export async function checkLog(
  log: ServedLog,
  policy: TrustPolicy | null,
  before: SeenCheckpoint | null,
  token: string | null,
): Promise<ServedLogCheck> {
  const seen = await log.checkpoint()
  const { origin, size, root } = seen.checkpoint
  const check: Check = async (signed) => {
    if (policy === null) return null
    const report = checkCheckpoint(signed, policy)
    if (report.verdict !== 'undecided') return report
    // Nodes that joined later may have signed.
    const bytes = await log.nodes(token)
    const decoded = bytes && decodeNodesProof(bytes)
    const nodes = decoded?.kind === 'ok' ? decoded.value : null
    return checkCheckpoint(signed, policyFor(signed.checkpoint, policy, nodes))
  }
  const report = await check(seen)
  const known = before && (await remembered(before, check))
  return {
    origin,
    size: Number(size),
    root: toHex(root),
    note: seen.text,
    signed: report && signedBy(report),
    growth: known === null ? 'first' : await growthSince(log, known, { ...seen, report }),
    sizeBefore: Number(known?.checkpoint.size ?? 0n),
  }
}

/** Resolves with null if no trust policy is pinned. */
type Check = (signed: Omit<ServedCheckpoint, 'text'>) => Promise<CheckpointReport | null>

interface CheckedCheckpoint extends Pick<ServedCheckpoint, 'checkpoint'> {
  readonly report: CheckpointReport | null
}

/** Parses the stored checkpoint. Returns null if the current trust policy does not accept it. */
async function remembered(
  { note: text }: SeenCheckpoint,
  check: Check,
): Promise<CheckedCheckpoint | null> {
  const note = parseNote(new TextEncoder().encode(text))
  const checkpoint = note.kind === 'ok' ? parseCheckpoint(note.value.text) : note
  if (note.kind === 'refused' || checkpoint.kind === 'refused') return null
  const report = await check({ note: note.value, checkpoint: checkpoint.value })
  if (report !== null && report.verdict !== 'valid') return null
  return { checkpoint: checkpoint.value, report }
}

async function growthSince(
  log: ServedLog,
  before: CheckedCheckpoint,
  now: CheckedCheckpoint,
): Promise<ServedLogCheck['growth']> {
  if (before.checkpoint.origin !== now.checkpoint.origin) return 'other-log'
  const check = (): Promise<Growth> =>
    log.withHashes(now.checkpoint.size, (read) =>
      checkGrowth(before.checkpoint, now.checkpoint, read),
    )
  let growth = await check()
  if (growth === 'unproven') {
    log.distrustCaches()
    growth = await check()
  }
  // A node that is only behind shows old signatures. A smaller tree with newer signatures means a truncated log.
  return growth === 'smaller' && signedLater(before.report, now.report) ? 'set-back' : growth
}

function signedLater(before: CheckpointReport | null, now: CheckpointReport | null): boolean {
  const times = new Map(before?.cosignatures.map(({ witness, seconds }) => [witness, seconds]))
  return (
    now?.cosignatures.some(({ witness, seconds }) => {
      const then = times.get(witness)
      return then !== undefined && seconds > then
    }) === true
  )
}

function signedBy({ verdict, findings, cosignatures }: CheckpointReport): ServedLogCheck['signed'] {
  const times = cosignatures.map(({ seconds }) => Number(seconds) * 1000)
  return {
    verdict,
    findings,
    by: cosignatures.map(({ witness }) => displayName(witness)),
    atMs: times.length === 0 ? null : maxOf(times),
  }
}
