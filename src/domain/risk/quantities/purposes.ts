/** What a number is for, by its name, and so which direction hurts and from which factor on. */
import { memoized } from '../memoized.js'
import { anyOf, phraseOf, type ChangedSetting } from './changed-setting.js'

/** Tuning stays below the factor. */
type Harm = readonly [factor: number, effect: string]

export interface Purpose {
  readonly name: RegExp
  /** The purpose applies only if some enclosing name matches too. */
  readonly within?: RegExp
  /** Replaces `quantity.cut`, `quantity.grown` and so on. */
  readonly ruleId?: string
  readonly cut?: Harm
  readonly grown?: Harm
  /** The effects of these values, if they do harm. */
  readonly zero?: string
  readonly unbounded?: string
  /** The effect of going from three or more to one. */
  readonly one?: string
}

export const healthCheck =
  anyOf(`health\\w* | unhealthy | \\w*probes? | liveness | readiness | \\w*breaker | circuit
  | inter | fall | max fails | outlier | watchdog | heartbeats? | failover | detector | eject\\w* | hc | keepalived | election`)

const falseFailure = 'a short delay can take healthy instances out'
const lateFailure = 'a failed instance goes unnoticed for long'
const together = 'clients retry at once, and add load during an outage'
const noneOrAll = 'programs take that as "none allowed" or as "no limit"'
const tuning = 'that is more than tuning'
const overload = 'what it calls may be overloaded'

