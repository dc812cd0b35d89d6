/** Reports a number that moved far in the direction that hurts, became zero or unbounded, or has a wrong unit. */
import type { RiskWording } from '../changes/wording.js'
import type { Severity } from '../subject.js'
import { anyOf, change, rounded, type ChangedSetting } from './changed-setting.js'
import { hasMagnitude, purposeOf, type Purpose } from './purposes.js'
import { inSameUnit, type Dimension, type Quantity } from './read-quantity.js'

export function checkAmount(setting: ChangedSetting): RiskWording | undefined {
  const { from, to } = setting
  if (from === undefined || /^(enable|disable|use|is) /.test(setting.name)) return undefined
  const purpose = purposeOf(setting)
  if (!hasMagnitude(purpose)) return undefined
  const found =
    checkUnbounded(setting, from, purpose) ??
    (to && (checkUnit(setting, from, to) ?? checkMove(setting, from, to, purpose)))
  return found && change(setting, found)
}

const stepwise =
  'Check the number and its unit. If it is meant, get there in steps and watch the effect.'

function said(ruleId: string, what: string, severity: Severity = 'medium'): RiskWording {
  return { ruleId, severity, what, advice: stepwise }
}

const noLimit =
  /^(-1|unlimited|unbounded|\.?inf|infinit[ey]|none|never|forever|off|2147483647|4294967295)$/i

function checkUnbounded(
  { after }: ChangedSetting,
  from: Quantity,
  purpose: Purpose,
): RiskWording | undefined {
  if (from.number <= 0 || purpose.unbounded === undefined || !noLimit.test(after)) return undefined
  return {
    ...said(purpose.ruleId ?? 'quantity.unbounded', `removes the bound: ${purpose.unbounded}`),
    advice: 'Set a generous bound instead of none.',
  }
}

function checkUnit(
  { name }: ChangedSetting,
  from: Quantity,
  to: Quantity,
): RiskWording | undefined {
  if (from.number <= 0 || to.number <= 0) return undefined
  const wrong = (what: string): RiskWording => ({
    ...said('quantity.unit', what),
    advice: 'Check which unit the program assumes, and write the unit if it takes one.',
  })
  if (/^[KMGT]i$/.test(from.unit) && to.unit === 'm') {
    return wrong('changes the unit: Kubernetes reads m as a thousandth of a byte')
  }
  const [a, b] = inSameUnit(from, to) ?? []
  if (a !== undefined && b !== undefined) {
    if (from.unit !== to.unit || !fractional.test(name)) return undefined
    const isPercent = a < 1 && b > 1 && b / a >= 20 && to.amounts.share === undefined
    if (isPercent) return wrong('looks like a percentage where a fraction was')
    return a > 1 && b < 1 && a / b >= 50 && /percent|pct|utili|threshold/.test(name)
      ? wrong('looks like a fraction where a percentage was')
      : undefined
  }
  if (from.unit === '') return undefined
  if (to.unit !== '') return wrong('changes to a unit of another kind')
  // The same amount in the usual base unit is a new spelling.
  const { time = 0, size = 0, rate = 0, share = 0 } = from.amounts
  const spellings = [time, time / 1000, size, rate, share, share / 100]
  const isRespelled = spellings.some((each) => to.number > each / 3 && to.number < each * 3)
  return isRespelled && to.number !== from.number ? undefined : wrong('drops the unit')
}

const fractional = anyOf(
  'rate | ratio | fraction | probability | share | threshold | sampl\\w+ | percent\\w* | pct | utili[sz]ation',
)

function checkMove(
  setting: ChangedSetting,
  from: Quantity,
  to: Quantity,
  purpose: Purpose,
): RiskWording | undefined {
  const { ruleId, zero, one } = purpose
  if (from.number <= 0) return undefined
  if (to.number < 0) {
    return said(
      'quantity.negative',
      'becomes negative',
      to.number === -1 && zero === undefined ? 'low' : 'medium',
    )
  }
  if (to.number === 0) {
    if (zero === undefined) return undefined
    // What runs on a single instance is rarely essential, and is often paused this way.
    const isPaused = one !== undefined && ruleId === undefined && from.number === 1
    return said(ruleId ?? 'quantity.zero', `becomes zero: ${zero}`, isPaused ? 'low' : 'medium')
  }
  const [a, b, dimension] = inSameUnit(from, to) ?? []
  if (a === undefined || b === undefined || dimension === undefined) return undefined
  if (one !== undefined && dimension === 'count' && b === 1 && a >= 3) {
    return said(ruleId ?? 'quantity.cut', `leaves one: ${one}`)
  }
  const isCut = b < a
  const factor = rounded(isCut ? a / b : b / a)
  const moved = `is ${factor} times ${isCut ? 'less' : 'more'}`
  const [least, effect] = (isCut ? purpose.cut : purpose.grown) ?? [Infinity, '']
  const isUnitFactor =
    [1000, 1024, 3600, 1e6, 1024 * 1024].includes(factor) || (factor === 60 && dimension === 'time')
  const isUnitChanged = from.number === to.number && factor >= Math.min(least, 60)
  if (isUnitChanged || (isUnitFactor && factor >= least)) {
    return said('quantity.unit', `${moved}, which suggests a wrong unit`)
  }
  if (factor < Math.min(least, Math.max(3, least / 2))) return undefined
  const severity = factor >= least && !isRoutine(setting, a, b, dimension) ? 'medium' : 'low'
  return said(
    ruleId ?? (isCut ? 'quantity.cut' : 'quantity.grown'),
    `${moved}: ${effect}`,
    severity,
  )
}

/** These moves are routine, although their factor is large. */
function isRoutine(
  { name, context }: ChangedSetting,
  from: number,
  to: number,
  dimension: Dimension,
): boolean {
  if (name.endsWith('ttl') && !/token|session/.test(context)) {
    const seconds = dimension === 'time' ? to / 1000 : to
    // The TTL of a DNS record is lowered before the record is moved.
    return to > from ? seconds <= 600 : seconds >= 60 && dns.test(context)
  }
  if (to < from) return false
  // Larger uploads are allowed when somebody needs them.
  if (dimension === 'size') return /body|upload|attachment|file/.test(name) && to <= 1024 ** 3
  return dimension === 'count' && to <= 5 && (Number.isInteger(from) || /cpu/.test(name))
}

const dns = anyOf('dns | zones? | records?')
