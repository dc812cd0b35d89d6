/** The shape of a rule's field `promote`. */
import type { Refusal } from '../../../base/errors.js'
import { duration } from '../forms/duration.js'
import { glob, isPath, isSystemPath } from '../forms/path.js'
import {
  invalid,
  itself,
  object,
  optional,
  required,
  uniqueListOf,
  within,
  type Check,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { RulePromotion } from './types.js'

const prefix: Check = (value, at) =>
  typeof value === 'string' && value.endsWith('/') && isPath(value.slice(0, -1))
    ? null
    : invalid(at, 'must be a prefix that ends with a slash, such as /prod/')

const fields = { from: required(prefix), to: required(prefix), stood: required(duration) }

function checkPrefixes({ from, to, except = [] }: RulePromotion, at: string): Refusal | null {
  if (isSystemPath(from) || isSystemPath(to)) return invalid(at, 'never applies under /sys/')
  if (from.startsWith(to) || to.startsWith(from)) {
    return invalid(at, 'must name two prefixes of which neither holds the other')
  }
  if (except.every((one) => one.startsWith(to))) return null
  return invalid(within(at, 'except'), `must name paths under ${to}`)
}

export const promotionOfAll = object<Omit<RulePromotion, 'except'>>(fields, checkPrefixes)

export const promotion = object<RulePromotion>(
  {
    ...fields,
    except: optional(uniqueListOf(glob, itself, { min: 1, max: limits.globsPerRuleMax })),
  },
  checkPrefixes,
)
