/**
 * Checks a proof file against a trust policy, offline, in the order of C2SP tlog-proof: leaf, log,
 * cosignatures, inclusion. Each step has its own finding, so that a reader sees what holds and what
 * is missing; the worst of them is the verdict.
 *
 * `invalid`: something in the file contradicts itself or a known key. `undecided`: nothing is wrong
 * and something is missing (a cosignature, a known log, the leaf). Undecided is never a yes.
 *
 * Federation records the findings that are not valid, and the parser's messages, in the audit log. Do not reword
 * them here: src/cli/audit/plain-reason.ts does that for people.
 */
import { definedFields } from '../../base/defined-fields.js'
import {
  ed25519NoteVerifier,
  fromBase64,
  malformed,
  noteKeyTypes,
  parsed,
  parseNote,
  renderNote,
  toBase64,
  verifyNote,
  type Note,
  type NoteSignature,
  type Parsed,
  type VerifierKey,
} from '../../signing/index.js'
import { inclusionPathMax } from '../limits.js'
import { isIncluded } from '../merkle/verify.js'
import {
  cosignatureVerifier,
  cosignedAt,
  parseCheckpoint,
  parseDecimal,
  parseHashLines,
  shortOrigin,
  type Checkpoint,
  type ParsedCheckpoint,
} from './checkpoint.js'
import { displayName, isQuorum, type TrustPolicy } from './trust-policy.js'

export interface ProofReport {
  readonly verdict: Verdict
  /** One for each step, in order. */
  readonly findings: readonly Finding[]
  readonly cosignatures: readonly SeenCosignature[]
}

/** `leafHash`: of the entry that the caller holds; null when it holds none. */
export function checkProof(
  proof: ProofFile,
  policy: TrustPolicy,
  leafHash: Uint8Array | null,
): ProofReport {
  const checkpoint = checkCheckpoint(proof, policy)
  const findings = [checkLeaf(leafHash), ...checkpoint.findings, checkInclusion(proof, leafHash)]
  return { verdict: worstOf(findings), findings, cosignatures: checkpoint.cosignatures }
}

function checkLeaf(leafHash: Uint8Array | null): Finding {
  return leafHash === null
    ? { step: 'leaf', verdict: 'undecided', found: 'no leaf was given' }
    : { step: 'leaf', verdict: 'valid', found: 'the leaf was given' }
}

function checkInclusion(
  { index, path, checkpoint }: ProofFile,
  leafHash: Uint8Array | null,
): Finding {
  const finding = (verdict: Verdict, found: string): Finding => ({
    step: 'inclusion',
    verdict,
    found,
  })
  const { size, root } = checkpoint
  const place = `entry ${index} of ${size}`
  if (index >= size) return finding('invalid', `${place}: the tree has no such entry`)
  if (leafHash === null) return finding('undecided', `${place}: cannot be checked without the leaf`)
  return isIncluded({ index, size, leafHash, path, root })
    ? finding('valid', `the leaf is ${place}`)
    : finding('invalid', `the path does not lead from the leaf as ${place} to the root`)
}

export type Verdict = 'valid' | 'invalid' | 'undecided'
export type ProofStep = 'leaf' | 'log' | 'cosignatures' | 'inclusion' | 'state'

export interface Finding<Step extends string = ProofStep> {
  readonly step: Step
  readonly verdict: Verdict
  /** What was found, for people; a part of a sentence. */
  readonly found: string
}

export interface SeenCosignature {
  /** Name in the policy. */
  readonly witness: string
  /** POSIX time that the witness states. Whether that is fresh enough is for the caller to say. */
  readonly seconds: bigint
}

interface SignedCheckpoint {
  readonly note: Note
  /** The text of `note`. */
  readonly checkpoint: Checkpoint
}

export interface CheckpointReport {
  readonly verdict: Verdict
  /** Of the log, then of the cosignatures. */
  readonly findings: readonly Finding[]
  readonly cosignatures: readonly SeenCosignature[]
}

/** Whether the log is known and has signed it, and whether the witnesses that the policy asks for have cosigned it. */
export function checkCheckpoint(signed: SignedCheckpoint, policy: TrustPolicy): CheckpointReport {
  const cosigned = checkCosignatures(signed.note, policy)
  const findings = [checkLog(signed, policy), cosigned.finding]
  return { verdict: worstOf(findings), findings, cosignatures: cosigned.cosignatures }
}

export function worstOf(findings: readonly Finding<string>[]): Verdict {
  const verdicts = findings.map(({ verdict }) => verdict)
  if (verdicts.includes('invalid')) return 'invalid'
  return verdicts.includes('undecided') ? 'undecided' : 'valid'
}

function checkLog({ note, checkpoint }: SignedCheckpoint, policy: TrustPolicy): Finding {
  const { origin } = checkpoint
  const finding = (verdict: Verdict, found: string): Finding => ({ step: 'log', verdict, found })
  // tlog-policy: the name of a log's key is its origin.
  const keys = policy.logs.map(({ key }) => key).filter(({ name }) => name === origin)
  if (keys.length === 0) return finding('undecided', `the policy knows no log ${origin}`)
  const verified = verifyNote(note, ofType(keys, noteKeyTypes.ed25519).map(ed25519NoteVerifier))
  if (verified.kind === 'ok') return finding('valid', `signed by the log ${shortOrigin(origin)}`)
  if (verified.by !== null) return finding('invalid', verified.why)
  return finding('undecided', `no key of the log ${origin} has signed${unverified(note, keys)}`)
}

