/** What a standing approval covers. The state machine and the verifier of receipts ask the same functions. */
import { refusal, type Refusal } from '../../../base/errors.js'
import { isObject } from '../../../base/unknown-json.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { compareCodeUnits, type Json } from '../../signing/json.js'
import { deploymentsPrefix, digestSegmentStart, isDeploymentPath } from '../deployment-path.js'
import type {
  AllowedValues,
  ArtifactForm,
  EffectiveRule,
  FlagSteps,
  StandingApproval,
} from '../documents/types.js'
import { durationMs } from '../forms/duration.js'
import { atPath } from '../forms/path-list.js'
import { parsedGlobs } from '../forms/path.js'
import { isHex } from '../forms/shape.js'
import { isMember, type Governed } from '../governed.js'
import { replacedBy } from '../replaced-change.js'
import type { Id, Op, Path, ProposeBody, Tier } from '../types.js'
import { Effect, findMembers, type PoliciesAtLevel } from './effect.js'
import { listRequiredApprovals, type ApprovalMinimum, type Quorum } from './quorum.js'

/**
 * Checks all that follows from the signed use and the documents. Time, suspension and the quorum are the caller's. So is
 * the value of a step, because that depends on the flag.
 */
export function checkCovered(
  approval: StandingApproval,
  use: ProposeBody,
  governed: Pick<Governed, 'person' | 'group'>,
  { isStep }: { readonly isStep: boolean },
): Refusal | null {
  const why = whyNotCovered(approval, use, governed, isStep)
  return why === null ? null : notCovered(use.standing ?? '', why)
}

/** `why` completes "The standing approval NAME ...". */
export const notCovered = (name: Id, why: string): Refusal =>
  refusal('NOT_COVERED', `The standing approval ${name} ${why}.`, { standing: name })

function whyNotCovered(
  approval: StandingApproval,
  use: ProposeBody,
  governed: Pick<Governed, 'person' | 'group'>,
  isStep: boolean,
): string | null {
  const { lasts, forms } = approval
  if (!mayUse(approval, use.person, governed)) return `does not name ${use.person}`
  if (!isStep && !coversOps(approval, use.ops))
    return 'does not cover these values at exactly these paths'
  if (
    lasts !== undefined &&
    (use.lasts === undefined || durationMs(use.lasts) > durationMs(lasts))
  ) {
    return `covers only changes that end within ${lasts}`
  }
  if (forms !== undefined) return null
  if (approval.stages === 'none' && use.stages !== undefined) return 'covers no stages'
  const waits = (use.schedule ?? use.dependsOn ?? replacedBy(use)) !== undefined
  return waits || use.activate === 'manual' || use.revision > 1
    ? 'covers only new changes that take effect at once'
    : null
}

/** A group admits only its humans, so that no machine gains the right without being named. */
export function mayUse(
  { people, groups, forms }: StandingApproval,
  id: Id,
  governed: Pick<Governed, 'person' | 'group'>,
): boolean {
  const person = governed.person(id)
  if (person?.status !== 'active' || person.kind === 'service') return false
  if (person.kind === 'agent') return people.includes(id)
  const isNamed = people.includes(id) || groups.some((group) => isMember(governed, group, id))
  return isNamed && forms === undefined
}

/** The ops are sorted by path. They must be one whole choice, or each fit a form. Steps do not count. */
export function coversOps({ choices = [], forms }: StandingApproval, ops: readonly Op[]): boolean {
  if (forms !== undefined) return ops.every((op) => forms.some((form) => fitsForm(form, op)))
  const isChosen = (allowed: AllowedValues, at: number): boolean => {
    const op = ops[at]
    return op?.path === allowed.path && 'value' in op && allowsValue(allowed, op.value)
  }
  return choices.some((choice) => choice.length === ops.length && choice.every(isChosen))
}

/** Returns the steps that these ops would have to be one of, because nothing else covers them. */
export function stepsFor(approval: StandingApproval, ops: readonly Op[]): readonly FlagSteps[] {
  const [op, other] = ops
  if (op?.action !== 'put' || other !== undefined) return []
  const steps = stepsIn(approval).filter(({ path }) => path === op.path)
  return steps.length === 0 || coversOps(approval, ops) ? [] : steps
}

export const stepsIn = ({ choices = [] }: StandingApproval): readonly FlagSteps[] =>
  choices.flat().filter((one) => 'percents' in one)

export function allowsValue(allowed: AllowedValues, value: Json): boolean {
  if ('percents' in allowed) return false
  if ('values' in allowed)
    return allowed.values.map((one) => canonicalText(one)).includes(canonicalText(value))
  const { min, max, type } = allowed
  const number = type === 'text' && typeof value === 'string' ? Number(value) : value
  if (typeof number !== 'number' || (type === 'text' && String(number) !== value)) return false
  return (type === 'number' || Number.isSafeInteger(number)) && min <= number && number <= max
}

