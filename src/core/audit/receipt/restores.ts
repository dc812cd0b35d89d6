/**
 * Decides which restores a verifier trusts (docs/operating/audit.md#after-a-restore). Signatures by genesis keys are not enough,
 * because those keys may have been revoked since.
 */
import {
  decodeRecovery,
  isDrillName,
  restoreName,
  type RecoverBody,
} from '../../approval/recovery.js'
import { jointFromJson, type JointEnvelope } from '../../signing/envelope.js'
import type { Json } from '../../signing/json.js'
import { malformed, parsed, type Parsed } from '../../signing/parsed.js'

export interface RestoreDocument {
  readonly signed: JointEnvelope
  readonly body: RecoverBody
  readonly name: string
}

export interface RestoreTrust {
  /** Names of the restores that the verifier's operator has confirmed. */
  readonly restores?: readonly string[]
  /** Lets a verifier accept a restore based on its own verified copy of `/sys/`. Never called for a drill. */
  readonly accepts?: (restore: RestoreDocument) => boolean
  /** Where the error message tells the operator to add the restore's name. The default is `file`. */
  readonly namedIn?: keyof typeof additions
}

const additions = {
  file: (name: string) => `"restores": ["${name}"] to cluster.json, or to the library's trust`,
  option: (name: string) => `--restore ${name}`,
  policy: (name: string) => `this line to the trust policy: restore ${name}`,
  page: (name: string) => `it on this page under Audit log, Verify a receipt: ${name}`,
}

export function readRestore(json: Json): Parsed<RestoreDocument> {
  const signed = jointFromJson(json)
  if (signed.kind === 'refused') return signed
  const decoded = decodeRecovery(signed.value)
  if (decoded.kind === 'refused') return malformed(decoded.refusal.message)
  const { body } = decoded
  return parsed({ signed: signed.value, body, name: restoreName(signed.value, body) })
}

export function trustsRestore(trust: RestoreTrust, restore: RestoreDocument): boolean {
  const { name } = restore
  if (trust.restores?.includes(name)) return true
  return !isDrillName(name) && trust.accepts?.(restore) === true
}

/** For a drill (a rehearsed restore) it suggests no line to add: an operator might add it in production. */
export function whyNotTrusted(name: string, namedIn: RestoreTrust['namedIn'] = 'file'): string {
  return isDrillName(name)
    ? 'it comes from a restore drill, which counts only in the folder of that drill'
    : `it comes from a restore that is not confirmed here. If the cluster's operators give you the same name, add ${additions[namedIn](name)}`
}
