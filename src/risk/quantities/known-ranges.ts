/** Reports numbers that their quantity cannot have, and numbers whose meaning is known well enough to need no factor. */
import { memberOf } from '../changes/differences.js'
import type { Wording } from '../changes/wording.js'
import { anyOf, change, type ChangedSetting } from './changed-setting.js'
import { inSameUnit, type Quantity } from './read-quantity.js'

const ranges: readonly (readonly [name: RegExp, least: number, most: number, what: string])[] = [
  [/(^| )(probability|fraction)$/, 0, 1, 'a probability'],
  [/(^| )mtu$/, 576, 9216, 'the MTU of a network'],
  [
    /(^| )(packet|datagram|udp payload) (len|length|size|bytes)$|(^| )mss$/,
    0,
    65_535,
    'the size of an IP packet',
  ],
  [
    /(^| )((http|response|redirect|expected) (status|code)|status code)$/,
    100,
    599,
    'an HTTP status',
  ],
  [/(^| )port$/, 0, 65_535, 'a port'],
  [/(^| )vlan( id| tag)?$/, 0, 4094, 'a VLAN id'],
  [/(^| )(hop limit|ip ttl|hops)$/, 1, 255, 'a hop limit'],
  [/(^| )(prefix|mask) (len|length)$/, 0, 128, 'a prefix length'],
  [/^hour$|(^| )((start|end|run|at|utc) hour|hour (utc|of day))$/, 0, 24, 'an hour of the day'],
  [/^minute$|(^| )((start|end|run|at) minute|minute of hour)$/, 0, 59, 'a minute of the hour'],
  [/^month$|(^| )((start|end) month|month of year)$/, 1, 12, 'a month'],
  [/(^| )(percentile|(slo|sla|availability|uptime)( target| objective)?)$/, 0, 100, 'a percentage'],
  [/(^| )day of month$/, 1, 31, 'a day of the month'],
  [/(^| )(day of week|weekday)$/, 0, 7, 'a day of the week'],
  [/(^| )(compression|gzip|comp|brotli|zstd) level$/, -7, 22, 'a compression level'],
]

/** These percentages are relative to something that may be exceeded. */
const mayExceed = anyOf(
  'surge | growth | increase | zoom | scale | overcommit | gc | maximum | markup | burst | cpu quota | factor',
)

export function checkRange(setting: ChangedSetting): Wording | undefined {
  const { from, to } = setting
  if (to === undefined) return checkForm(setting)
  const name = rangeNameOf(setting)
  const isShare = to.amounts.share !== undefined || /(^| )utili[sz]ation$/.test(name)
  const [, least, most, what] =
    isShare && !mayExceed.test(name)
      ? [name, 0, 100, 'a percentage']
      : (ranges.find(([pattern]) => pattern.test(name)) ?? [])
  if (least === undefined || most === undefined) return undefined
  const isOutside = ({ number }: Quantity): boolean => number < least || number > most
  // An old value outside the range shows that the name means something else, and 0 and -1 often mean "automatic".
  if (!isOutside(to) || (from !== undefined && from.number > 0 && isOutside(from))) return undefined
  if (
    to.number === 0 ||
    (from === undefined && (to.number === -1 || /^(hour|minute|month)$/.test(name)))
  )
    return undefined
  return change(setting, {
    ruleId: 'quantity.impossible',
    severity: 'medium',
    what: `cannot be ${what}`,
    advice: `Write a number from ${least} to ${most}.`,
  })
}

/** The names around a number, or its old value, can say what its own name leaves open. */
function rangeNameOf({ name, names, from }: ChangedSetting): string {
  const around = names.slice(-4, -1).join(' ')
  if (/^(id|tag|vid)$/.test(name) && /\bvlans?\b/.test(around)) return 'vlan'
  if (/^(objective|target)$/.test(name) && /\b(slos?|availability)\b/.test(around)) return 'slo'
  const wasFraction = from?.unit === '' && from.number > 0 && from.number < 1
  const isFraction = /\b(sampl\w+|confidence|quantile|chance|likelihood|dropout)\b/.test(name)
  return wasFraction && isFraction && from.amounts.share === undefined ? 'probability' : name
}

