/**
 * The leaves of a cluster's audit log, in canonical JSON (docs/reference/audit-formats.md#leaves). The state machine writes one per
 * event, and every node produces the same bytes.
 */
import { isObject } from '../../base/unknown-json.js'
import { fromBase64, fromHex } from '../signing/base64.js'
import { encodeCanonical } from '../signing/canonical-json.js'
import { isSignatureLength, type SignatureForms } from '../signing/envelope.js'
import { sha256Hex } from '../signing/hash.js'
import { asJson, type Json, type JsonObject } from '../signing/json.js'
import { malformed, parsed, type Parsed } from '../signing/parsed.js'
import { leafBytesMax } from './limits.js'
import { hashBytes } from './merkle/hash.js'
import { commonStart } from '../../base/common-start.js'

export const leafTypes = [
  'log_start',
  'epoch_start',
  'stood',
  'proposed',
  'superseded',
  'decided',
  'commented',
  'risk',
  'checked',
  'state',
  'activated',
  'tallied',
  'selected',
  'staged',
  'paused',
  'resumed',
  'rolled_back',
  'recovered',
  'detected',
  'frozen',
  'node_judged',
  'isolated',
  'released',
  'replaced',
  'ratified',
  'unratified',
  'acknowledged',
  'tick',
  'refused',
  'root',
  'checkpoint',
] as const

export type LeafType = (typeof leafTypes)[number]

/** Hashes and digests are lower-case hex. Other bytes are base64. */
export interface LeafFields {
  readonly v: 1
  /** `<cluster name>/<cluster id>`, which is also the origin of the checkpoints. */
  readonly origin: string
  /** Index and term of the Raft entry; both 0 for genesis. */
  readonly ri: number
  readonly rt: number
  /** The position of this leaf among the leaves of its Raft entry, from 0. */
  readonly k: number
  /** The number of leaves of that entry. */
  readonly n: number
  readonly type: LeafType
  /** Log time in milliseconds: the cluster's clock, as recorded in the Raft log. */
  readonly ts: number
  /** The person or node that acted, or `cluster` for automatic events. */
  readonly actor: string
  /**
   * The subject: `change/<id>`, `person/<id>`, `key/<id>`, `cluster`, `node/<id>`, `checkpoint`, or `state` for the
   * initial state.
   */
  readonly subj: string
  /** Counts the subject's leaves from 1, so that a missing one is noticed. */
  readonly subjSeq: number
  /** Message digest of the entry's signed command, or `none` if the entry is unsigned. */
  readonly cmdHash: string
  readonly sigs: readonly { readonly keyId: string; readonly sig: string }[]
  /** Digest of the rules that were applied, or `none`. */
  readonly rulesDigest: string
  /** Root of the state map (the Merkle map of all records) after the entry. */
  readonly post: string
  readonly body: JsonObject
}

/** A leaf without the fields that are known only after the whole entry is applied. */
export type LeafDraft = Omit<LeafFields, 'v' | 'origin' | 'post' | 'k' | 'n'>

/**
 * Encodes a leaf in at most {@link leafBytesMax} bytes. A body that is too large is replaced by its digest. The signed
 * command is kept, so the body can be rebuilt.
 */
export function encodeLeaf(
  draft: LeafDraft,
  place: Pick<LeafFields, 'origin' | 'post' | 'k' | 'n'>,
): Uint8Array {
  const fields = completeLeaf(draft, place)
  const bytes = encodeCanonical(asJson(fields))
  if (bytes.length <= leafBytesMax) return bytes
  const { cmd, cmdType, parts, ...rest } = fields.body
  const kept = { cmd, cmdType, parts } as Readonly<Record<string, Json | undefined>>
  const body = {
    ...Object.fromEntries(Object.entries(kept).filter(([, value]) => value !== undefined)),
    digest: sha256Hex(encodeCanonical(rest)),
  }
  return encodeCanonical({ ...fields, body })
}

/** The room for a leaf's command, or for its paths. The rest is for its other fields. */
const commandRoomBytes = 56_000
const pathsRoomBytes = 48_000
/** A digest in hex, with its quotes and a comma. */
const listedDigestBytes = 67

