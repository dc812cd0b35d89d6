/** The shape of a rule's field `promote`, and the paths that it excepts. A followed cluster's prefixes except paths alike. */
import type { Refusal } from '../../../base/errors.js'
import { duration } from '../forms/duration.js'
import {
  glob,
  globCovers,
  globMatches,
  isPath,
  isSystemPath,
  parsedGlobs,
  type ParsedGlob,
} from '../forms/path.js'
import {
  invalid,
  itself,
  object,
  optional,
  required,
  uniqueListOf,
  within,
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import { describeWrite } from '../rules/effect.js'
import type { Path } from '../types.js'
import type { RulePromotion } from './types.js'

const prefix: FormCheck = (value, at) =>
  typeof value === 'string' && value.endsWith('/') && isPath(value.slice(0, -1))
    ? null
    : invalid(at, 'must be a prefix that ends with a slash, such as /prod/')

const fields = { from: required(prefix), to: required(prefix), stood: required(duration) }

function checkPrefixes(promote: RulePromotion, at: string): Refusal | null {
  const { from, to } = promote
  if (isSystemPath(from) || isSystemPath(to)) return invalid(at, 'never applies under /sys/')
  if (from.startsWith(to) || to.startsWith(from)) {
    return invalid(at, 'must name two prefixes of which neither holds the other')
  }
  return checkExcepted(promote, at)
}

export const exceptedGlobs = uniqueListOf(glob, itself, { min: 1, max: limits.globsPerRuleMax })

export function checkExcepted(
  { to, except = [] }: Pick<RulePromotion, 'to' | 'except'>,
  at: string,
): Refusal | null {
  if (except.every((one) => one.startsWith(to))) return null
  return invalid(within(at, 'except'), `must name paths under ${to}`)
}

export const promotionOfAll = object<Omit<RulePromotion, 'except'>>(fields, checkPrefixes)

export const promotion = object<RulePromotion>(
  { ...fields, except: optional(exceptedGlobs) },
  checkPrefixes,
)

/** A layout or a section `DEFAULT` acts on its whole folder, so it is excepted only with that. */
export function isExcepted(promote: Pick<RulePromotion, 'except'>, path: Path): boolean {
  if (!parsedGlobs(promote.except ?? []).some((glob) => globMatches(glob, path))) return false
  const { setting } = describeWrite(path)
  return setting?.isForFolder !== true || exceptsAll(promote, setting.below)
}

export function exceptsFolder(promote: RulePromotion, prefix: string): boolean {
  const { setting } = describeWrite(prefix.slice(0, -1))
  return setting !== undefined && exceptsAll(promote, setting.below)
}

function exceptsAll({ except = [] }: Pick<RulePromotion, 'except'>, paths: ParsedGlob): boolean {
  return parsedGlobs(except).some((glob) => globCovers(glob, paths))
}
