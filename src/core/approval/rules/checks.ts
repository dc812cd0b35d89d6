/** The checks that a change must pass: results that services sign for one revision (docs/guides/trials.md). */
import type { Refusal } from '../../../base/errors.js'
import { compareCodeUnits, type Json } from '../../signing/json.js'
import { isDeploymentPath } from '../deployment-path.js'
import type { EffectiveRule, RuleCheck } from '../documents/types.js'
import { sortedIds, type Governed } from '../governed.js'
import type { ChangeKind, Id, Op } from '../types.js'
import { refuse, type Inspection } from './inspection.js'
import { standingWrittenBy } from '../documents/standing.js'
import { splitTrials, type PeopleAtLevel } from './trials.js'

interface CheckedChange {
  readonly kind: ChangeKind
  readonly ops: readonly (Pick<Op, 'action' | 'path'> & { readonly value?: Json })[]
}

/**
 * Returns the checks of all rules, sorted by name. A name appears twice if two rules accept different services for it,
 * and both must then pass.
 *
 * Only new configuration is checked, which includes the choices of a standing approval. A service that is stolen or away
 * must not block its own replacement, a change of the rules, a rollback, an emergency or the revocation of a deployment.
 */
export function requiredChecks(
  governed: PeopleAtLevel,
  rules: readonly EffectiveRule[],
  { kind, ops }: CheckedChange,
): readonly RuleCheck[] {
  if (!rules.some(({ rule }) => rule.checks !== undefined)) return []
  if (kind !== 'config' && standingWrittenBy(ops)?.choices === undefined) return []
  if (ops.every(({ action, path }) => action === 'delete' && isDeploymentPath(path))) return []
  const distinct = new Map<string, RuleCheck>()
  const named = rules.flatMap(({ rule }) => rule.checks ?? [])
  for (const { name, by } of named.flatMap((check) => splitTrials(governed, check, ops))) {
    const services = sortedIds(by)
    distinct.set([name, ...services].join(' '), { name, by: services })
  }
  return [...distinct].sort(([a], [b]) => compareCodeUnits(a, b)).map(([, check]) => check)
}

/** Reports whether the service is active and has an active key for checks. */
export function canSignChecks(governed: Governed, service: Id): boolean {
  if (governed.person(service)?.status !== 'active') return false
  for (const { person, status, uses } of governed.keys()) {
    if (person === service && status === 'active' && uses.includes('check')) return true
  }
  return false
}

/**
 * Refuses a check that names anybody but a service. It ignores the service's status and keys, because the change that
 * revokes them passes through here too.
 */
export function checkSigners(inspection: Inspection, effective: EffectiveRule): Refusal | null {
  for (const { name, by } of effective.rule.checks ?? []) {
    const wrong = by.find((id) => inspection.after.person(id)?.kind !== 'service')
    if (wrong === undefined) continue
    const why = `names ${wrong} for the check ${name}, but there is no such service. Add the service first`
    return refuse(inspection, effective, why, { check: name, person: wrong })
  }
  return null
}
