/**
 * What outlasts a run of a replica. A *service* is the replicas that one reporter has for the same prefixes. A supervisor may
 * start a replica again under another name, so its failures and its stops are followed across the names of a service.
 */
import type { Ms, Revision } from '../../core/approval/index.js'
import { withFields } from '../../base/with-fields.js'
import { knownOf, personOf, type RegistryEntry, type EntryRun } from './entries.js'
import type { KnownReplica, RolloutProblem, RolloutTrouble } from './types.js'

/** A replica has run its values well once it has been healthy with them for this long. */
export const provenMs = 10_000
/** Supervisors wait up to five minutes before they start a failed replica again. */
const backOffMsMax = 6 * 60 * 1000
/** A new name takes the place of a replica that has left within this time. */
const replacedWithinMs = 30_000
/** A run that is stopped after this time is no part of a loop of restarts. */
const briefMsMax = 2 * 60 * 1000
/** A replica that is still unwell this long after it took other values has failed with those too. */
const patienceMs = 15_000
/** The time to a first failure says little, since its cause may have come at any moment. */
const lifeMsMax = { first: 20_000, again: 60_000 }
/** Bounds the revisions that are remembered, and the places that are compared with a new name. */
const rememberedMax = 64
/** Blame needs the first stops of a loop, and a recovery needs the last. */
const stopsKept = { first: 6, last: 2 }
/** Each replica may be a service of its own, and all services are asked in one step. */
const noVacancies: readonly KnownReplica[] = []

/** Returns how long a run must last to show that a trouble is over. */
export const settleMsOf = ({ lifeMs }: RolloutTrouble): number => 1.5 * lifeMs + 2000

/** Returns the revision with which the trouble began. A replica that dies in its turn has not reported that one yet. */
export const triedRevisionOf = ({ first, turn }: RolloutTrouble): Revision =>
  Math.max(first.revision, turn?.state === 'taking' ? turn.revision : 0)

/** Returns the longest run that continues these stops. */
export function briefMsAfter(stops: readonly KnownReplica[]): number {
  const last = stops.at(-1)
  if (last === undefined || stops.length === 1) return briefMsMax
  return Math.min(briefMsMax, 2 * (last.heardAt - last.startedAt) + patienceMs)
}

/** A replica that refuses its very first values has started no program, so its end is no crash. */
export const hasNeverRun = ({ report }: RegistryEntry): boolean =>
  report.revision === 0 && report.problem?.kind === 'refused'

export const serviceKeyOf = (entry: Pick<RegistryEntry, 'signer' | 'report'>): string =>
  `${entry.signer} ${personOf(entry)} ${entry.report.reads.join(' ')}`

export class RolloutService {
  readonly key: string
  /** The registry's entries of this service. It is forgotten with the last one. */
  entries = 0
  /** The replicas that have left, by name. They are kept for long, or a stage would go on to its next victim. */
  readonly #left = new Map<string, KnownReplica>()
  /** The names of those whose place a new name may still take. */
  readonly #vacant = new Set<string>()
  /** When any replica first ran each revision. */
  readonly #ran: { readonly revision: Revision; readonly at: Ms }[] = []
  readonly #isOlderThanRegistry: boolean
  #latestTrouble: RolloutTrouble | undefined
  #provenRevision = 0

  constructor({
    key,
    isOlderThanRegistry,
  }: {
    readonly key: string
    readonly isOlderThanRegistry: boolean
  }) {
    this.key = key
    this.#isOlderThanRegistry = isOlderThanRegistry
  }

  newRun(): EntryRun {
    const healthy = { trouble: undefined, follows: undefined, cure: undefined, wellMs: 0 }
    return { service: this, stops: [], hasTakenChange: false, ...healthy }
  }

