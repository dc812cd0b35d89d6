/**
 * One replica can be heard in several ways at once: it has moved to another edge, a load balancer spreads its reports, or
 * its next run has begun. Each way is an entry. This file decides which entries describe the replica.
 */
import type { Id, Ms, ReplicaReport } from '../../core/approval/index.js'
import { maxOf } from '../../base/lists.js'
import { hasGonePast, isHeldBack } from './held-back.js'
import type { Details } from './report-labels.js'
import type { Cure, KnownReplica, RolloutProblem, RolloutTrouble } from './types.js'

/** One signing process. `…Tick` is a time on the registry's listening clock, which stops while its process does. */
export interface ReportSource {
  readonly signer: Id
  readonly isRelay: boolean
  /** `at` of its latest report. */
  at: Ms
  everyMs: number
  heardAt: Ms
  heardTick: number
  /** The replicas that a relay says it has, and those that the registry has from it. */
  relays: number
  entries: number
}

/** What a run tells and asks its service (services.ts). */
interface ServiceOfRun {
  readonly key: string
  entries: number
  newRun(): EntryRun
  vacancies(): readonly KnownReplica[]
  heard(entry: RegistryEntry, before: RegistryEntry | undefined): void
  failed(entry: RegistryEntry, problem: RolloutProblem): void
  isSettling(entry: RegistryEntry): boolean
}

/** What is known of one run besides its latest report. */
export interface EntryRun {
  readonly service: ServiceOfRun
  /** The earlier runs in its place that were stopped in quick succession. */
  stops: readonly KnownReplica[]
  /** The trouble that its own problem belongs to. */
  trouble: RolloutTrouble | undefined
  /** The trouble that ended an earlier run under its name. */
  follows: RolloutTrouble | undefined
  /** The longest time for which it has run one revision without a problem. */
  wellMs: number
  hasTakenChange: boolean
  cure: Cure | undefined
  /** The failure in its last word. A relay's word that it is silent leaves this as it is. */
  lastFailure?: RolloutProblem | undefined
}

export interface RegistryEntry {
  readonly signer: Id
  /** Null if the replica reports by itself. */
  readonly relay: ReportSource | null
  readonly weight: number
  readonly run: EntryRun
  report: ReplicaReport
  details: Details
  /** The details as a text, to notice when they change. Counts always do, so they wait for a relay's next cycle. */
  news: string
  everyMs: number
  /** The node that passed on the latest report; null if it came directly. */
  through: string | null
  state: 'alive' | 'silent' | 'unknown' | 'left' | 'unreporting'
  problem: KnownReplica['problem']
  /** The death of an earlier run, which shows until this one has lasted for a while. */
  death: { readonly problem: RolloutProblem; readonly untilTick: number } | null
  /** When any run was first heard with this name and these prefixes. */
  readonly knownSince: Ms
  aliveSince: Ms
  changedAt: Ms
  revisionSince: Ms
  heardAt: Ms
  heardTick: number
}

/** Reports whether what `signer` says of a person's replica counts wherever that of `other` does. */
export type StandsIn = (signer: Id, other: Id, person: Id) => boolean

export const personOf = ({ report, signer }: Pick<RegistryEntry, 'report' | 'signer'>): Id =>
  report.person ?? signer

/** Returns the entries that no better one replaces. */
export function standing(
  entries: readonly RegistryEntry[],
  standsIn: StandsIn,
): readonly RegistryEntry[] {
  if (entries.length === 1) return entries
  const kept: RegistryEntry[] = []
  for (const entry of entries.toSorted(bestFirst)) {
    const replaces = (better: RegistryEntry): boolean =>
      maySpeakFor(better.signer, entry, standsIn) &&
      (better.state !== 'left' || explainsAbsence(better, entry))
    if (!kept.some(replaces)) kept.push(entry)
  }
  return kept
}