/** Reports whether a leaf has room for this signed body in base64, and for the digests of its parts. */
export function fitsLeaf(body: Uint8Array, parts: number): boolean {
  return (4 * body.length) / 3 + parts * listedDigestBytes <= commandRoomBytes
}

/** What a leaf says in place of too many paths. */
export interface Unlisted {
  readonly count: number
  /** The deepest folder that holds them all. It ends in a slash. */
  readonly under: string
}

/** Empties the list of paths in a leaf's body if it is too long. The activation's record in the state has them all. */
export function fitPaths(body: JsonObject): JsonObject {
  const name = 'written' in body ? 'written' : 'paths'
  const list = body[name] as readonly (string | { readonly path: string })[] | undefined
  if (list === undefined || JSON.stringify([list, body['grant']]).length <= pathsRoomBytes)
    return body
  const start = commonStart(list.map((each) => (typeof each === 'string' ? each : each.path)))
  const under = start.slice(0, start.lastIndexOf('/') + 1)
  // A grant lists the paths that its rollback leaves alone.
  const { grant: _grant, ...rest } = body
  return { ...rest, [name]: [], unlisted: { count: list.length, under } }
}

/** This is a hot path, so it avoids a spread and lists the fields in canonical order. */
function completeLeaf(
  draft: LeafDraft,
  { origin, post, k, n }: Pick<LeafFields, 'origin' | 'post' | 'k' | 'n'>,
): LeafFields {
  return {
    actor: draft.actor,
    body: draft.body,
    cmdHash: draft.cmdHash,
    k,
    n,
    origin,
    post,
    ri: draft.ri,
    rt: draft.rt,
    rulesDigest: draft.rulesDigest,
    sigs: draft.sigs,
    subj: draft.subj,
    subjSeq: draft.subjSeq,
    ts: draft.ts,
    type: draft.type,
    v: 1,
  }
}

type Check = (value: Json | undefined, forms?: SignatureForms) => boolean

const isText: Check = (value) => typeof value === 'string' && value !== ''
const isCount: Check = (value) => typeof value === 'number' && value >= 0
const isPositive: Check = (value) => typeof value === 'number' && value >= 1
const isHash: Check = (value) => typeof value === 'string' && fromHex(value)?.length === hashBytes
const isHashOrNone: Check = (value) => value === 'none' || isHash(value)

/** Unknown types are accepted, because later builds add more. */
const isType: Check = (value) => typeof value === 'string' && /^[a-z][a-z_]*$/.test(value)

const isSignature: Check = (value, forms) => {
  if (!isObject(value)) return false
  const { keyId, sig, ...rest } = value
  return (
    isHash(keyId) &&
    typeof sig === 'string' &&
    isSignatureLength(fromBase64(sig)?.length ?? 0, forms) &&
    Object.keys(rest).length === 0
  )
}

const checks: Readonly<Record<keyof LeafFields, Check>> = {
  v: (value) => value === 1,
  origin: isText,
  ri: isCount,
  rt: isCount,
  k: isCount,
  n: isPositive,
  type: isType,
  ts: isCount,
  actor: isText,
  subj: isText,
  subjSeq: isPositive,
  cmdHash: isHashOrNone,
  sigs: (value, forms) =>
    Array.isArray(value) && (value as readonly Json[]).every((each) => isSignature(each, forms)),
  rulesDigest: isHashOrNone,
  post: isHash,
  body: isObject,
}

/**
 * Checks a leaf that was decoded as a part of canonical JSON. Federation records these messages in the audit log, so
 * they must not be reworded.
 */
export function checkLeafFields(fields: Json, forms?: SignatureForms): Parsed<LeafFields> {
  if (!isObject(fields)) return malformed('it is no object')
  for (const [name, check] of Object.entries(checks)) {
    if (!check(fields[name], forms))
      return malformed(`its field ${name} is missing or has another form`)
  }
  const other = Object.keys(fields).find((name) => !Object.hasOwn(checks, name))
  if (other !== undefined) return malformed(`it has a field ${other}`)
  const leaf = fields as unknown as LeafFields
  return leaf.k < leaf.n ? parsed(leaf) : malformed('its number is not below that of its entry')
}
