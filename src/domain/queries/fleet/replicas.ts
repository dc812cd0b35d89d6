/** Says what each replica of a service runs, and groups the replicas by that. */
import { eachInSteps } from '../../../base/lists-in-steps.js'
import { covers } from '../../../base/prefixes.js'
import type { Steps } from '../../../base/steps.js'
import {
  driftedSince,
  shownProblemOf,
  whyUnready,
  type KnownReplica,
} from '../../rollouts/index.js'
import type { ReadFilter } from '../access/read-filter.js'
import type { Configurations, ReplicaValues } from './configurations.js'
import { replicaStateOf } from './health.js'
import { leftOutNamedMax } from './limits.js'
import type {
  RunningConfiguration,
  ServiceCell,
  ServiceReplica,
  ReplicaState,
  UnreadPrefix,
} from './types.js'
import { updatesIn, type ReplicaWithValues } from './updates.js'

/** The replicas with equal values. They are named after the newest write that any of them has. */
interface Group {
  values: ReplicaValues
  units: number
  isOnlyWritten?: boolean
}

export interface CountedReplica extends ReplicaWithValues {
  readonly unread: readonly string[]
  readonly state: ReplicaState
  readonly group: Group | undefined
}

export interface Census extends Pick<ServiceCell, 'states'> {
  readonly units: readonly CountedReplica[]
  readonly running: readonly RunningConfiguration[]
  readonly unread: readonly UnreadPrefix[]
}

export function* countReplicas(
  all: readonly KnownReplica[],
  configurations: Configurations,
  defaultPrefixes: readonly string[],
): Steps<Census> {
  const unreadBy = yield* findUnread(all, defaultPrefixes)
  const groups = new Map<string, Group>()
  const states: Partial<Record<ReplicaState, number>> = {}
  const units: CountedReplica[] = []
  for (const unit of yield* withoutRepeats(all)) {
    const isRunning = unit.presence !== 'unreporting' && unit.revision > 0
    const values = isRunning ? yield* configurations.running(unit) : undefined
    const isBehind =
      values !== undefined && values.fingerprint !== (yield* configurations.due(unit)).fingerprint
    const unread = isRunning ? unreadBy(unit) : []
    const state = replicaStateOf(unit, isBehind || unread.length > 0)
    states[state] = (states[state] ?? 0) + 1
    const group = values && join(groups, withDrift(values, unit))
    if (group && unit.isOnlyWritten === true) group.isOnlyWritten = true
    if (units.push({ unit, state, group, values, unread }) % 64 === 0) yield 0
  }
  const running = [...groups.values()]
    .sort((a, b) => newestFirst(a.values, b.values))
    .map(({ values, ...group }) => ({ ...values.configuration, ...group }))
  const unread = defaultPrefixes
    .map((prefix) => ({ prefix, units: units.filter((one) => one.unread.includes(prefix)).length }))
    .filter((one) => one.units > 0)
  return { units, states, running, unread }
}

/** A replica that takes only single paths has chosen them. One that opens each prefix by itself sends a report for each. */
function* findUnread(
  all: readonly KnownReplica[],
  [own, ...shared]: readonly string[],
): Steps<(replica: KnownReplica) => readonly string[]> {
  if (own === undefined) return () => []
  const read = new Set<string>()
  yield* eachInSteps(all, ({ unit, reads }) => {
    for (const prefix of shared)
      if (reads.some((one) => covers(one, prefix) || covers(prefix, one)))
        read.add(`${prefix} ${unit}`)
  })
  return ({ unit, reads }) =>
    reads.includes(own) ? shared.filter((prefix) => !read.has(`${prefix} ${unit}`)) : []
}

const newestFirst = (a: ReplicaValues, b: ReplicaValues): number =>
  Number(b.configuration.isLatest) - Number(a.configuration.isLatest) ||
  Number(isDrifted(a)) - Number(isDrifted(b)) ||
  b.revision - a.revision

const isDrifted = ({ configuration }: ReplicaValues): boolean => configuration.isDrifted === true

function withDrift(values: ReplicaValues, replica: KnownReplica): ReplicaValues {
  if (driftedSince(replica) === undefined) return values
  return { ...values, configuration: { ...values.configuration, isDrifted: true } }
}

function join(groups: Map<string, Group>, values: ReplicaValues): Group {
  const key = [values.fingerprint, isDrifted(values)].join()
  const group = groups.get(key) ?? { values, units: 0 }
  if (values.revision > group.values.revision) group.values = values
  group.units += 1
  groups.set(key, group)
  return group
}

/** The registry may list a replica once for each signer that reports it. A problem counts if any of them reports it. */
function* withoutRepeats(replicas: readonly KnownReplica[]): Steps<Iterable<KnownReplica>> {
  const distinct = new Map<string, KnownReplica>()
  yield* eachInSteps(replicas, (replica) => {
    const key = `${replica.person} ${replica.reads.join(' ')}\n${replica.unit}`
    if (distinct.get(key)?.problem === undefined) distinct.set(key, replica)
  })
  return distinct.values()
}

const signalledNote = 'It is only signalled, so its environment is still that of its start.'

const comparingNote = 'It runs the values from before a change, for a comparison.'

const driftedNote =
  "A file was edited or deleted: see the agent's log. Propose the edit, or restart the agent to undo it."

const unreadNote =
  'Restart it. If its command, plan or code names its prefixes, first add the missing one there.'

function noteOn(replica: KnownReplica, unread: readonly string[]): string {
  if (replica.comparison?.kind === 'earlier') return comparingNote
  if (driftedSince(replica) !== undefined) return driftedNote
  if (unread.length > 0) return unreadNote
  return replica.isOnlySignalled === true ? signalledNote : ''
}

export function showReplica(
  { unit: known, state, group, values, unread }: CountedReplica,
  environment: string,
  access: ReadFilter,
): ServiceReplica {
  const { unit, person, signer, reads, heardAt, startedAt } = known
  const problem = shownProblemOf(known)
  // A reason may quote any value that its replica reads.
  const reason = reads.every(access.seesAllOf) ? (problem?.why ?? whyUnready(known)) : undefined
  const why = reason ?? noteOn(known, unread)
  const lacks = updatesIn(values?.lacks ?? [])
  return {
    unit,
    environment,
    person,
    ...(signer !== person && { via: signer }),
    state,
    since: Math.floor(
      state === 'unknown' ? heardAt : (problem?.since ?? driftedSince(known) ?? startedAt),
    ),
    ...(why !== '' && { why }),
    ...(lacks.length > 0 && {
      lacks: lacks.slice(0, leftOutNamedMax).map(access.titled),
      lacksTotal: lacks.length,
    }),
    ...(unread.length > 0 && { unread }),
    ...(group && {
      runs: {
        ...access.titled(group.values.configuration),
        ...(known.isOnlyWritten === true && { isOnlyWritten: true }),
      },
    }),
  }
}