/** Returns the listed values, or the two ends of a range. Steps spell out none. */
export function spelledValues(allowed: AllowedValues): readonly Json[] {
  if ('percents' in allowed) return []
  if ('values' in allowed) return allowed.values
  const ends = [allowed.min, allowed.max]
  return allowed.type === 'text' ? ends.map(String) : ends
}

/** Without "/", ":" and "@", what follows the prefix cannot name another repository. */
const isTagAfter = (prefix: string, text: unknown): boolean =>
  typeof text === 'string' &&
  text.startsWith(prefix) &&
  /^[\w.-]{1,128}$/.test(text.slice(prefix.length))

function fitsForm({ path, prefix }: ArtifactForm, op: Op): boolean {
  if (!('value' in op)) return false
  if (!path.startsWith(deploymentsPrefix)) return op.path === path && isTagAfter(prefix, op.value)
  const start = `${path}/${digestSegmentStart}`
  if (!op.path.startsWith(start) || !isHex(op.path.slice(start.length), 32)) return false
  const artifact = isObject(op.value) ? op.value['artifact'] : undefined
  return artifact === prefix || isTagAfter(`${prefix}:`, artifact)
}

/** Returns the paths that uses write, sorted. One made-up digest stands for all those of a deployment target. */
export function pathsOfStanding({ choices = [], forms = [] }: StandingApproval): readonly Path[] {
  const paths = [...choices.flat(), ...forms].map(({ path }) =>
    path.startsWith(deploymentsPrefix) ? `${path}/${digestSegmentStart}${'0'.repeat(64)}` : path,
  )
  return [...new Set(paths)].sort(compareCodeUnits)
}

/** Returns the paths of its choices that hold a flag, or a part of one. */
export function flagPathsOf(approval: StandingApproval): readonly Path[] {
  const stepped = new Set(stepsIn(approval).map(({ path }) => path))
  const paths = approval.choices === undefined ? [] : pathsOfStanding(approval)
  return paths.filter((path) => path.includes('/flags/') || stepped.has(path))
}

/** Reports whether uses can write one of these paths, which are sorted. */
export function sharesPath(
  { choices = [], forms = [] }: StandingApproval,
  paths: readonly Path[],
): boolean {
  return [...choices.flat(), ...forms].some(({ path }) =>
    path.startsWith(deploymentsPrefix)
      ? paths.some((other) => other.startsWith(`${path}/${digestSegmentStart}`))
      : atPath(paths, path) !== undefined,
  )
}

/** Returns the effect that any of its uses can have, as far as the document tells. */
export function effectOfStanding(approval: StandingApproval, governed: PoliciesAtLevel): Effect {
  const allowed = approval.choices?.flat() ?? []
  return new Effect(pathsOfStanding(approval), governed, (path) =>
    allowed
      .filter((one) => one.path === path)
      .flatMap((one) =>
        'percents' in one ? 'unknown' : spelledValues(one).map((value) => findMembers({ value })),
      ),
  )
}

/** Nobody has signed the values of a form in advance, so genesis must allow forms, and only on low-risk paths. */
export function checkFormsAllowed(
  name: Id,
  minimum: ApprovalMinimum,
  effect: Effect,
): Refusal | null {
  if (minimum.lowRiskPipelines !== 'allow') {
    return notCovered(
      name,
      'cannot have forms, because the genesis of this cluster does not allow them',
    )
  }
  const [path] = effect.pathsOutside(parsedGlobs(minimum.lowRisk))
  if (path === undefined) return null
  const shown = isDeploymentPath(path) ? path.slice(0, path.lastIndexOf('/')) : path
  return notCovered(
    name,
    `cannot have a form for ${shown}, which reaches beyond the low-risk paths`,
  )
}

/** A standing approval needs the minimum for `/sys/` and that for settings, whichever is higher. */
export const minimumForStanding = ({ config, sys }: ApprovalMinimum): number =>
  Math.max(config, sys)

/** Takes the ordinary quorum of a use of a form. One human is enough, unless its risk tier asks for further approvals. */
export function quorumOfForm(
  ordinary: Quorum,
  rules: readonly EffectiveRule[],
  tier: Tier,
): Quorum {
  const isRaised = rules.some(
    (rule) => listRequiredApprovals(rule, tier).length > listRequiredApprovals(rule, 'low').length,
  )
  if (isRaised) return ordinary
  return { reached: ordinary.floor.have >= 1, seats: [], floor: { ...ordinary.floor, need: 1 } }
}
