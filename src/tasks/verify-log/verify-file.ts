/** Verifies state proofs and the evidence of a diverged node, for `countersign audit verify`. */
import { decodeGenesis, type GenesisNode } from '../../core/approval/index.js'
import {
  cosignatureVerifier,
  cosignerName,
  parseCheckpoint,
  shortOrigin,
  type ProofFinding,
  type ParsedCheckpoint,
  type ProofReport,
  type TrustPolicy,
  type ProofVerdict,
} from '../../core/audit/index.js'
import {
  checkCluster,
  decodeNodesProof,
  nodesAt,
  type NodesProof,
  type Trust,
} from '../../core/audit/receipt/index.js'
import { isSameBytes } from '../../base/bytes.js'
import { CountersignError } from '../../base/errors.js'
import { unlessRefused } from '../../base/failures.js'
import { tryParseJson } from '../../base/parse-json.js'
import { membersOf } from '../../base/unknown-json.js'
import {
  asJson,
  decodePublicKey,
  noteKeyTypes,
  parseNote,
  verifierKey,
  verifyNote,
  type Note,
  type NoteVerifier,
} from '../../core/signing/index.js'
import {
  checkStateProof,
  parseStateProof,
  stateProofFormat,
  type StateProof,
} from '../../domain/queries/index.js'
import { escapeJson, escapeLine, plainReason } from '../../domain/wording/index.js'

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
  readonly verdict: ProofVerdict
  readonly node: string
  readonly findings: readonly ProofFinding<'cluster' | 'node'>[]
}

const format = 'countersign.divergence.v1'

export function looksLikeDivergence(bytes: Uint8Array): boolean {
  return Buffer.from(bytes.subarray(0, 256)).includes(`"${format}"`)
}

/** `trust` is that of `genesisBytes`. Throws PROOF_MALFORMED, GENESIS_INVALID, VERSION_UNKNOWN. */
export function checkDivergence(
  bytes: Uint8Array,
  genesisBytes: Uint8Array,
  trust: Trust,
): DivergenceReport {
  const { genesis } = unlessRefused(decodeGenesis(genesisBytes))
  const { node, cluster, own, nodes } = read(bytes)
  const proof = nodes ?? { genesis: asJson(genesis), epoch: null, handovers: [] }
  const { cluster: known, finding } = checkCluster(proof, trust)
  if (known === null)
    return { verdict: finding.verdict, node, findings: [{ ...finding, step: 'cluster' }] }
  const { origin } = known
  const members = nodesAt(parseSigned(cluster).checkpoint.size, known, proof)
  const voters = members.filter(({ role }) => role === 'voter')
  const theirs = checkNote(cluster, origin, cosignersOf(voters, origin))
  const findings: ProofFinding<'cluster' | 'node'>[] = []
  const say = (step: 'cluster' | 'node', verdict: ProofVerdict, found: string): void => {
    findings.push({ step, verdict, found })
  }
  const of = `${theirs.signers} of ${voters.length} nodes`
  const size = String(theirs.checkpoint.size)
  if (theirs.why !== null) say('cluster', 'invalid', theirs.why)
  else if (2 * theirs.signers <= voters.length) say('cluster', 'undecided', `signed by ${of}`)
  else say('cluster', 'valid', `${of} signed one tree of ${size} leaves`)
  const [verifier] = cosignersOf(
    members.filter(({ id }) => id === node),
    origin,
  )
  if (own === null || verifier === undefined) {
    const why = own === null ? `${node} has not signed its tree` : `${node} is no known node`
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
  /** Null in a file of 0.6, which then counts only among the founding nodes. */
  readonly nodes: NodesProof | null
}

function read(bytes: Uint8Array): Evidence {
  const { node, cluster, own, nodes } = membersOf(tryParseJson(new TextDecoder().decode(bytes)))
  if (typeof node !== 'string' || typeof cluster !== 'string')
    throw malformed('it lacks the node or the checkpoint')
  const proof = typeof nodes === 'string' ? decodeNodesProof(Buffer.from(nodes)) : null
  if (proof?.kind === 'refused') throw malformed(proof.why)
  return { node, cluster, own: typeof own === 'string' ? own : null, nodes: proof?.value ?? null }
}

function cosignersOf(nodes: readonly GenesisNode[], origin: string): readonly NoteVerifier[] {
  return nodes.flatMap(({ id, cosignerKey }) => {
    const decoded = decodePublicKey(cosignerKey)
    if (decoded.kind === 'refused') return []
    const name = cosignerName(origin, id)
    return cosignatureVerifier(verifierKey(name, noteKeyTypes.cosignature, decoded.publicKey))
  })
}

function parseSigned(text: string): { readonly note: Note; readonly checkpoint: ParsedCheckpoint } {
  const note = parseNote(Buffer.from(text))
  if (note.kind === 'refused') throw malformed(note.why)
  const checkpoint = parseCheckpoint(note.value.text)
  if (checkpoint.kind === 'refused') throw malformed(checkpoint.why)
  return { note: note.value, checkpoint: checkpoint.value }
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
  const { note, checkpoint } = parseSigned(text)
  if (checkpoint.origin !== origin) {
    return {
      checkpoint,
      signers: 0,
      why: `it belongs to another log: ${shortOrigin(checkpoint.origin)}`,
    }
  }
  const verified = verifyNote(note, verifiers)
  if (verified.kind === 'ok') return { checkpoint, signers: verified.verified.length, why: null }
  return { checkpoint, signers: 0, why: verified.by === null ? null : verified.why }
}

function malformed(why: string): CountersignError {
  return new CountersignError(
    'PROOF_MALFORMED',
    `The file is not valid evidence of a diverged node: ${plainReason(why)}.`,
  )
}
