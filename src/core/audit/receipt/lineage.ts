/**
 * The approved changes since genesis that introduced a receipt's people, keys, groups and rules
 * (docs/reference/receipts.md#lineage). A lineage contains only what people have signed.
 */
import type { EffectiveRule } from '../../approval/documents/types.js'
import type { Hex16, Hex32, Path } from '../../approval/types.js'
import { toBase64 } from '../../signing/base64.js'
import { envelopeToJson, type Envelope } from '../../signing/envelope.js'
import type { JsonObject } from '../../signing/json.js'

export interface ChangeStep {
  readonly revision: Envelope
  readonly approvals: readonly Envelope[]
  /** The risk report that the approvals refer to, if one counted. */
  readonly risk: Envelope | null
  /** The names of the rules that bound the change although they match none of its paths. */
  readonly reached?: readonly string[]
  /** The detached values that are needed to check a step of a flag: its own, or those of its base. */
  readonly parts?: readonly Uint8Array[]
}

/** Says that an earlier step was rolled back at these paths, as its approval allowed. Each is governing, or was created by it. */
export interface LineageRollback {
  readonly rollback: Hex16
  readonly paths: readonly Path[]
}

export type LineageStep = ChangeStep | LineageRollback

export interface Lineage {
  /** The steps before the receipt's change, in log order. */
  readonly before: readonly LineageStep[]
  /** The steps between an emergency change and its ratification. */
  readonly after: readonly LineageStep[]
  readonly ratifications: readonly Envelope[]
  /** The same as in a step, for the ratifications. */
  readonly reached?: readonly string[]
  /** The salts of the restored values that changes name only by a salted digest, keyed by that digest. */
  readonly salts: Readonly<Record<Hex32, string>>
}

/** The lineage of a receipt that has no such field, and so relies on genesis alone. */
export const emptyLineage: Lineage = { before: [], after: [], ratifications: [], salts: {} }

export function lineageJson({ before, after, ratifications, reached, salts }: Lineage): JsonObject {
  return {
    before: before.map(stepJson),
    after: after.map(stepJson),
    ratifications: ratifications.map(envelopeToJson),
    ...(reached && { reached }),
    salts,
  }
}

export function stepJson(step: LineageStep): JsonObject {
  if ('rollback' in step) return { rollback: step.rollback, paths: step.paths }
  return {
    revision: envelopeToJson(step.revision),
    approvals: step.approvals.map(envelopeToJson),
    ...(step.risk !== null && { risk: envelopeToJson(step.risk) }),
    ...(step.reached && { reached: step.reached }),
    ...(step.parts && { parts: step.parts.map(toBase64) }),
  }
}

export function ruleNameOf({ policy, rule }: EffectiveRule): string {
  return `${policy}/${rule.id}`
}

const governingPrefixes = ['/sys/people/', '/sys/keys/', '/sys/groups/', '/sys/policies/']

/** Reports whether the document at this path decides whose approval counts. */
export function isGoverning(path: Path): boolean {
  return governingPrefixes.some((prefix) => path.startsWith(prefix))
}
