/** Verifies state proofs and the evidence of a diverged node, for `countersign audit verify`. */
import { decodeGenesis, type Genesis } from '../../core/approval/index.js'
import {
  cosignatureVerifier,
  cosignerName,
  parseCheckpoint,
  shortOrigin,
  type Finding,
  type ParsedCheckpoint,
  type ProofReport,
  type TrustPolicy,
  type Verdict,
} from '../../core/audit/index.js'
import { isSameBytes } from '../../base/bytes.js'
import { CountersignError } from '../../base/errors.js'
import { unlessRefused } from '../../base/failures.js'
import { tryParseJson } from '../../base/parse-json.js'
import { membersOf } from '../../base/unknown-json.js'
import {
  decodePublicKey,
  noteKeyTypes,
  parseNote,
  verifierKey,
  verifyNote,
  type NoteVerifier,
} from '../../core/signing/index.js'
import {
  checkStateProof,
  parseStateProof,
  stateProofFormat,
  type StateProof,
} from '../../domain/queries/index.js'
import { escapeJson, escapeLine, plainReason } from '../../domain/wording/review/index.js'

interface StateCheck {
  readonly proof: StateProof
  readonly report: ProofReport
}

export function looksLikeStateProof(bytes: Uint8Array): boolean {
  const head = new TextDecoder().decode(bytes.subarray(0, 100))
  return head.startsWith('{') && head.includes(`"${stateProofFormat}"`)
}

/** Throws PROOF_MALFORMED. */
export function checkStateFile(
  file: string,
  bytes: Uint8Array,
  policyOf: (checkpoint: ParsedCheckpoint) => TrustPolicy,
): StateCheck {
  const parsed = parseStateProof(bytes)
  if (parsed.kind === 'refused') {
    throw new CountersignError('PROOF_MALFORMED', `${file}: ${plainReason(parsed.why)}.`)
  }
  const proof = parsed.value
  return { proof, report: checkStateProof(proof, policyOf(proof.inclusion.checkpoint)) }
}

/** Call this only for a valid proof. */
export function provenStateLine({ path, record }: StateProof): string {
  if (record === null) return `  ${escapeLine(path)}  did not exist`
  const { content, modRevision } = record
  const value = content.kind === 'sealed' ? '(sealed)' : JSON.stringify(content.value)
  return `  ${escapeLine(path)} = ${escapeJson(value)}  (since index ${modRevision})`
}

/**
 * The result of checking a diverged node's evidence against genesis. The evidence is valid if a majority of the nodes
 * signed one root and this node signed a different root for the same size.
 */
export interface DivergenceReport {
  readonly verdict: Verdict
  readonly node: string
  readonly findings: readonly Finding<'cluster' | 'node'>[]
}

const format = 'countersign.divergence.v1'

export function looksLikeDivergence(bytes: Uint8Array): boolean {
  return Buffer.from(bytes.subarray(0, 256)).includes(`"${format}"`)
}

/** Throws PROOF_MALFORMED, GENESIS_INVALID, VERSION_UNKNOWN. */
export function checkDivergence(bytes: Uint8Array, genesisBytes: Uint8Array): DivergenceReport {
  const { genesis, clusterId } = unlessRefused(decodeGenesis(genesisBytes))
  const { node, cluster, own } = read(bytes)
  const origin = `${genesis.name}/${clusterId}`
  const verifiers = cosignersOf(genesis, origin)
  const theirs = checkNote(cluster, origin, [...verifiers.values()])
  const findings: Finding<'cluster' | 'node'>[] = []
  const say = (step: 'cluster' | 'node', verdict: Verdict, found: string): void => {
    findings.push({ step, verdict, found })
  }
  const of = `${theirs.signers} of ${verifiers.size} founding nodes`
  const size = String(theirs.checkpoint.size)
  if (theirs.why !== null) say('cluster', 'invalid', theirs.why)
  else if (2 * theirs.signers <= verifiers.size) say('cluster', 'undecided', `signed by ${of}`)
  else say('cluster', 'valid', `${of} signed one tree of ${size} leaves`)
  const verifier = verifiers.get(node)
  if (own === null || verifier === undefined) {
    const why = own === null ? `${node} has not signed its tree` : `${node} is not in genesis`
    say('node', 'undecided', why)
  } else {
    const ours = checkNote(own, origin, [verifier])
    const isSame = isSameBytes(ours.checkpoint.root, theirs.checkpoint.root)
    if (ours.why !== null || ours.signers === 0) say('node', 'invalid', `${node} has not signed it`)
    else if (isSame || ours.checkpoint.size !== theirs.checkpoint.size) {
      say('node', 'invalid', 'the two trees do not contradict each other')
    } else say('node', 'valid', `${node} signed a different tree of ${size} leaves`)
  }
  const verdict = (['invalid', 'undecided'] as const).find((each) =>
    findings.some((finding) => finding.verdict === each),
  )
  return { verdict: verdict ?? 'valid', node, findings }
}

interface Evidence {
  readonly node: string
  /** The checkpoint of the cluster, as a signed note. `own` is that of the node. */
  readonly cluster: string
  readonly own: string | null
}

function read(bytes: Uint8Array): Evidence {
  const { node, cluster, own } = membersOf(tryParseJson(new TextDecoder().decode(bytes)))
  if (typeof node === 'string' && typeof cluster === 'string') {
    return { node, cluster, own: typeof own === 'string' ? own : null }
  }
  throw malformed('it lacks the node or the checkpoint')
}

function cosignersOf(genesis: Genesis, origin: string): ReadonlyMap<string, NoteVerifier> {
  const verifiers = new Map<string, NoteVerifier>()
  for (const { id, role, cosignerKey } of genesis.nodes) {
    const decoded = decodePublicKey(cosignerKey)
    if (role !== 'voter' || decoded.kind === 'refused') continue
    const name = cosignerName(origin, id)
    const key = verifierKey(name, noteKeyTypes.cosignature, decoded.publicKey)
    verifiers.set(id, cosignatureVerifier(key))
  }
  return verifiers
}

function checkNote(
  text: string,
  origin: string,
  verifiers: readonly NoteVerifier[],
): {
  readonly checkpoint: ParsedCheckpoint
  readonly signers: number
  readonly why: string | null
} {
  const note = parseNote(Buffer.from(text))
  if (note.kind === 'refused') throw malformed(note.why)
  const parsed = parseCheckpoint(note.value.text)
  if (parsed.kind === 'refused') throw malformed(parsed.why)
  const checkpoint = parsed.value
  if (checkpoint.origin !== origin) {
    return {
      checkpoint,
      signers: 0,
      why: `it belongs to another log: ${shortOrigin(checkpoint.origin)}`,
    }
  }
  const verified = verifyNote(note.value, verifiers)
  if (verified.kind === 'ok') return { checkpoint, signers: verified.verified.length, why: null }
  return { checkpoint, signers: 0, why: verified.by === null ? null : verified.why }
}

function malformed(why: string): CountersignError {
  return new CountersignError(
    'PROOF_MALFORMED',
    `The file is not valid evidence of a diverged node: ${plainReason(why)}.`,
  )
}
