import { firstFew } from '../../../base/wording.js'
import {
  afterChanges,
  type RiskEdit,
  type Finding,
  type Severity,
  type Subject,
} from '../subject.js'
import { modelLoad, type ServiceLoad } from './load-model.js'
import { amountPaths, readServices, servicesPrefix, type Services } from './services.js'
import { findUnreadPaths } from './unread-paths.js'

/** Reports the services that a change affects, and its effect on their load. Pass `services` to save parsing. */
export function findImpact(
  subject: Pick<Subject, 'edits' | 'configuration' | 'consumers' | 'limits'>,
  services: Services = readServices(subject.configuration),
): readonly Finding[] {
  return [
    ...blastRadiusFindings(blastRadius(subject.edits, services, subject.consumers)),
    ...findUnreadPaths(subject, services),
    ...bottlenecks(subject, services),
  ]
}

interface BlastRadius {
  /** The services that read a changed path, according to their documents or their watches. */
  readonly readers: readonly string[]
  /** Their direct and indirect callers, excluding the readers themselves. */
  readonly dependants: readonly string[]
}

export function blastRadius(
  edits: readonly Pick<RiskEdit, 'path'>[],
  services: Services,
  consumers: readonly string[] = [],
): BlastRadius {
  const readers = new Set([
    ...edits.flatMap(({ path }) => services.readersOf(path).map(({ name }) => name)),
    ...consumers,
  ])
  // Breadth-first search: iterating over a Set also visits the items that are added meanwhile.
  const reached = new Set(readers)
  for (const name of reached) for (const caller of services.callersOf(name)) reached.add(caller)
  return { readers: [...readers], dependants: [...reached].slice(readers.size) }
}

/** With this many affected services, people other than the owners should know about the change. */
const manyServices = 10
const namedMax = 5

function blastRadiusFindings({ readers, dependants }: BlastRadius): readonly Finding[] {
  if (readers.length === 0) return []
  const reach =
    dependants.length === 0 ? '' : `; also affects their callers: ${firstFew(dependants, namedMax)}`
  return [
    {
      ruleId: 'impact.blast-radius',
      severity: readers.length + dependants.length >= manyServices ? 'medium' : 'low',
      message: `read by ${firstFew(readers, namedMax)}${reach}`,
      advice:
        'Ask somebody who knows these services for a review. Watch them once the change is active.',
    },
  ]
}

function bottlenecks(
  { edits, configuration }: Pick<Subject, 'edits' | 'configuration'>,
  services: Services,
): readonly Finding[] {
  const moving = edits.filter(isAmountOf(services))
  if (moving.length === 0) return []
  const after = afterChanges(configuration, [{ edits }])
  const described = edits.some(({ path }) => path.startsWith(servicesPrefix))
    ? readServices(after)
    : services
  const findings = newBottlenecks(
    modelLoad(services.byName, configuration),
    modelLoad(described.byName, after),
  )
  // If several edits affect the load, a finding cannot be attributed to one path.
  const path = moving.length === 1 ? moving[0]?.path : undefined
  return findings.map((finding) => (path === undefined ? finding : { ...finding, path }))
}

function isAmountOf({ byName }: Services): (edit: RiskEdit) => boolean {
  const paths = new Set<string>()
  for (const service of byName.values()) for (const path of amountPaths(service)) paths.add(path)
  return ({ path }) => path.startsWith(servicesPrefix) || paths.has(path)
}

/** Above this utilisation, waiting time grows much faster than load. */
const busyFrom = 0.8
const amplificationMax = 2
/** An existing problem is reported only if the change makes it worse by this share. */
const worse = 0.1

interface Flag {
  readonly ruleId: string
  readonly severity: Severity
  /** A higher value is worse. */
  readonly measure: number
  readonly message: string
  readonly advice: string
}

type Loads = ReadonlyMap<string, ServiceLoad>

/** Returns the load problems that are new, or clearly worse than before the change. */
function newBottlenecks(before: Loads, after: Loads): readonly Omit<Finding, 'path'>[] {
  const old = flagsOf(before)
  return [...flagsOf(after)].flatMap(([name, { measure, ...finding }]) =>
    measure > (old.get(name)?.measure ?? -Infinity) * (1 + worse) ? [finding] : [],
  )
}

function flagsOf(loads: Loads): ReadonlyMap<string, Flag> {
  const flags = new Map<string, Flag>()
  const add = (flag: Flag, ...names: readonly string[]): void => {
    flags.set([flag.ruleId, ...names].join(' '), flag)
  }
  for (const [name, load] of loads) {
    for (const flag of ofService(name, load)) add(flag, name)
    for (const { service: callee, timeoutMs, underWay, pool } of load.calls) {
      if (pool !== undefined && underWay > pool)
        add(smallPool(name, callee, underWay, pool), name, callee)
      for (const next of loads.get(callee)?.calls ?? []) {
        if (next.timeoutMs < timeoutMs) continue
        const flag = lateTimeout([name, callee, next.service], timeoutMs, next.timeoutMs)
        add(flag, name, callee, next.service)
      }
    }
  }
  return flags
}

function* ofService(name: string, load: ServiceLoad): Iterable<Flag> {
  const { utilisation = 0, amplification, arrivalsPerSecond, recovers } = load
  const arrivals = `${arrivalsPerSecond.toFixed(0)} requests per second`
  if (utilisation >= 1) {
    yield {
      ruleId: 'load.overloaded',
      severity: 'high',
      measure: utilisation,
      message: `${name} cannot handle ${arrivals}: its queue keeps growing`,
      advice: 'Add servers or reduce its load first.',
    }
    return
  }
  if (utilisation > busyFrom) {
    yield {
      ruleId: 'load.busy',
      severity: 'medium',
      measure: utilisation,
      message: `${name} is ${(100 * utilisation).toFixed(0)} % busy at ${arrivals}`,
      advice: 'Add capacity. 20 % more load can double the waiting time.',
    }
  }
  if (!recovers) {
    yield {
      ruleId: 'load.no-recovery',
      severity: 'high',
      measure: 1,
      message: `${name} would not recover from an outage: retries alone keep it overloaded`,
      advice: 'Retry less often, or stop retrying while most calls fail.',
    }
  }
  if (amplification > amplificationMax) {
    yield {
      ruleId: 'load.retries',
      severity: 'medium',
      measure: amplification,
      message: `retries multiply the requests to ${name} by ${amplification.toFixed(1)}`,
      advice: 'Retry in one layer only, and wait longer before the first retry.',
    }
  }
}

function smallPool(name: string, callee: string, underWay: number, pool: number): Flag {
  return {
    ruleId: 'load.small-pool',
    severity: 'medium',
    measure: underWay / pool,
    message: `${name} has ${underWay.toFixed(1)} concurrent calls to ${callee} on average, but a pool of ${pool}`,
    advice: 'Make the pool larger, with a margin for bursts.',
  }
}

function lateTimeout(
  [caller, callee, last]: readonly [string, string, string],
  outerMs: number,
  innerMs: number,
): Flag {
  return {
    ruleId: 'load.late-timeout',
    severity: 'medium',
    measure: innerMs / outerMs,
    message: `${callee} waits ${innerMs} ms for ${last}, but ${caller} gives up on ${callee} after ${outerMs} ms`,
    advice: 'Make the inner timeout shorter than the outer one. A later answer is wasted work.',
  }
}