/** The first match counts. */
const purposes: readonly Purpose[] = [
  {
    // Numbers that name or place something have no magnitude.
    name: /(^| )(ports?|ids?|key|salt|uid|gid|user|group|version|tag|revision|build|serial|seed|codes?|status|year|order|index|timestamp|asn?|vlan|zip|phone|account|colou?r|width|height|x|y|lat|latitude|lon|lng|longitude|(?<!per )(hour|minute|day)|date|at|sha|commit|hash|name|label|ticket|mode|umask|db|database|position|rank|generation|epoch)$/,
  },
  { name: anyOf('shown | display\\w* | animation | font | banner | opacity | padding | margin') },
  {
    name: anyOf(
      `back ?off | jitter | (retry|retries|reconnect|restart)( \\w+)? (delay|wait|interval|sleep|pause|after|period)`,
    ),
    ruleId: 'quantity.retry-storm',
    cut: [5, together],
    grown: [50, 'recovery takes far longer'],
    zero: together,
  },
  {
    name: anyOf('delay | wait | interval | sleep | pause'),
    within: /(retry|retries|reconnect)( policy)?( \w+){1,3}$/,
    ruleId: 'quantity.retry-storm',
    cut: [5, together],
    zero: together,
  },
  {
    name: anyOf('time ?out | interval | inter | period | delay | grace | window'),
    within: healthCheck,
    ruleId: 'quantity.health-check',
    cut: [4, falseFailure],
    grown: [10, lateFailure],
    zero: falseFailure,
    unbounded: lateFailure,
  },
  {
    name: anyOf(`(?<!success |healthy )threshold | unhealthy \\w+ | failures? | fails? | fall | errors? | consecutive | retries
      | attempts | miss(ed|es)? | trip`),
    within: healthCheck,
    ruleId: 'quantity.health-check',
    cut: [4, 'a few errors can take healthy instances out'],
    grown: [8, lateFailure],
    one: 'a single error takes an instance out',
    zero: 'the check fires at once, or never',
    unbounded: 'the check never fires',
  },
  {
    name: anyOf(
      'retention | retain | keep(?! alive) | history | (purge|delete|expire|prune|archive) after | older than | backups | snapshots',
    ),
    cut: [4, 'older data is deleted, and a rollback does not bring it back'],
    grown: [30, 'the storage may fill up'],
    zero: 'nothing is kept, and a rollback does not bring it back',
  },
  {
    name: anyOf(
      'time ?outs? | deadline | max (wait|duration|runtime) | time limit | (execution|wait) time',
    ),
    cut: [5, 'calls that take their usual time may fail'],
    grown: [10, 'slow calls hold their resources, and pile up'],
    zero: 'calls fail at once, or wait forever',
    unbounded: 'a call that hangs holds its resources forever',
  },
  {
    name: anyOf(
      'ttl | lifetime | max age | maxage | expir\\w+ | validity | valid for | time to live | duration',
    ),
    within: anyOf(
      'tokens? | sessions? | cookies? | jwt | credentials? | otp | password | signed | presigned',
    ),
    cut: [6, 'users and clients must sign in far more often'],
    grown: [10, 'a stolen credential stays valid far longer'],
    zero: 'credentials expire at once, or never',
    unbounded: 'a stolen credential stays valid forever',
  },
  {
    name: anyOf(
      'ttl | lifetime | max age | s? ?maxage | expir\\w+ | time to live | lease | cache (for|time|duration|seconds|valid)',
    ),
    cut: [5, 'entries expire sooner, and their source gets more load'],
    grown: [50, 'a wrong entry stays in use long after a rollback'],
    zero: 'entries expire at once, or never',
    unbounded: 'a wrong entry stays in use after a rollback',
  },
  {
    name: anyOf(`grace\\w* | drain\\w* | cool ?down | soak | bake | warm ?up | stabili[sz]ation | deregistration | min ready
      | (initial|start ?up|shutdown) (delay|wait) | (pause|wait|delay|sleep) between | slow start | debounce | renew before`),
    cut: [5, 'the next step begins before this one has settled'],
    grown: [20, 'each step takes far longer'],
    zero: 'the next step begins before this one has settled',
  },
  {
    name: anyOf(
      'intervals? | period | every | frequency | poll\\w* | refresh | resync | heartbeat | tick',
    ),
    cut: [5, 'the work runs that much more often'],
    grown: [20, 'the work runs that much less often'],
    zero: 'the work runs without a pause, or never',
    unbounded: 'the work never runs',
  },
  {
    name: anyOf(
      'retry | retries | attempts | tries | redeliver\\w+ | max (receive|deliver)\\w* | hedg\\w+',
    ),
    ruleId: 'quantity.retry-storm',
    grown: [3.3, 'retries multiply the load during an outage'],
    unbounded: 'retries multiply the load during an outage',
  },
  {
    name: anyOf(
      'replication( factor)? | in ?sync | isr | quorum | copies | standbys? | acks | zones? count | rf',
    ),
    cut: [1.6, 'fewer failures lose data'],
    grown: [5, 'writes need more members than may be up'],
    zero: 'one failure can lose data',
  },
  {
    name: anyOf('min(imum)? (available|healthy|ready)'),
    cut: [2.5, 'too few instances may be left during an update'],
    zero: 'all instances may be taken out at once',
  },
  {
    // Zero is the cautious or the usual value of these.
    name: anyOf(
      'unavailable | surge | idle | spare | overflow | offset | skew | swap\\w* | linger | nice | verbosity',
    ),
    grown: [20, tuning],
  },
  {
    // Teams often replace a guessed reservation by a measured one.
    name: /(^| )(requests? (cpu|memory)|(cpu|mem|memory) (requests?|guarantee|reservation))$/,
    cut: [50, 'instances are packed onto machines that cannot carry them'],
    grown: [100, 'no machine may have room for it'],
  },
  {
    name: anyOf(
      'connections? | conns? | pool | concurren\\w+ | parallel\\w* | threads? | fan ?out | in ?flight | prefetch | batch | chunk | page size | processes | children | clients',
    ),
    cut: [5, 'work queues up, or is refused'],
    grown: [8, overload],
    zero: noneOrAll,
    unbounded: overload,
  },
  {
    name: anyOf(
      '\\w*memory | mem | ram | heap | xmx | v?cpus? | cores? | disk | storage | volume | iops | throughput | bandwidth | buffers? | cache | nofile | open files | descriptors',
    ),
    cut: [5, 'the program may run out of it'],
    grown: [100, 'no machine may have that much'],
    zero: noneOrAll,
    unbounded: 'one program can use up the machine',
  },
  {
    name: anyOf(
      'replicas? | instances? | nodes? | servers? | hosts? | pods? | workers? | tasks? | machines? | consumers? | brokers? | capacity | desired | fleet | cluster size | (min|max) size | dynos? | scale',
    ),
    cut: [5, 'what is left may not carry the load'],
    grown: [25, 'the cost and the load on shared services grow with it'],
    one: 'no second instance takes over',
    zero: 'nothing is left to do the work',
  },
  {
    name: anyOf(
      '\\w*limits? | quotas? | max\\w* | cap | ceiling | budget | burst | rate | [rqt]p[sm] | per (sec|second|min|minute|hour|day) | backlog | queue | throttle | allowance',
    ),
    cut: [5, 'ordinary use may be refused'],
    grown: [20, 'the limit hardly protects anything'],
    zero: noneOrAll,
    unbounded: 'nothing limits the use',
  },
  {
    // The rules about weights and rollouts compare these with their total.
    name: anyOf('weights? | share | split | rollout | canary | traffic | percent\\w* | pct'),
    grown: [100, tuning],
  },
]

const unknown: Purpose = {
  name: /^/,
  cut: [10, tuning],
  grown: [20, tuning],
}

/** A name without a known purpose takes that of the enclosing name: `timeouts.checkout`. */
export function purposeOf({ name, names, context }: ChangedSetting): Purpose {
  const of = (text: string) =>
    purposes.find((each) => each.name.test(text) && (each.within?.test(context) ?? true))
  const own = of(name)
  if (own !== undefined) return own
  const enclosing = of(names.slice(name === names.at(-1) ? -2 : -3).join(' '))
  return enclosing !== undefined && hasMagnitude(enclosing) ? enclosing : unknown
}

export const hasMagnitude = ({ cut, grown }: Purpose): boolean => (cut ?? grown) !== undefined

/** Returns true for the key of an amount that each program sets to its own needs. */
export const isTuned = memoized((key) => {
  const purpose = purposes.find(({ name }) => name.test(phraseOf(key)))
  return purpose === undefined
    ? /^(min|size|count|request|guarantee)/i.test(key)
    : hasMagnitude(purpose)
})
