/**
 * Decodes the leaf that records an activation.
 *
 * Frozen: federation runs this inside `apply`, so neither a result nor a message may ever change.
 */
import type { Id, Hex32, Hex16, Tier, Path } from '../../approval/types.js'
import type { JsonObject, Json } from '../../signing/json.js'
import { isObject } from '../../../base/unknown-json.js'
import { leafHash } from '../merkle/hash.js'
import { canonicalText } from '../../signing/canonical-json.js'
import type { SignatureForms } from '../../signing/envelope.js'
import { malformed, parsed, type Parsed } from '../../signing/parsed.js'
import { checkLeafFields } from '../leaf.js'

export interface LeafApproval {
  readonly person: Id
  readonly keyId: Hex32
  readonly messageDigest: Hex32
}

/** The fields of an `activated` leaf, with their types checked. */
export interface ActivationFacts {
  readonly origin: string
  readonly changeId: Hex16
  readonly revision: number
  readonly contentDigest: Hex32
  readonly rulesDigest: Hex32
  readonly riskDigest: Hex32 | 'none'
  /** `none` if no rule depends on the risk. */
  readonly tier: Tier | 'none'
  /** Log index and log time (the cluster's clock, in ms) of the activation. */
  readonly index: number
  readonly at: number
  readonly counted: readonly LeafApproval[]
  readonly written: readonly { readonly path: Path; readonly modRevision: number }[]
  /** Digest of the cluster's membership after the change, if the change altered it. */
  readonly nodes?: Hex32
  /** For a use, the id of the change that approved its standing approval. Its type is not checked. */
  readonly standing?: Json
}

export function hashOfLeaf(leaf: JsonObject): Uint8Array {
  return leafHash(new TextEncoder().encode(canonicalText(leaf)))
}

/** Federation records these messages in the audit log, so they must not be reworded. */
export function decodeActivationLeaf(
  leaf: JsonObject,
  forms?: SignatureForms,
): Parsed<ActivationFacts> {
  const decoded = checkLeafFields(leaf, forms)
  if (decoded.kind === 'refused') return malformed(`it is no leaf: ${decoded.why}`)
  const { type, body, origin, rulesDigest } = decoded.value
  if (type !== 'activated') return malformed(`it says that something else happened: ${type}`)
  if (Object.hasOwn(body, 'digest')) return malformed('it had no room for what it would say')
  const { changeId, revision, contentDigest, riskDigest, tier, index, at, counted, written } = body
  const isWhole =
    [changeId, contentDigest, riskDigest, tier].every((each) => typeof each === 'string') &&
    [revision, index, at].every((each) => typeof each === 'number') &&
    isListOf(counted, { person: 'string', keyId: 'string', messageDigest: 'string' }) &&
    isListOf(written, { path: 'string', modRevision: 'number' })
  if (!isWhole) return malformed('its body has not the form of an activation')
  return parsed({ ...(body as unknown as ActivationFacts), origin, rulesDigest })
}

function isListOf(
  json: Json | undefined,
  fields: Readonly<Record<string, 'string' | 'number'>>,
): boolean {
  const names = Object.keys(fields)
  const hasFields = (each: Json): boolean =>
    isObject(each) && names.every((name) => typeof each[name] === fields[name])
  return Array.isArray(json) && (json as readonly Json[]).every(hasFields)
}
