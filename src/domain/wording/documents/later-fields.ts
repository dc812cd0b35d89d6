/** Finds the rules of a valid policy that a cluster at a lower feature level does not know. */
import { asJson } from '../../../core/signing/index.js'
import { featureLevelMax } from '../../../core/approval/bodies/features.js'
import type { Id } from '../../../core/approval/types.js'
import { decodePolicy } from '../../../core/approval/documents/policy.js'
import type { PolicyDocument, Rule } from '../../../core/approval/documents/types.js'

export interface LaterField {
  readonly rule: Id
  /** The first field of the rule that is not known, such as `bake.reports`. */
  readonly field: string
  /** The lowest level that knows the whole rule. */
  readonly needed: number
}

export function laterFieldsOf({ rules }: PolicyDocument, level: number): readonly LaterField[] {
  return rules.flatMap((rule) => {
    const field = unknownField(rule, level)
    if (field === undefined) return []
    let needed = level + 1
    while (needed < featureLevelMax && unknownField(rule, needed) !== undefined) needed++
    return [{ rule: rule.id, field, needed }]
  })
}

function unknownField(rule: Rule, level: number): string | undefined {
  const decoded = decodePolicy(asJson({ format: 1, rules: [rule] }), level)
  if (decoded.kind === 'ok') return undefined
  return String(decoded.refusal.details?.['field']).replace('rules[0].', '')
}