  /** Returns the replicas that have left, and whose place nobody has taken. */
  vacancies(): readonly KnownReplica[] {
    if (this.#left.size === 0) return noVacancies
    return [...this.#left.values()].filter(({ isReplaced }) => isReplaced !== true)
  }

  /** `before` is the entry as it was before this report. */
  heard(entry: RegistryEntry, before: RegistryEntry | undefined): void {
    const { state, report, run } = entry
    const isNew = before === undefined || before.state === 'left'
    if (state === 'left' && !isNew) this.#leave(entry)
    if (state === 'left' || state === 'unreporting') return
    if (isNew) run.stops = this.#takePlace(entry)
    else if (before.report.revision !== report.revision) {
      // Behind a relay, revision 0 may be the only sign of a new run.
      run.hasTakenChange = before.report.revision > 0 && report.revision > 0
      // A loop that this run has outlived must not seem to go on while the run is new to the next values.
      const last = run.stops.length > 1 ? run.stops.at(-1)?.trouble : undefined
      if (last !== undefined && run.wellMs > settleMsOf(last)) run.stops = []
    }
    const { problem } = entry
    if (problem?.kind !== 'silent')
      run.lastFailure = problem?.kind === 'failing' ? problem : undefined
    this.#noteRevision(entry)
    this.#noteHealth(entry, before)
  }

  /** Records a failure. It continues an earlier trouble, unless this run has shown that to be over. */
  failed(entry: RegistryEntry, problem: RolloutProblem): void {
    const { run } = entry
    // A relay calls a replica well until it notices its silence.
    const healthySince = run.hasTakenChange ? entry.aliveSince : entry.revisionSince
    run.wellMs = Math.min(run.wellMs, problem.since - healthySince)
    run.trouble =
      run.trouble !== undefined && run.trouble !== run.follows
        ? alsoWith(run.trouble, problem.revision, problem.since)
        : this.#troubleOf(entry, problem)
    if (!hasNeverRun(entry) && !this.#joinsLatest(run.trouble)) this.#latestTrouble = run.trouble
    // Behind a relay, the runs of a name share one entry.
    if (problem.kind === 'died') {
      Object.assign(run, { follows: run.trouble, wellMs: 0, hasTakenChange: false })
    }
  }

  /** Replicas fail one after another, and the successor of the first may have started before the last one fails. */
  #joinsLatest({ first, isRepeated, healthyMs }: RolloutTrouble): boolean {
    const { revision, since = Infinity } = this.#latestTrouble?.first ?? {}
    const gapMs = first.since - since
    return (
      !isRepeated &&
      healthyMs > 0 &&
      first.revision === revision &&
      gapMs > 0 &&
      gapMs <= patienceMs
    )
  }

  #troubleOf(entry: RegistryEntry, problem: RolloutProblem): RolloutTrouble {
    const earlier = this.#unsettledTroubleOf(entry)
    if (earlier === undefined) return this.#newTrouble(entry, problem)
    // One failure before a change is no loop, and must not excuse that change.
    if (!earlier.isRepeated && entry.run.hasTakenChange) {
      return { ...this.#newTrouble(entry, problem), wellRevision: earlier.wellRevision }
    }
    const lifeMs = lifeOf(entry, problem, lifeMsMax.again)
    return { ...alsoWith(earlier, problem.revision, problem.since), lifeMs, isRepeated: true }
  }

  /** True if the run began after a failure, and has not yet lasted longer than the failed runs did. */
  isSettling(entry: RegistryEntry): boolean {
    return this.#unsettledTroubleOf(entry) !== undefined
  }

  #unsettledTroubleOf({ run, aliveSince, everyMs }: RegistryEntry): RolloutTrouble | undefined {
    const trouble = run.follows ?? this.#latestTrouble
    if (trouble === undefined || run.wellMs > settleMsOf(trouble)) return undefined
    // Silence is dated from the first missing report, and the next run may have begun before that.
    const isAfter = aliveSince + everyMs >= trouble.first.since
    const isHeir = isAfter && aliveSince <= trouble.lastAt + backOffMsMax
    return isHeir || trouble === run.follows ? trouble : undefined
  }

  #newTrouble(entry: RegistryEntry, first: RolloutProblem): RolloutTrouble {
    const { revision, since } = first
    const lifeMs = lifeOf(entry, first, lifeMsMax.first)
    const provenAt = since - 2 * lifeMs - patienceMs
    const wellRevision = this.#ran.findLast(({ at }) => at <= provenAt)?.revision ?? 0
    const reported = entry.details.turn
    // A replica that fails while it waits takes the new values at once, and one report may tell of both.
    const turn =
      first.kind === 'failing' && revision < (reported?.revision ?? 0) ? undefined : reported
    const isTaking = turn?.state === 'taking' || revision > entry.report.revision
    // Silence is dated from the first missing report, and says nothing of the time since the last one.
    const heardMs = first.kind === 'silent' ? entry.heardAt - entry.revisionSince : lifeMs
    const { follows } = entry.run
    return {
      first,
      revisions: [revision],
      lastAt: since,
      lifeMs,
      wellRevision,
      isRepeated: false,
      healthyMs: isTaking || revision === 0 ? 0 : Math.min(lifeMs, heardMs),
      provenRevision: this.#provenRevision,
      relapses: follows?.first.revision === revision ? (follows.relapses ?? 0) + 1 : 0,
      hasTakenChange: entry.run.hasTakenChange || (isTaking && entry.report.revision > 0),
      earliestRevision: this.#ran[0]?.revision ?? 0,
      turn,
    }
  }