/** Any key can claim to be a relay. So a third signer never replaces a problem that a live replica reports. */
function maySpeakFor(signer: Id, entry: RegistryEntry, standsIn: StandsIn): boolean {
  if (signer === entry.signer) return true
  const person = personOf(entry)
  if (signer !== person && entry.state === 'alive' && problemOf(entry) !== undefined) return false
  return standsIn(signer, entry.signer, person)
}

/** Leaving explains why another relay misses the replica. It does not explain the end of another run, or of a later one. */
function explainsAbsence(left: RegistryEntry, other: RegistryEntry): boolean {
  if (other.state === 'left') return true
  return (left.relay !== null || other.relay !== null) && other.aliveSince <= left.changedAt
}

const ranks = { alive: 0, left: 1, silent: 2, unknown: 2, unreporting: 3 } as const

function bestFirst(a: RegistryEntry, b: RegistryEntry): number {
  if (ranks[a.state] !== ranks[b.state]) return ranks[a.state] - ranks[b.state]
  if (a.state !== 'alive') return lastHeard(b) - lastHeard(a)
  // Two processes under one name are as well as the worse of them. Of two relays, the one with the news is right.
  const worse = Number(problemOf(b) !== undefined) - Number(problemOf(a) !== undefined)
  if (a.relay === null && b.relay === null && worse !== 0) return worse
  return b.report.revision - a.report.revision || b.changedAt - a.changedAt
}

/** A relay that does not say otherwise still hears the replica. */
function lastHeard({ state, relay, heardAt, problem }: RegistryEntry): Ms {
  if (relay === null || state === 'left') return heardAt
  return problem?.kind === 'silent' ? problem.since : relay.heardAt
}

export function problemOf(entry: RegistryEntry): KnownReplica['problem'] {
  const { state, relay, problem, death, report, heardAt, everyMs } = entry
  if (state === 'silent' && relay === null) {
    return { kind: 'silent', revision: report.revision, since: heardAt + everyMs }
  }
  const { details } = entry
  const isOtherwiseWell =
    problem?.kind === 'refused' &&
    (isHeldBack(details, problem) ||
      hasGonePast({ ...details, revision: report.revision }, problem))
  return isOtherwiseWell ? (death?.problem ?? problem) : (problem ?? death?.problem)
}

export function knownOf(entry: RegistryEntry): KnownReplica {
  const { report, state, run } = entry
  const problem = problemOf(entry)
  const trouble = run.trouble ?? (problem?.kind === 'died' ? run.follows : undefined)
  // This runs for every replica each second, and spreading the optional fields would take most of its time.
  const known: { -readonly [Name in keyof KnownReplica]: KnownReplica[Name] } = {
    unit: report.unit,
    signer: entry.signer,
    person: personOf(entry),
    reads: report.reads,
    revision: report.revision,
    startedAt: entry.aliveSince,
    revisionSince: entry.revisionSince,
    heardAt: lastHeard(entry),
    presence: state === 'alive' || state === 'silent' ? 'reporting' : state,
  }
  if (report.labels !== undefined) known.labels = report.labels
  if (problem !== undefined) known.problem = problem
  if (problem?.kind === 'silent' && run.lastFailure !== undefined) known.diedOf = run.lastFailure
  if (entry.relay !== null && report.requests !== undefined) known.countedAt = entry.heardAt
  if (trouble !== undefined) known.trouble = trouble
  if (run.follows !== undefined) known.follows = run.follows
  if (run.cure !== undefined) known.cure = run.cure
  if (run.stops.length > 0) known.stops = run.stops
  if (run.service.isSettling(entry)) known.isSettling = true
  return Object.assign(known, entry.details)
}

/** Counts the runs that have been heard since the latest of them began. The others have ended. */
export function countProcesses(entries: readonly RegistryEntry[], signer: Id): number {
  const runs = entries.filter(
    (one) => one.signer === signer && one.relay === null && one.state === 'alive',
  )
  const begunAt = maxOf(runs.map(({ aliveSince }) => aliveSince))
  return runs.filter(({ heardAt }) => heardAt > begunAt).length
}