/** Each form has a test of whether its two numbers are possible. */
const forms: readonly (readonly [RegExp, (a: number, b: number) => boolean, what: string])[] = [
  [
    /^(\d\d?):(\d\d)(?: ?(?:Z|UTC))?$/,
    (hour, minute) => hour <= 24 && minute < 60,
    'a time of day',
  ],
  [/^(\d{1,10})(?:-|\.\.)(\d{1,10})$/, (first, last) => first <= last, 'a range'],
]

function checkForm(setting: ChangedSetting): Wording | undefined {
  if (!/\b(time|at|start|end|from|until|window|range|ports?)\b/.test(setting.name)) return undefined
  const [, , what] =
    forms.find(([form, isPossible]) => {
      const [was, is] = [setting.before ?? '', setting.after].map((text) => {
        const [, a, b] = form.exec(text) ?? []
        return a === undefined ? undefined : isPossible(Number(a), Number(b))
      })
      return was === true && is === false
    }) ?? []
  if (what === undefined || (what === 'a range' && !/range|port/.test(setting.name)))
    return undefined
  const advice = 'Check the numbers and their order.'
  return change(setting, {
    ruleId: 'quantity.impossible',
    severity: 'medium',
    what: `cannot be ${what}`,
    advice,
  })
}

interface Step {
  readonly ruleId: string
  readonly name: RegExp
  readonly within?: RegExp
  /** Shares are in percent. */
  readonly isShare?: true
  readonly hurts: (from: number, to: number) => boolean
  readonly what: string
  readonly advice: string
}

const share = 'percent\\w* | pct | share | fraction | ratio | rate | weight | probability'
const staged = 'Go in stages, and watch each one.'

const steps: readonly Step[] = [
  {
    ruleId: 'quantity.rollout',
    name: anyOf('unavailable | disrupt\\w+ | ejection | serial'),
    isShare: true,
    hurts: (from, to) => from <= 50 && to >= 75,
    what: 'lets most instances go down at once',
    advice: staged,
  },
  {
    ruleId: 'quantity.rollout',
    name: anyOf(`${share} | rollout | canary | traffic | batch | step | exposure | allocation`),
    within: anyOf(
      'roll ?outs? | rolling | canary | ramp\\w* | waves? | stages? | release | deploy\\w* | experiments? | flags? | features? | exposure',
    ),
    isShare: true,
    hurts: (from, to) => from <= 20 && to >= 80,
    what: 'goes from a few to nearly all in one step',
    advice: staged,
  },
  {
    ruleId: 'quantity.layout',
    name: /(^| )((shards?|partitions?|buckets?|slots?|vnodes) count|(num|number of|total|hash) (shards|partitions|buckets|slots)|shards|modulus|modulo)$/,
    hurts: (from, to) => from > 0 && to !== from,
    what: 'changes where keys are looked up, so stored data may not be found',
    advice: 'Move the data first, unless the system does that itself.',
  },
  {
    ruleId: 'quantity.layout',
    name: /(^| )(partitions|allocated storage|(pvc|requests|volume|disk|persistence) (storage|size)( gi?b)?)$/,
    hurts: (from, to) => to < from * 0.9,
    what: 'usually cannot shrink in place, so it is refused or created again without its data',
    advice: 'Create a smaller one, and move the data.',
  },
]

export function checkStep(setting: ChangedSetting): Wording | undefined {
  const { name, context, from, to } = setting
  if (from === undefined || to === undefined) return undefined
  const step = steps.find(({ name: pattern, within, isShare, hurts }) => {
    if (!pattern.test(name) || within?.test(context) === false) return false
    const amounts = isShare ? inPercent(setting, from, to) : inSameUnit(from, to)
    return amounts !== undefined && hurts(amounts[0], amounts[1])
  })
  // A later stage of a rollout is meant to reach all.
  if (step === undefined || (step.what.startsWith('goes') && isLaterStage(setting)))
    return undefined
  const { ruleId, what, advice } = step
  return change(setting, { ruleId, severity: 'medium', what, advice })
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
  const [a, b] = [from.number, to.number]
  if (to.amounts.share !== undefined) return [a, b]
  if (to.unit !== '' || b > 100) return undefined
  const isFraction =
    a < 1 && b <= 1 && (a > 0 || b < 1 || /(fraction|ratio|rate|probability)$/.test(name))
  if (isFraction) return [a * 100, b * 100]
  return /(unavailable|serial|size|count|replicas|seconds|minutes)$/.test(name) ? undefined : [a, b]
}