  #noteRevision({ report: { revision }, heardAt }: RegistryEntry): void {
    const ran = this.#ran
    if (revision <= (ran.at(-1)?.revision ?? 0)) return
    // What a node has not seen, or no longer remembers, has the benefit of the doubt.
    const isUnseen = ran.length === 0 && this.#isOlderThanRegistry
    ran.push({ revision, at: isUnseen ? -Infinity : heardAt })
    if (ran.length > rememberedMax)
      ran.splice(0, 2, { revision: ran[1]?.revision ?? 0, at: -Infinity })
  }

  #noteHealth(entry: RegistryEntry, before: RegistryEntry | undefined): void {
    const { run, problem, report, heardAt, revisionSince } = entry
    const keepsValues = problem?.kind === 'refused' || problem?.kind === 'reverted'
    if (problem === undefined || (keepsValues && !hasNeverRun(entry))) {
      const loop = run.stops.length > 1 ? run.stops[0]?.trouble : undefined
      const ended =
        run.trouble ?? (run.cure ? undefined : (loop ?? this.#unsettledTroubleOf(entry)))
      if (ended !== undefined && report.revision > 0) {
        run.cure = { failedWith: triedRevisionOf(ended), revision: report.revision }
      }
      run.trouble = undefined
      if (problem === undefined && heardAt - revisionSince >= provenMs)
        this.#provenRevision = Math.max(this.#provenRevision, report.revision)
      if (report.revision > 0) run.wellMs = Math.max(run.wellMs, heardAt - revisionSince)
    } else if (problem.since !== before?.problem?.since) {
      // A relay tells of a death with the news of the next run.
      this.failed(problem.kind === 'died' && before?.run === run ? before : entry, problem)
    } else if (problem.kind === 'failing' && heardAt - revisionSince >= patienceMs) {
      run.trouble &&= alsoWith(run.trouble, report.revision, heardAt)
    }
  }

  #leave(entry: RegistryEntry): void {
    const { report, heardAt, aliveSince, run } = entry
    const { stops: _stops, ...replica } = knownOf(entry)
    const stop = { kind: 'died', revision: report.revision, since: heardAt } as const
    const isInLoop = heardAt - aliveSince <= briefMsAfter(run.stops)
    const trouble = run.trouble ?? this.#newTrouble(entry, stop)
    this.#left.delete(report.unit)
    this.#left.set(
      report.unit,
      withFields(replica, { trouble, ...(isInLoop && { stops: run.stops }) }),
    )
    this.#vacant.add(report.unit)
    for (const name of this.#left.keys()) {
      if (this.#left.size <= 2 * this.entries) break
      this.#left.delete(name)
      this.#vacant.delete(name)
    }
  }

  /** Returns the stops in the place that a new run takes. */
  #takePlace({ report: { unit: name }, heardAt }: RegistryEntry): readonly KnownReplica[] {
    const left = this.#left.get(name) ?? this.#vacancyFor(name, heardAt)
    if (left === undefined) return []
    this.#vacant.delete(left.unit)
    if (left.unit === name) this.#left.delete(name)
    else this.#left.set(left.unit, withFields(left, { isReplaced: true }))
    if (heardAt > left.heardAt + backOffMsMax) return []
    const { stops: earlier = [], ...last } = left
    const stops = [...earlier, last]
    return stops.filter((_stop, at) => at < stopsKept.first || at >= stops.length - stopsKept.last)
  }

  /** The names must begin alike, so that a job does not take the place of a server. */
  #vacancyFor(name: string, now: Ms): KnownReplica | undefined {
    const recent: KnownReplica[] = []
    for (const vacant of this.#vacant) {
      const left = this.#left.get(vacant)
      if (left === undefined || now > left.heardAt + replacedWithinMs) this.#vacant.delete(vacant)
      else if (recent.push(left) === rememberedMax) break
    }
    // The place that was refilled most often is the likeliest to be wanted again.
    return recent
      .filter(({ unit }) => stemOf(unit) === stemOf(name))
      .sort((a, b) => (a.stops?.length ?? 0) - (b.stops?.length ?? 0))
      .at(-1)
  }
}

/** Returns `shop-` of `shop-7c9f-x2`, and nothing of a name that is only an id. */
const stemOf = (name: string): string => /^[a-z]+[-_.]/i.exec(name)?.[0] ?? ''

const lifeOf = (
  { revisionSince }: RegistryEntry,
  { since }: RolloutProblem,
  most: number,
): number => Math.min(most, Math.max(0, since - revisionSince))

function alsoWith(trouble: RolloutTrouble, revision: Revision, lastAt: Ms): RolloutTrouble {
  const { revisions } = trouble
  if (revisions.includes(revision)) return { ...trouble, lastAt }
  return { ...trouble, lastAt, revisions: [...revisions.slice(0, rememberedMax), revision] }
}
