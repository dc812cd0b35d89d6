/** Warns signers of a malformed flag, which the nodes do not refuse, of steps that a change outdates or widens, and of switches that it ends. */
import {
  everyMember,
  isRestrictedBy,
  restrictionsAgainst,
  shareRuleOf,
  withShare,
  type Op,
  type Path,
} from '../../../core/approval/index.js'
import { stepsIn } from '../../../core/approval/rules/standing.js'
import { isObject, membersOf } from '../../../base/unknown-json.js'
import { firstFew } from '../../../base/wording.js'
import { hasFeature } from '../../../core/approval/bodies/features.js'
import { deletedBy, flagsDeletedBy } from '../../../core/state-machine/standing/deleted-flags.js'
import { sortedIds } from '../../../core/approval/governed.js'
import { isList } from '../../../core/approval/forms/shape.js'
import type { Json } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import {
  findMalformed,
  foldersAround,
  isStepOf,
  isUnderFlags,
  onlyVariantOf,
  readRuled,
  stepsAmong,
  type KnownFlagValues,
} from '../../flags/index.js'
import { malformedFlagText } from '../../flags/words/index.js'
import { renewalCommand } from '../../wording/index.js'

/** The values that one view of a change reads around its flags. */
const pathsMax = 500
const warningsMax = 5

export function warnOfFlags(context: ReadContext, change: ChangeRow): readonly string[] {
  const { ops, target } = context.reader.body(change)
  const { state } = context
  const flags = ops.filter(({ path }) => isUnderFlags(path))
  const written = valuesOf(context, change, flags)
  const inline = ops.flatMap((op) => ('value' in op ? [[op.path, op.value] as const] : []))
  return [
    ...warnOfMalformed(state, flags, written).slice(0, warningsMax),
    ...(target === undefined ? warnOfSteps(state, new Map([...inline, ...written])) : []),
    ...(change.activation === undefined
      ? [...warnOfEnded(state, ops), ...warnOfWidened(state, written)]
      : []),
  ]
}

function valuesOf({ reader }: ReadContext, change: ChangeRow, ops: readonly Op[]): KnownFlagValues {
  const parts = ops.some((op) => 'detached' in op) ? reader.parts(change) : undefined
  const valueOf = (op: Op): Json | undefined => {
    if ('value' in op) return op.value
    return 'detached' in op ? parts?.get(op.detached.digest) : undefined
  }
  return new Map(ops.flatMap((op) => (op.action === 'put' ? [[op.path, valueOf(op)]] : [])))
}

function warnOfMalformed(state: State, ops: readonly Op[], written: KnownFlagValues): string[] {
  if (ops.length === 0) return []
  const own = new Set(ops.map(({ path }) => path))
  // The warning must say nothing about values that some readers of the change may not see.
  const hidden = restrictionsAgainst(state.governance, everyMember).filter(
    (one) => !ops.some(({ path }) => isRestrictedBy([one], path)),
  )
  const after = new Map(written)
  const unread: string[] = []
  let left = pathsMax
  for (const folder of foldersAround([...own])) {
    const paths = pathsUnder(state, folder, left + 1)
    left = Math.max(0, left - paths.length)
    if (left === 0 || paths.some((path) => isRestrictedBy(hidden, path))) unread.push(`${folder}/`)
    else
      for (const path of paths)
        if (!own.has(path) && state.entries.get(path)) after.set(path, state.valueAt(path))
  }
  const skipped = new Set(unread)
  const touched = [...own].filter((path) => !skipped.has(`${foldersAround([path])[0] ?? ''}/`))
  return findMalformed(touched, after).map(
    (found) => `${malformedFlagText(found)} Programs would get only their own default.`,
  )
}

function pathsUnder({ writeIndex }: State, folder: string, most: number): readonly Path[] {
  const paths: Path[] = []
  for (const path of writeIndex.paths(`${folder}/`)) {
    if (!path.startsWith(`${folder}/`) || paths.length === most) break
    paths.push(path)
  }
  return paths
}

function warnOfEnded(state: State, ops: readonly Op[]): readonly string[] {
  const deleted = deletedBy(ops)
  if (deleted.size === 0 || !hasFeature(state.governance, 'flagSwitches')) return []
  const names = [...state.governance.standing].flatMap(([name, document]) =>
    document.until > state.logTime && flagsDeletedBy(state, document, deleted).length > 0
      ? name
      : [],
  )
  if (names.length === 0) return []
  return [
    `Deleting a flag ends its switches, and a later flag of its name needs new ones: ${firstFew(sortedIds(names), warningsMax)}.`,
  ]
}

/** A step follows the approved rules. So a change that takes its conditions away also gives one person more than they had. */
function warnOfWidened(state: State, written: KnownFlagValues): readonly string[] {
  if (written.size === 0) return []
  return sortedIds(state.governance.standing.keys()).flatMap((name) => {
    const document = state.governance.standing.get(name)
    if (document === undefined || document.until <= state.logTime) return []
    const widened = stepsIn(document).find(
      ({ path, variant }) =>
        hasConditions(written.get(path), variant) === false &&
        hasConditions(state.valueAt(path), variant) === true,
    )
    if (widened === undefined) return []
    return `The steps of ${name} now reach only the users whom a rule of ${widened.path} matches. After this change, one person can give the flag to all users. To turn it off and keep its rules, use its kill switch.`
  })
}

/** Reports whether the rule that a step would set has conditions. Undefined if no step can be made from this value. */
function hasConditions(base: Json | undefined, variant: string): boolean | undefined {
  const step = base === undefined ? undefined : withShare(base, variant, 100)
  if (step === undefined) return undefined
  const rules = isObject(step) ? (step['rules'] ?? null) : step
  if (!isList(rules)) return undefined
  const { match } = membersOf(rules[shareRuleOf(rules, variant)])
  return Object.keys(membersOf(match)).length > 0
}

/** Below feature level 19 a step was a whole value, so it keeps the rules that the flag had when it was approved. */
function warnOfSteps({ governance, logTime }: State, written: KnownFlagValues): readonly string[] {
  return sortedIds(governance.standing.keys()).flatMap((name) => {
    const document = governance.standing.get(name)
    if (document === undefined || document.until <= logTime) return []
    const outdated = (document.choices ?? []).flat().find((allowed) => {
      const value = written.get(allowed.path)
      const ruled = readRuled(allowed.path, value)
      if (value === undefined || ruled === undefined || !('values' in allowed)) return false
      const [step] = stepsAmong(allowed.path, allowed.values) ?? []
      return step && onlyVariantOf(ruled) === undefined && !isStepOf(step, value)
    })
    if (outdated === undefined) return []
    return `The standing approval ${name} needs renewing, because its percentages were approved with the earlier rules of ${outdated.path}. Until then, anybody who may use it can put those rules back without a review. A renewal gives it steps that follow the flag's rules: ${renewalCommand(name)}`
  })
}