function checkCosignatures(
  note: Note,
  policy: TrustPolicy,
): { readonly finding: Finding; readonly cosignatures: readonly SeenCosignature[] } {
  const finding = (verdict: Verdict, found: string): Finding => ({
    step: 'cosignatures',
    verdict,
    found,
  })
  const witnesses = [...policy.witnesses]
  const keys = witnesses.map(([, { key }]) => key)
  const verified = verifyNote(note, ofType(keys, noteKeyTypes.cosignature).map(cosignatureVerifier))
  if (verified.kind === 'refused' && verified.by !== null) {
    return { finding: finding('invalid', verified.why), cosignatures: [] }
  }
  const good = verified.kind === 'ok' ? verified.verified : []
  const cosignatures = good.flatMap((signature) => seenIn(signature, witnesses))
  const names = cosignatures.map(({ witness }) => witness)
  const by = names.length === 0 ? 'by nobody' : `by ${names.map(displayName).join(', ')}`
  const quorum = policy.quorum === null ? 'none' : displayName(policy.quorum)
  return {
    finding: isQuorum(policy, new Set(names))
      ? finding('valid', `cosigned ${by} (quorum "${quorum}")`)
      : finding(
          'undecided',
          `cosigned ${by}: the quorum "${quorum}" is not reached${unverified(note, keys)}`,
        ),
    cosignatures,
  }
}

function ofType(keys: readonly VerifierKey[], type: number): readonly VerifierKey[] {
  return keys.filter((key) => key.type === type)
}

function seenIn(
  signature: NoteSignature,
  witnesses: readonly (readonly [string, { readonly key: VerifierKey }])[],
): readonly SeenCosignature[] {
  const seconds = cosignedAt(signature.signature)
  const witness = witnesses.find(([, { key }]) => isBy(signature, key))?.[0]
  return witness === undefined || seconds === null ? [] : [{ witness, seconds }]
}

/** A signature that would perhaps count, if its type were verified here. */
function unverified(note: Note, keys: readonly VerifierKey[]): string {
  const found = ofType(keys, noteKeyTypes.mlDsa44).filter((key) =>
    note.signatures.some((signature) => isBy(signature, key)),
  )
  if (found.length === 0) return ''
  const names = found.map(({ name }) => name).join(', ')
  return `; ML-DSA-44 signatures (${names}) are not verified by this build and do not count`
}

function isBy(signature: NoteSignature, key: VerifierKey): boolean {
  return signature.name === key.name && signature.keyId === key.keyId
}

/**
 * Proof files, C2SP tlog-proof: index and inclusion path of an entry, and the checkpoint that it leads
 * to with all signatures. `.tlog-proof` is the usual ending of their names.
 */
export interface ProofFile {
  /** Opaque, and authenticated by nothing: a hint at most. */
  readonly extra?: Uint8Array
  /** Of the entry in the log, from 0. */
  readonly index: bigint
  /** The leaf's sibling first; at most 64 hashes. */
  readonly path: readonly Uint8Array[]
  readonly note: Note
  /** The text of `note`. */
  readonly checkpoint: ParsedCheckpoint
}

const header = 'c2sp.org/tlog-proof@v1'
const newline = 0x0a

export function parseProofFile(bytes: Uint8Array): Parsed<ProofFile> {
  // The note follows the first empty line, and its own parser checks its bytes.
  const split = emptyLineAt(bytes)
  if (split === null) return malformed('no empty line separates the proof from its checkpoint')
  const head = parseHead(bytes.subarray(0, split))
  if (head.kind === 'refused') return head
  const note = parseNote(bytes.subarray(split + 1))
  if (note.kind === 'refused') return note
  const checkpoint = parseCheckpoint(note.value.text)
  if (checkpoint.kind === 'refused') return checkpoint
  return parsed({ ...head.value, note: note.value, checkpoint: checkpoint.value })
}

export function renderProofFile(proof: Omit<ProofFile, 'checkpoint'>): string {
  const { extra, index, path, note } = proof
  return [
    header,
    ...(extra === undefined ? [] : [`extra ${toBase64(extra)}`]),
    `index ${index}`,
    ...path.map(toBase64),
    '',
    renderNote(note),
  ].join('\n')
}

/** Position of the newline that is the first empty line. */
function emptyLineAt(bytes: Uint8Array): number | null {
  for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, at + 1)) {
    if (bytes[at + 1] === newline) return at + 1
  }
  return null
}

/** The lines above the empty line, each with its newline. */
function parseHead(bytes: Uint8Array): Parsed<Pick<ProofFile, 'extra' | 'index' | 'path'>> {
  // Latin-1 keeps byte and character one to one; all of these lines are ASCII.
  const lines = Buffer.from(bytes).toString('latin1').slice(0, -1).split('\n')
  if (lines.shift() !== header) return malformed(`the first line is not ${header}`)
  const extraLine = lines[0]?.startsWith('extra ') === true ? lines.shift() : undefined
  const extra = extraLine === undefined ? undefined : fromBase64(extraLine.slice('extra '.length))
  if (extra === null || extra?.length === 0) return malformed('extra is not strict base64 of bytes')
  const indexLine = lines.shift()
  if (indexLine?.startsWith('index ') !== true) return malformed('there is no index line')
  const index = parseDecimal(indexLine.slice('index '.length))
  if (index === null) return malformed('the index is no decimal below 2^64')
  if (lines.length > inclusionPathMax) return malformed('the proof has more than 64 hashes')
  const path = parseHashLines(lines)
  if (path === null) return malformed('a line of the proof is no hash of 32 bytes in base64')
  return parsed({ ...definedFields({ extra }), index, path })
}
