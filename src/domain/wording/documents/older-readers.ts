/** Says what older readers cannot verify (docs/operating/upgrading.md#older-readers). */
import { featureLevelPath, features } from '../../../core/approval/bodies/features.js'
import type { EffectiveRule } from '../../../core/approval/documents/types.js'
import { limits } from '../../../core/approval/limits.js'
import { ruleMatches } from '../../../core/approval/rules/effective.js'
import type { Op, ProposeBody } from '../../../core/approval/types.js'
import { laterFieldsOf } from './later-fields.js'
import {
  asDocument,
  isStandingPath,
  isSystemPath,
  serviceScopeOf,
} from '../../../core/approval/index.js'

/** The highest feature level that they know. */
export const olderReadersLevel = features.largeChanges - 1

export const olderReadersText = (nodes: readonly string[]): string =>
  `Verifying readers of version 0.2 or older have recently used ${nodes.join(', ')}. Upgrade them first (docs/operating/upgrading.md#older-readers).`

/** Returns a sentence that follows {@link olderReadersText}, or null if the change does them no harm. */
export function whyOlderReadersStop(
  { ops, kind }: ProposeBody,
  bytes: number,
  rules: readonly EffectiveRule[],
  cluster: { readonly featureLevel: number; readonly rollouts: readonly unknown[] },
): string | null {
  if (cluster.featureLevel <= olderReadersLevel)
    return ops.some(raisesBeyondThem) ? 'After this raise, some changes would stop them.' : null
  if (ops.some(hasLaterRule))
    return 'They do not know a field of this policy, and can stop at every later change.'
  if (ops.some(hasScopedService))
    return 'They do not know services with a scope, and can stop at every later change.'
  if (ops.length > limits.opsMax || bytes > limits.bodyBytesMax)
    return 'Those that read these paths stop at a change of this size.'
  if (rules.some(({ rule }) => !ops.some(({ path }) => ruleMatches(rule, path))))
    return 'Those that read these paths can stop at this change, since a rule for other paths binds it.'
  return kind === 'emergency' && cluster.rollouts.length > 0
    ? 'They stop if this emergency overwrites a running rollout and is not ratified.'
    : null
}

/** Warns of what readers from before feature level 16 cannot verify. `reader` names one, and begins the sentence. */
export function warnOfRoutineChange(body: ProposeBody, reader: string): string | undefined {
  const where = whereTheyStop(body)
  if (where === undefined) return undefined
  return `${reader} runs version 0.3 or older. ${where}. Upgrade them first (docs/operating/upgrading.md#older-readers).`
}

function whereTheyStop({ ops, standing, lasts }: ProposeBody): string | undefined {
  if (ops.some(({ action, path }) => action === 'put' && isStandingPath(path)))
    return 'Such edges stop as soon as this standing approval is active, and such readers at its first use on their paths'
  if (lasts !== undefined && ops.some(({ path }) => isSystemPath(path)))
    return 'Such edges stop at this temporary change, and such readers can stop at every later change'
  if (standing !== undefined) return 'Such readers stop at a pre-approved change on their paths'
  return lasts === undefined
    ? undefined
    : 'Such edges stop at a temporary change, and so do such readers of its paths'
}

const raisesBeyondThem = (op: Op): boolean =>
  op.path === featureLevelPath && 'value' in op && Number(op.value) > olderReadersLevel

const hasLaterRule = (op: Op): boolean =>
  op.path.startsWith('/sys/policies/') &&
  'value' in op &&
  laterFieldsOf(asDocument('policy', op.value), olderReadersLevel).length > 0

const hasScopedService = (op: Op): boolean =>
  op.path.startsWith('/sys/people/') &&
  'value' in op &&
  serviceScopeOf(asDocument('person', op.value)) !== undefined
