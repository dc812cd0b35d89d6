/**
 * Checks a proof file against a trust policy, offline and in the order of C2SP tlog-proof: leaf, log, cosignatures,
 * inclusion. Each step gives a finding, and the worst finding is the verdict.
 *
 * `invalid` means that the file contradicts itself or a known key. `undecided` means that something is missing (a
 * cosignature, a known log, the leaf). It must never be treated as valid.
 *
 * Federation records failed findings and parser messages in the audit log, so they must not be reworded.
 * plain-reason.ts rewords them for display.
 */
import { definedFields } from '../../../base/defined-fields.js'
import { fromBase64, toBase64 } from '../../signing/base64.js'
import {
  ed25519NoteVerifier,
  noteKeyTypes,
  parseNote,
  renderNote,
  verifyNote,
  type Note,
  type NoteSignature,
  type VerifierKey,
} from '../../signing/note.js'
import { malformed, parsed, type Parsed } from '../../signing/parsed.js'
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
  readonly verdict: ProofVerdict
  readonly findings: readonly ProofFinding[]
  readonly cosignatures: readonly SeenCosignature[]
}

/** `leafHash` is the hash of the entry that the caller has, or null if it has none. */
export function checkProof(
  proof: ProofFile,
  policy: TrustPolicy,
  leafHash: Uint8Array | null,
): ProofReport {
  const checkpoint = checkCheckpoint(proof, policy)
  const findings = [checkLeaf(leafHash), ...checkpoint.findings, checkInclusion(proof, leafHash)]
  return { verdict: worstVerdict(findings), findings, cosignatures: checkpoint.cosignatures }
}

function checkLeaf(leafHash: Uint8Array | null): ProofFinding {
  return leafHash === null
    ? { step: 'leaf', verdict: 'undecided', found: 'no leaf was given' }
    : { step: 'leaf', verdict: 'valid', found: 'the leaf was given' }
}

function checkInclusion(
  { index, path, checkpoint }: ProofFile,
  leafHash: Uint8Array | null,
): ProofFinding {
  const finding = (verdict: ProofVerdict, found: string): ProofFinding => ({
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

export type ProofVerdict = 'valid' | 'invalid' | 'undecided'
export type ProofStep = 'leaf' | 'log' | 'cosignatures' | 'inclusion' | 'state'

export interface ProofFinding<Step extends string = ProofStep> {
  readonly step: Step
  readonly verdict: ProofVerdict
  /** A description for people, written as a sentence fragment. */
  readonly found: string
  /** Set if a caller has advice for this cause. */
  readonly code?: 'standing-refused'
}

export interface SeenCosignature {
  /** The witness's name in the policy. */
  readonly witness: string
  /** The POSIX time that the witness states. The caller decides whether it is recent enough. */
  readonly seconds: bigint
}

interface SignedCheckpoint {
  readonly note: Note
  readonly checkpoint: Checkpoint
}

export interface CheckpointReport {
  readonly verdict: ProofVerdict
  /** The finding for the log's signature, then the one for the cosignatures. */
  readonly findings: readonly ProofFinding[]
  readonly cosignatures: readonly SeenCosignature[]
}

/** Checks that a known log signed the checkpoint, and that the witnesses required by the policy cosigned it. */
export function checkCheckpoint(signed: SignedCheckpoint, policy: TrustPolicy): CheckpointReport {
  const cosigned = checkCosignatures(signed.note, policy)
  const findings = [checkLog(signed, policy), cosigned.finding]
  return { verdict: worstVerdict(findings), findings, cosignatures: cosigned.cosignatures }
}

export function worstVerdict(findings: readonly ProofFinding<string>[]): ProofVerdict {
  const verdicts = findings.map(({ verdict }) => verdict)
  if (verdicts.includes('invalid')) return 'invalid'
  return verdicts.includes('undecided') ? 'undecided' : 'valid'
}

function checkLog({ note, checkpoint }: SignedCheckpoint, policy: TrustPolicy): ProofFinding {
  const { origin } = checkpoint
  const finding = (verdict: ProofVerdict, found: string): ProofFinding => ({
    step: 'log',
    verdict,
    found,
  })
  // In tlog-policy, the name of a log's key is the log's origin.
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
): { readonly finding: ProofFinding; readonly cosignatures: readonly SeenCosignature[] } {
  const finding = (verdict: ProofVerdict, found: string): ProofFinding => ({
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
  const cosignatures = good.flatMap((signature) => matchCosignature(signature, witnesses))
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

function matchCosignature(
  signature: NoteSignature,
  witnesses: readonly (readonly [string, { readonly key: VerifierKey }])[],
): readonly SeenCosignature[] {
  const seconds = cosignedAt(signature.signature)
  const witness = witnesses.find(([, { key }]) => isBy(signature, key))?.[0]
  return witness === undefined || seconds === null ? [] : [{ witness, seconds }]
}

/** Describes signatures that might count if this build could verify their type. */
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

/** A C2SP tlog-proof file: an entry's index and inclusion path, and the signed checkpoint that it leads to. */
export interface ProofFile {
  /** Opaque data. It is not authenticated, so it can only be a hint. */
  readonly extra?: Uint8Array
  /** The entry's index in the log, from 0. */
  readonly index: bigint
  /** At most 64 hashes, starting with the leaf's sibling. */
  readonly path: readonly Uint8Array[]
  readonly note: Note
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

function emptyLineAt(bytes: Uint8Array): number | null {
  for (let at = bytes.indexOf(newline); at >= 0; at = bytes.indexOf(newline, at + 1)) {
    if (bytes[at + 1] === newline) return at + 1
  }
  return null
}

/** Parses the lines before the empty line, each including its newline. */
function parseHead(bytes: Uint8Array): Parsed<Pick<ProofFile, 'extra' | 'index' | 'path'>> {
  // These lines are ASCII. Latin-1 maps each byte to one character.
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
