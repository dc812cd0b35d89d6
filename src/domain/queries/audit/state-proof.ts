/**
 * A file that proves the value of a path, or its absence, after a given audit leaf. It holds the record with its Merkle
 * proof up to the state's root, the leaf that names that root, and the proof that the leaf is in a signed tree.
 */
import {
  decodeLeaf,
  checkProof,
  leafHash,
  parseProofFile,
  recordHashHex,
  verifyAbsence,
  verifyPresence,
  type ProofFinding,
  type MapProof,
  type ProofFile,
  type ProofReport,
  type TrustPolicy,
} from '../../../core/audit/index.js'
import { isObject } from '../../../base/unknown-json.js'
import {
  encodeCanonical,
  fromBase64,
  fromHex,
  malformed,
  parsed,
  toBase64,
  type Json,
  type JsonObject,
  type Parsed,
} from '../../../core/signing/index.js'
import type { EntryRow } from '../../../core/state-machine/state/records.js'

export interface StateProof {
  readonly path: string
  /** Null if the path was not set. */
  readonly record: EntryRow | null
  readonly map: MapProof
  readonly leaf: Uint8Array
  readonly inclusion: ProofFile
}

export const stateProofFormat = 'countersign-state-proof/v1'

/** `inclusion` is the text of the leaf's proof file. */
export function renderStateProof(
  proof: Omit<StateProof, 'inclusion'> & { readonly inclusion: string },
): string {
  const { path, record, map, leaf, inclusion } = proof
  const { levels, found } = map
  const file = {
    format: stateProofFormat,
    path,
    ...(record !== null && { record }),
    map: {
      levels: levels.map(({ bitmap, siblings }) => ({ bitmap, siblings: siblings.map(toBase64) })),
      ...(found && {
        found: { keyHash: toBase64(found.keyHash), recordHash: toBase64(found.recordHash) },
      }),
    },
    leaf: toBase64(leaf),
    inclusion,
  }
  return `${JSON.stringify(file, null, 2)}\n`
}

export function parseStateProof(bytes: Uint8Array): Parsed<StateProof> {
  const file = objectIn(bytes)
  if (file?.['format'] !== stateProofFormat)
    return malformed('it is not a state proof of this version')
  const { path, record = null, inclusion } = file
  if (typeof path !== 'string' || typeof inclusion !== 'string') {
    return malformed('path and inclusion must be strings')
  }
  const map = mapProofIn(file['map'])
  const leaf = bytesIn(file['leaf'])
  if (map === null || leaf === null) return malformed('map or leaf is malformed')
  const proof = parseProofFile(new TextEncoder().encode(inclusion))
  if (proof.kind === 'refused') return proof
  const row = record as unknown as EntryRow | null
  if (row !== null && row.path !== path) return malformed('the record is for a different path')
  return parsed({ path, record: row, map, leaf, inclusion: proof.value })
}

/** Returns the findings of the leaf's inclusion proof, followed by one about the state. */
export function checkStateProof(proof: StateProof, policy: TrustPolicy): ProofReport {
  const { leaf, inclusion } = proof
  const report = checkProof(inclusion, policy, leafHash(leaf))
  const finding = checkState(proof)
  const verdict = finding.verdict === 'invalid' ? 'invalid' : report.verdict
  return { ...report, verdict, findings: [...report.findings, finding] }
}

function checkState({ path, record, map, leaf, inclusion }: StateProof): ProofFinding {
  const wrong = (found: string): ProofFinding => ({ step: 'state', verdict: 'invalid', found })
  const decoded = decodeLeaf(leaf)
  if (decoded.kind === 'refused') return wrong(`the leaf is not valid: ${decoded.why}`)
  const { post, origin } = decoded.value
  if (origin !== inclusion.checkpoint.origin) return wrong(`the leaf belongs to the log ${origin}`)
  const root = fromHex(post) ?? new Uint8Array()
  const key = entryKey(path)
  const place = `after leaf ${inclusion.index}`
  if (record === null) {
    return verifyAbsence(root, key, map)
      ? { step: 'state', verdict: 'valid', found: `${path} was not set ${place}` }
      : wrong(`it does not show that ${path} was unset`)
  }
  const hash = fromHex(recordHashHex(key, encodeCanonical({ ...record })))
  return hash !== null && verifyPresence(root, key, hash, map)
    ? { step: 'state', verdict: 'valid', found: `${path} had this record ${place}` }
    : wrong(`${path} did not have this record`)
}

export const entryKey = (path: string): string => `entry/${path}`

function objectIn(bytes: Uint8Array): Partial<JsonObject> | null {
  try {
    const value = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)) as Json
    return fieldsIn(value)
  } catch {
    return null
  }
}

function fieldsIn(value: Json | undefined): Partial<JsonObject> | null {
  return isObject(value) ? value : null
}

function bytesIn(value: Json | undefined): Uint8Array | null {
  return typeof value === 'string' ? fromBase64(value) : null
}

function mapProofIn(value: Json | undefined): MapProof | null {
  const { levels, found } = fieldsIn(value) ?? {}
  if (!Array.isArray(levels)) return null
  const read = (levels as readonly Json[]).map((level) => {
    const { bitmap, siblings } = fieldsIn(level) ?? {}
    const hashes = Array.isArray(siblings) ? (siblings as readonly Json[]).map(bytesIn) : [null]
    return typeof bitmap === 'number' && hashes.every((hash) => hash !== null)
      ? { bitmap, siblings: hashes }
      : null
  })
  if (!read.every((level) => level !== null)) return null
  if (found === undefined) return { levels: read }
  const { keyHash, recordHash } = fieldsIn(found) ?? {}
  const kh = bytesIn(keyHash)
  const rh = bytesIn(recordHash)
  return kh === null || rh === null
    ? null
    : { levels: read, found: { keyHash: kh, recordHash: rh } }
}
