/** Pairs of amounts whose order matters, known by their names. They need no evidence, and say what goes wrong. */
import { anyOf } from '../quantities/changed-setting.js'

/** The patterns are tried on the words of a setting's last names. */
export interface KnownOrder {
  readonly less: RegExp
  readonly more: RegExp
  /** Receives the amounts of `less` and `more`. By default, the first must not exceed the second. */
  readonly holds?: (less: number, more: number) => boolean
  readonly effect: string
}

const below = (less: number, more: number): boolean => less < more
const unit =
  '( (ms|millis|s|secs?|seconds|minutes|hours|days|[kmg]i?b|bytes|percent|pct|count|size))?'
/** Matches the end of a name, which may have a unit: `ending('ttl | lease')` matches `session ttl seconds`. */
const ending = (alternatives: string): RegExp =>
  new RegExp(`(?:^| )(?:${alternatives.trim().replace(/\s*\|\s*/g, '|')})${unit}$`)

/** Matches the size of a group, such as `replicas` or `cluster size`, and not `min replicas`. */
const members = ending(
  '(?<!(min|max|sync|insync|healthy|ready) )(replicas?|members|nodes|voters|brokers|servers|peers|instances) | cluster size | replication factor | desired( \\w+)?',
)

export const knownOrders: readonly KnownOrder[] = [
  ...['cpu', '(memory|mem)'].map((resource) => ({
    less: ending(
      `(requests?|reservations?) ${resource} | ${resource} (requests?|guarantee|reservation) `,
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
    // For example `probe timeout` and `probe interval`, or a plain `timeout` and `period seconds`.
    less: /(health\w*|probe|scrape|check|^)( \w+)? ?timeout( (ms|s|seconds))?$/,
    more: /(health\w*|probe|scrape|check|^) ?(interval|period)( (ms|s|seconds))?$/,
    effect: 'the next run starts before this one has ended',
  },
  {
    less: ending('drain( \\w+)? | pre stop( \\w+){0,2} | shutdown (delay|time ?out)'),
    more: ending('grace( period)? | kill time ?out'),
    effect: 'the process is killed before it has finished',
  },
  {
    less: ending('(scrape|sample|sampling) interval'),
    more: ending('expr | query | window'),
    holds: (interval, window) => interval * 2 <= window,
    effect: 'the window holds fewer than two samples',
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
    more: new RegExp(`${members.source}|min replicas$`),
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
    less: ending('idle timeout( timeout)?'),
    more: ending('keep ?alive timeout'),
    holds: below,
    effect: 'the balancer uses connections that the server has closed',
  },
  {
    less: ending('pool( max)?'),
    more: ending('max connections'),
    effect: 'the pool opens more connections than the server takes',
  },
]

const lowerBound = anyOf(
  'min | minimum | floor | lower | soft | default | initial | core | ^from$ | ^(start|first)(?= port|$)',
)
const upperBound = anyOf(
  'max | maximum | ceiling | cap | upper | hard | ^to$ | ^(end|last)(?= port|$)',
)
/** These words do not say what is bounded: `minIdle` and `maxPoolSize` bound the same pool. */
const filler = /\b(bound|limit|size|count|pool|idle|active|total|open|value)\b/g

const boundedBy = (name: string, bound: RegExp): string | undefined =>
  bound.test(name) ? name.replace(bound, '').replace(filler, '').replaceAll(' ', '') : undefined

/** Returns what a name is the lower or upper bound of. */
export const boundedThing = (name: string): string | undefined =>
  boundedBy(name, lowerBound) ?? boundedBy(name, upperBound)

export const isUpperBound = (name: string): boolean =>
  upperBound.test(name) || /\b(max|limit|quota|capacity)/.test(name)

/** Returns true for the two bounds of one thing, whatever it is called. */
export function areBounds(less: string, more: string): boolean {
  const bounded = boundedBy(less, lowerBound)
  return bounded !== undefined && bounded === boundedBy(more, upperBound)
}

/** A number of things that each take their share of a total. */
export const instances = new RegExp(
  `${members.source}|(max replicas|parallelism|workers|processes|children|concurrency|files)$`,
)
