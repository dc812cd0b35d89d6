/**
 * The lineage of a receipt: the approved changes that brought its people, keys, groups and rules, from genesis on
 * (docs/audit.md#lineage). It holds only what people have signed.
 */
import type { Hex16, Hex32, Path } from '../../approval/index.js'
import { envelopeToJson, type Envelope, type JsonObject } from '../../signing/index.js'

export interface ChangeStep {
  readonly revision: Envelope
  readonly approvals: readonly Envelope[]
  /** The risk report that the approvals name; null where none counted. */
  readonly risk: Envelope | null
}

/** An earlier step was rolled back at these paths, as its approvers had allowed. */
export interface RollbackStep {
  readonly rollback: Hex16
  readonly paths: readonly Path[]
}

export type LineageStep = ChangeStep | RollbackStep

export interface Lineage {
  /** In log order, up to the change of the receipt. */
  readonly before: readonly LineageStep[]
  /** Between an emergency and its ratification. */
  readonly after: readonly LineageStep[]
  readonly ratifications: readonly Envelope[]
  /** By digest, of the detached values that a rollback restored. */
  readonly salts: Readonly<Record<Hex32, string>>
}

/** What a receipt without the member has: it needs nothing but genesis. */
export const emptyLineage: Lineage = { before: [], after: [], ratifications: [], salts: {} }

export function lineageJson({ before, after, ratifications, salts }: Lineage): JsonObject {
  return {
    before: before.map(stepJson),
    after: after.map(stepJson),
    ratifications: ratifications.map(envelopeToJson),
    salts,
  }
}

export function stepJson(step: LineageStep): JsonObject {
  if ('rollback' in step) return { rollback: step.rollback, paths: step.paths }
  return {
    revision: envelopeToJson(step.revision),
    approvals: step.approvals.map(envelopeToJson),
    ...(step.risk !== null && { risk: envelopeToJson(step.risk) }),
  }
}

const governingPrefixes = ['/sys/people/', '/sys/keys/', '/sys/groups/', '/sys/policies/']

/** Whether the document at this path decides whose approval counts. */
export function isGoverning(path: Path): boolean {
  return governingPrefixes.some((prefix) => path.startsWith(prefix))
}
