/** Reports a number that no longer fits a related one nearby, such as a heap above the memory limit. */
import { shownNames, type Wording } from '../changes/wording.js'
import { anyOf, change, type ChangedSetting } from './changed-setting.js'
import { inSameUnit, readQuantity, type Quantity } from './read-quantity.js'
import type { Neighbour, Surroundings } from './surroundings.js'

/** The patterns are tried on the words of a setting's last two names. */
interface Relation {
  readonly less: RegExp
  readonly more: RegExp
  /** Receives the amounts of `less` and `more`. By default, the first must not exceed the second. */
  readonly holds?: (less: number, more: number) => boolean
  readonly effect: string
}

const below = (less: number, more: number): boolean => less < more
const unit =
  '( (ms|millis|s|secs?|seconds|minutes|hours|days|[kmg]i?b|bytes|percent|pct|count|size))?'
/** Matches the end of a name, which may have a unit. */
const ending = (alternatives: string): RegExp =>
  new RegExp(`(?:^| )(?:${alternatives.trim().replace(/\s*\|\s*/g, '|')})${unit}$`)

const members = ending(
  '(?<!(min|max|sync|insync|healthy|ready) )(replicas?|members|nodes|voters|brokers|servers|peers|instances|hosts) | cluster size | replication factor | desired( \\w+)?',
)

const relations: readonly Relation[] = [
  ...['cpu', '(memory|mem)'].map((resource) => ({
    less: ending(
      `(requests?|reservations?) ${resource} | ${resource} (requests?|guarantee|reservation) | ^guarantee`,
    ),
    more: ending(`limits? ${resource} | ${resource} limit | ^limit`),
    effect: 'a request above its limit is refused',
  })),
  {
    less: ending(
      'xmx | heap( max)? | old space | shared buffers | buffer pool | maxmemory | gomemlimit | cache (size|mb|gb)',
    ),
    more: ending(
      'limits? memory | (memory|mem) limit | (container|instance|total|host) memory | ^memory | ram',
    ),
    holds: below,
    effect: 'the process is killed once it uses what it was given',
  },
  {
    less: ending(
      '(heartbeat|keep ?alive|renew\\w*|refresh|ping|rotation|rotate)( (interval|period|every|deadline|after))?',
    ),
    more: ending(
      '(session|election|lease|idle|dead|heartbeat|liveness|node) time ?out | ttl | lease( duration)? | lifetime | expiry | expires (in|after) | hold time | validity',
    ),
    holds: below,
    effect: 'it runs out before it is renewed',
  },
  {
    less: /(health\w*|probe|scrape|check|^)( \w+)? ?timeout( (ms|s|seconds))?$/,
    more: /(health\w*|probe|scrape|check|^) ?(interval|period)( (ms|s|seconds))?$/,
    effect: 'the next run starts before this one has ended',
  },
  {
    less: ending(
      '(upstream|backend|downstream|db|database|query|statement|connect|connection|try|attempt|inner|dependency|origin) time ?out',
    ),
    more: ending(
      '(request|gateway|total|overall|client|caller|outer|proxy|route|handler|server|edge|lb) (time ?out|deadline) | deadline',
    ),
    effect: 'the caller gives up while the call is still running',
  },
  {
    less: ending(
      '(job|task|processing|handler|function|worker|execution|max) (time ?out|time|duration|runtime)',
    ),
    more: ending(
      'visibility( time ?out)? | ack (deadline|wait|time ?out) | (lock|lease) (ttl|time ?out|duration)',
    ),
    effect: 'work that is still running is handed out again',
  },
  {
    less: ending('(lb|balancer|alb|elb|proxy) idle time ?out'),
    more: ending('keep ?alive( time ?out)?'),
    holds: below,
    effect: 'the balancer uses connections that the server has closed',
  },
  {
    less: ending('drain( \\w+)? | pre stop( \\w+)? | shutdown (delay|time ?out)'),
    more: ending('grace( period)? | kill time ?out'),
    effect: 'the process is killed before it has finished',
  },
  {
    less: ending('(backup|snapshot) (interval|every)'),
    more: ending('retention( period)?'),
    effect: 'one copy is deleted before the next is made',
  },
  {
    less: ending(
      'quorum | in ?sync( replicas)? | isr | min(imum)? (available|healthy|ready|master)( \\w+)? | (required|write) (acks|votes|replicas) | bootstrap expect',
    ),
    more: members,
    effect: 'more members are needed than there are',
  },
  {
    less: ending('(?<!read )quorum | minimum master nodes'),
    more: members,
    holds: (quorum, all) => quorum * 2 > all,
    effect: 'the quorum is no majority, so two halves can both go on',
  },
  {
    less: ending('in ?sync( replicas)? | isr | min(imum)? available'),
    more: members,
    holds: (needed, all) => needed < all || all === 1,
    effect: 'no member can be spared',
  },
  {
    less: ending('unavailable'),
    more: members,
    holds: below,
    effect: 'all instances may be down at once',
  },
  {
    less: ending('replication factor'),
    more: ending('brokers? | nodes?'),
    effect: 'more copies are needed than there are nodes',
  },
  {
    less: ending('desired( \\w+)? | min(imum)? (replicas|instances|capacity|nodes|size)'),
    more: ending('max(imum)?( (replicas|instances|capacity|nodes))?'),
    effect: 'the lower bound is above the upper one',
  },
  {
    less: ending('pool( max)?'),
    more: ending('max connections'),
    effect: 'the pool opens more connections than the server takes',
  },
  {
    less: ending('scale (down|in)( \\w+){0,2} | low( water ?mark)?'),
    more: ending('scale (up|out)( \\w+){0,2} | high( water ?mark)?'),
    holds: below,
    effect: 'the two thresholds work against each other',
  },
  {
    less: ending('warn(ing)?( threshold| at)?'),
    more: ending('crit(ical)?( threshold| at)?'),
    effect: 'the warning comes after the alarm',
  },
]

