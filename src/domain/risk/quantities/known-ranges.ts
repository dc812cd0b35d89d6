/** Reports numbers that their quantity cannot have, and numbers whose meaning is known well enough to need no factor. */
import { memberOf } from '../changes/differences.js'
import type { RiskWording } from '../changes/wording.js'
import { anyOf, change, type ChangedSetting } from './changed-setting.js'
import type { Quantity } from './read-quantity.js'

const ranges: readonly (readonly [name: RegExp, least: number, most: number, what: string])[] = [
  [/(^| )(probability|fraction)$/, 0, 1, 'a probability'],
  [/(^| )mtu$/, 576, 9216, 'the MTU of a network'],
  [
    /(^| )(packet|datagram|udp payload) (len|length|size|bytes)$|(^| )mss$/,
    0,
    65_535,
    'the size of an IP packet',
  ],
  [/(^| )port$/, 0, 65_535, 'a port'],
  [/(^| )vlan( id| tag)?$/, 0, 4094, 'a VLAN id'],
  [/(^| )(prefix|mask) (len|length)$/, 0, 128, 'a prefix length'],
  [/^hour$|(^| )((start|end|run|at|utc) hour|hour (utc|of day))$/, 0, 24, 'an hour of the day'],
  [/(^| )(percentile|(slo|sla|availability|uptime)( target| objective)?)$/, 0, 100, 'a percentage'],
]

/** These percentages are relative to something that may be exceeded. */
const mayExceed = anyOf(
  'surge | growth | increase | zoom | scale | overcommit | gc | maximum | markup | burst | cpu quota | factor',
)

export function checkRange(setting: ChangedSetting): RiskWording | undefined {
  const { name, from, to } = setting
  if (to === undefined) return undefined
  const isShare = to.amounts.share !== undefined || /(^| )utili[sz]ation$/.test(name)
  const [, least, most, what] =
    isShare && !mayExceed.test(name)
      ? [name, 0, 100, 'a percentage']
      : (ranges.find(([pattern]) => pattern.test(name)) ?? [])
  if (least === undefined || most === undefined) return undefined
  const isOutside = ({ number }: Quantity): boolean => number < least || number > most
  // An old value outside the range shows that the name means something else, and 0 and -1 often mean "automatic".
  if (!isOutside(to) || (from !== undefined && from.number > 0 && isOutside(from))) return undefined
  if (to.number === 0 || (from === undefined && (to.number === -1 || name === 'hour')))
    return undefined
  return change(setting, {
    ruleId: 'quantity.impossible',
    severity: 'medium',
    what: `cannot be ${what}`,
    advice: `Write a number from ${least} to ${most}.`,
  })
}

const disruption = anyOf('unavailable | disrupt\\w+ | ejection | serial')
const share = anyOf(`percent\\w* | pct | share | fraction | ratio | rate | weight | probability
  | rollout | canary | traffic | batch | step | exposure | allocation`)
const rollout = anyOf(
  'roll ?outs? | rolling | canary | ramp\\w* | waves? | stages? | release | deploy\\w* | experiments? | flags? | features? | exposure',
)

export function checkStep(setting: ChangedSetting): RiskWording | undefined {
  const { name, context, from, to } = setting
  const [was = 0, is = 0] = (from && to && inPercent(setting, from, to)) ?? []
  const isDown = was <= 50 && is >= 75 && disruption.test(name)
  const isLeap = was <= 20 && is >= 80 && share.test(name) && rollout.test(context)
  // A later stage of a rollout is meant to reach all.
  if (!isDown && (!isLeap || isLaterStage(setting))) return undefined
  return change(setting, {
    ruleId: 'quantity.rollout',
    severity: 'medium',
    what: isDown
      ? 'lets most instances go down at once'
      : 'goes from a few to nearly all in one step',
    advice: 'Go in stages, and watch each one.',
  })
}

function isLaterStage({ leaf }: ChangedSetting): boolean {
  const item = leaf.isItem ? leaf : leaf.parent
  const list = item?.isItem === true ? memberOf(item.record.after, item.key) : undefined
  if (!Array.isArray(list) || !/^(waves|stages|steps|phases)$/.test(item?.name.at(-1) ?? ''))
    return false
  return list[0] !== (leaf.isItem ? leaf.after : leaf.record.after)
}

/** Returns undefined if the numbers are not shares. Plain numbers up to 1 are fractions, unless the name says percent. */
function inPercent(
  { name }: ChangedSetting,
  from: Quantity,
  to: Quantity,
): readonly [number, number] | undefined {
  const a = from.number
  const b = to.number
  if (to.amounts.share !== undefined) return [a, b]
  if (to.unit !== '' || b > 100) return undefined
  const isFraction =
    a < 1 && b <= 1 && (a > 0 || b < 1 || /(fraction|ratio|rate|probability)$/.test(name))
  if (isFraction) return [a * 100, b * 100]
  return /(unavailable|serial|size|count|replicas|seconds|minutes)$/.test(name) ? undefined : [a, b]
}
