/** A standing approval, at `/sys/standing/<name>`: changes that a quorum has approved in advance (docs/reference/standing-rules.md). */
import type { Refusal } from '../../../base/errors.js'
import { formText } from '../../../base/refusals/approval-texts.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { asJson, type Json } from '../../signing/json.js'
import { features, hasFeature } from '../bodies/features.js'
import { lifetime } from '../bodies/routine.js'
import { deploymentsPrefix } from '../deployment-path.js'
import { isSystemPath, path } from '../forms/path.js'
import {
  by,
  choose,
  id,
  integer,
  invalid,
  listOf,
  object,
  oneOf,
  optional,
  required,
  setOf,
  setOfStrings,
  text,
  uniqueListOf,
  type FormCheck,
} from '../forms/shape.js'
import type { Governed } from '../governed.js'
import { isLayoutPath } from '../layout-path.js'
import { limits } from '../limits.js'
import { listOfPart } from '../part-path.js'
import { isPlaceholder } from '../placeholders.js'
import { isStandingPath, standingPathOf, standingPrefix } from '../standing-path.js'
import type { Op, Path } from '../types.js'
import type { DocumentKind } from './document-kind.js'
import type {
  ArtifactForm,
  FlagSteps,
  ListedValues,
  NumberRange,
  StandingApproval,
} from './types.js'

const ordinaryPath: FormCheck = (value, at) =>
  path(value, at) ??
  (isSystemPath(value as Path) || isLayoutPath(value as Path) || listOfPart(value as Path)
    ? invalid(at, 'must not be under /sys/, a layout or a secret')
    : null)

const settingPath: FormCheck = (value, at) =>
  ordinaryPath(value, at) ??
  ((value as Path).startsWith(deploymentsPrefix)
    ? invalid(at, 'must not be under /deployments/, where every artifact needs an approval')
    : null)

const plainValue: FormCheck = (value, at) =>
  refersToSecret(value) ? invalid(at, 'must not hold a secret') : null

/** Reports whether readers would open a secret for this value, or for one of its members. */
export function refersToSecret(value: Json): boolean {
  if (typeof value !== 'object' || value === null) return false
  const members: readonly Json[] = Object.values(value)
  const looksSealed = 'ciphertext' in value && 'keyReference' in value
  return looksSealed || isPlaceholder(value) || members.some(refersToSecret)
}

const listed = object<ListedValues>({
  path: required(settingPath),
  values: required(
    uniqueListOf(plainValue, canonicalText, { min: 1, max: limits.listedValuesMax }),
  ),
})

const bound: FormCheck = (value, at) =>
  typeof value === 'number' ? null : invalid(at, 'must be a number')

const range = object<NumberRange>(
  {
    path: required(settingPath),
    min: required(bound),
    max: required(bound),
    type: required(oneOf('integer', 'number', 'text')),
  },
  ({ min, max, type }, at) => {
    if (min > max) return invalid(at, 'must not have a min above its max')
    const isWhole = Number.isSafeInteger(min) && Number.isSafeInteger(max)
    return isWhole || type === 'number' ? null : invalid(at, 'must have whole numbers as bounds')
  },
)

const allowed = choose(
  { listed, range },
  (json) => (Object.hasOwn(json, 'values') ? 'listed' : 'range'),
  'must have values, or min and max',
)

const percent: FormCheck = (value, at) =>
  typeof value === 'number' && value >= 0 && value <= 100
    ? null
    : invalid(at, 'must be a number from 0 to 100')

const steps = object<FlagSteps>({
  path: required(settingPath),
  variant: required(text(limits.variantBytesMax)),
  percents: required(uniqueListOf(percent, canonicalText, { min: 1, max: limits.listedValuesMax })),
})

const allowedOrSteps = choose(
  { allowed, steps },
  (json) => (Object.hasOwn(json, 'percents') ? 'steps' : 'allowed'),
  'must have values, percents, or min and max',
)

const form = object<ArtifactForm>({
  path: required(ordinaryPath),
  prefix: required(text(limits.formPrefixBytesMax)),
})

const names = setOfStrings(id, { max: limits.namesMax })
const count = { min: 1, max: limits.standingPathsMax }

const standingWith = (item: FormCheck): FormCheck =>
  object<StandingApproval>(
    {
      people: required(names),
      groups: required(names),
      until: required(integer()),
      perDay: required(integer({ min: 1, max: limits.usesPerDayMax })),
      stages: required(oneOf('required', 'none')),
      lasts: optional(lifetime),
      choices: optional(listOf(setOf(item, by('path'), count), count)),
      forms: optional(listOf(form, count)),
    },
    ({ people, groups, stages, choices, forms }, at) => {
      if (people.length + groups.length === 0) return invalid(at, 'must name people or groups')
      if ((choices === undefined) === (forms === undefined)) {
        return invalid(at, 'must have either choices or forms')
      }
      if ((choices?.flat().length ?? 0) > count.max) {
        return invalid(at, `must have at most ${count.max} paths in all its choices`)
      }
      if (choices?.some((choice) => choice.length > 1 && choice.some((one) => 'percents' in one))) {
        return invalid(at, 'must have the steps of a flag in a choice of their own')
      }
      if (forms === undefined || (groups.length === 0 && stages === 'required')) return null
      return invalid(at, 'has forms, so it must name no group, and must require stages')
    },
  )

const standing = standingWith(allowedOrSteps)
const standingWithoutSteps = standingWith(allowed)

export const standingRow: DocumentKind<StandingApproval | 'deleted'> = {
  path: standingPrefix,
  change: 'policy',
  level: features.standingApprovals,
  check: (level) => (hasFeature(level, 'flagSteps') ? standing : standingWithoutSteps),
  mayDelete: true,
  mayFollow: (after, name, input) =>
    after === 'deleted' ? null : checkNames(after, input.after, standingPathOf(name)),
  weakens: (after, name, context) => {
    const before = context.standing.get(name)
    return after !== 'deleted' && (before === undefined || termsText(before) !== termsText(after))
  },
}

const termsText = (approval: StandingApproval): string =>
  canonicalText(asJson({ ...approval, until: 0 }))

/** A name that belongs to nobody would give the right to anybody who is added under it later. */
function checkNames(
  { people, groups, forms }: StandingApproval,
  governed: Governed,
  at: Path,
): Refusal | null {
  const group = groups.find((name) => governed.group(name) === undefined)
  if (group !== undefined) return invalid(at, formText.unknownGroup({ group }))
  const kinds = forms === undefined ? ['human', 'agent'] : ['agent']
  const person = people.find((name) => !kinds.includes(governed.person(name)?.kind ?? ''))
  if (person === undefined) return null
  return invalid(at, `names ${person}, who is no ${forms === undefined ? 'human or ' : ''}pipeline`)
}

/** Returns the valid standing approval that these ops write. It is always the only op of its change. */
export function standingWrittenBy(
  ops: readonly (Pick<Op, 'path'> & { readonly value?: Json })[],
): StandingApproval | undefined {
  const [op] = ops
  if (op?.value === undefined || ops.length > 1 || !isStandingPath(op.path)) return undefined
  return standing(op.value, op.path) === null
    ? (op.value as unknown as StandingApproval)
    : undefined
}