export function checkRelations(
  setting: ChangedSetting,
  surroundings: Surroundings,
): Wording | undefined {
  if (setting.to === undefined || setting.to.number <= 0) return undefined
  const names = [setting.names.slice(-2).join(' '), setting.name]
  for (const { less, more, holds = (a: number, b: number) => a <= b, effect } of relations) {
    const isLess = names.some((name) => less.test(name))
    if (!isLess && !names.some((name) => more.test(name))) continue
    const [other, level] = nearest(setting, surroundings, isLess ? more : less) ?? []
    if (other === undefined) continue
    const fits = (own: Quantity | undefined, text: string | undefined): boolean | undefined => {
      const its = readQuantity(text ?? '', other.name.split(' '))
      const [a, b] = (own && its && inSameUnit(own, its)) ?? []
      if (a === undefined || b === undefined || b <= 0) return undefined
      return isLess ? holds(a, b) : holds(b, a)
    }
    // Names far apart may be unrelated, unless the relation held before.
    const held = fits(setting.from, other.before) ?? (level ?? 0) <= 1
    if (!held || fits(setting.to, other.after) !== false) continue
    return change(setting, {
      ruleId: 'quantity.relation',
      severity: 'medium',
      what: `does not fit ${shownNames([other.keys.join('.')])}, which is ${other.after}: ${effect}`,
      advice: 'Change both together.',
    })
  }
  return checkPools(setting, surroundings) ?? checkBounds(setting, surroundings)
}

const lowerBound = anyOf(
  'min | minimum | floor | lower | default | initial | core | ^from$ | ^(start|first)(?= port|$)',
)
const upperBound = anyOf('max | maximum | ceiling | cap | upper | ^to$ | ^(end|last)(?= port|$)')
/** These words do not say what is bounded: `minIdle` and `maxPoolSize` bound the same pool. */
const filler = /\b(bound|limit|size|count|pool|idle|active|total|open|value)\b/g

const boundedBy = (name: string, bound: RegExp): string | undefined =>
  bound.test(name) ? name.replace(bound, '').replace(filler, '').replaceAll(' ', '') : undefined

/** Compares the two bounds of one thing in one record, whatever it is called. */
function checkBounds(setting: ChangedSetting, surroundings: Surroundings): Wording | undefined {
  const { leaf, from, to } = setting
  const name = leaf.name.join(' ')
  const isLess = lowerBound.test(name)
  const bounded = boundedBy(name, isLess ? lowerBound : upperBound)
  if (bounded === undefined || to === undefined || leaf.isItem) return undefined
  const [beside = []] = surroundings.around(leaf)
  const other = beside.find(({ keys, name, before, after }) => {
    if (keys.length > 1 || boundedBy(name, isLess ? upperBound : lowerBound) !== bounded)
      return false
    const isBroken = (own: Quantity | undefined, text = ''): boolean => {
      const its = readQuantity(text, name.split(' '))
      const [a = 0, b = 0] = (own && its && inSameUnit(own, its)) ?? []
      return a > 0 && b > 0 && (isLess ? a > b : b > a)
    }
    return isBroken(to, after) && !isBroken(from, before)
  })
  if (other === undefined) return undefined
  return change(setting, {
    ruleId: 'quantity.relation',
    severity: 'medium',
    what: `is ${isLess ? 'above' : 'below'} ${shownNames(other.keys)}, which is ${other.after}`,
    advice: 'Change both together.',
  })
}

/** Returns the value with such a name in the nearest record that has one. Several would be a guess. */
function nearest(
  { leaf }: ChangedSetting,
  surroundings: Surroundings,
  name: RegExp,
): readonly [Neighbour, level: number] | undefined {
  let level = 0
  for (const neighbours of surroundings.around(leaf)) {
    const isSelf = ({ keys, after }: Neighbour) =>
      keys.at(-1) === leaf.key && after === String(leaf.after)
    const [found, another] = neighbours.filter((each) => name.test(each.name) && !isSelf(each))
    if (found !== undefined) return another === undefined ? [found, level] : undefined
    level++
  }
  return undefined
}

const poolFactors = [members, ending('pool( max)?'), ending('max connections')]

/** Each instance has a pool of its own, and the server must take them all. */
function checkPools(setting: ChangedSetting, surroundings: Surroundings): Wording | undefined {
  const own = poolFactors.find((name) => name.test(setting.name))
  if (own === undefined) return undefined
  const values = poolFactors.map((name) =>
    name === own ? setting : nearest(setting, surroundings, name)?.[0],
  )
  const amountsOf = (side: 'before' | 'after') => values.map((value) => Number(value?.[side]))
  const [[count = NaN, size = NaN, most = NaN], [a = NaN, b = NaN, c = NaN]] = [
    amountsOf('after'),
    amountsOf('before'),
  ]
  if (!(a * b <= c && count * size > most)) return undefined
  return change(setting, {
    ruleId: 'quantity.relation',
    severity: 'medium',
    what: `lets ${count} instances open ${size} connections each, and the server takes ${most}`,
    advice: 'Make the pools smaller, or raise the limit first.',
  })
}
