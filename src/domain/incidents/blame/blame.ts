/**
 * Ranks the changes that may have caused an incident. Four votes count against a change: it went live when the symptom
 * began, the alerted service depends on a service that it touches, the symptom originates in such a service, and replicas
 * with the change do worse than the others. A veto outweighs any votes. Votes and vetoes follow Gandalf (Li et al.,
 * NSDI 2020); proximity in time and in the call graph follows ChangeRCA (Yu et al., FSE 2024).
 *
 * The weights are fixed, because a cluster has too few incidents to learn from, and the votes are also the explanation.
 */
import { groupedBy } from '../../../base/grouped-by.js'
import { maxOf, minOf, pushAll } from '../../../base/lists.js'
import { isUnusual, usualRange } from '../statistics.js'
import {
  callGraph,
  findOnset,
  untilAlert,
  type Alert,
  type Incident,
  type Onset,
  type BlameSeries,
  type BlamedStage,
  type Suspect,
} from './incident.js'
import { localise, type BlameOrigin } from './localise.js'

interface Vote {
  readonly kind: 'time' | 'calls' | 'place' | 'units'
  /** The contribution to the score, in parts per million. */
  readonly ppm: number
  readonly reason: string
}

export interface SuspectVerdict {
  readonly id: string
  /** The sum of the votes, in parts per million of the maximum. */
  readonly score: number
  readonly votes: readonly Vote[]
  readonly vetoes: readonly string[]
}

interface Blame {
  /** The top-ranked change, if its score is high enough and its lead is clear. */
  readonly culprit: string | undefined
  /** The most suspicious change comes first. Vetoed changes come last. */
  readonly ranking: readonly SuspectVerdict[]
  /** The first change's lead over the second, in parts per million. It is 0 if every change is vetoed. */
  readonly lead: number
}

/** The maximum weight of each vote; they add up to one million. Evidence from the replicas counts most. */
const weights: Readonly<Record<Vote['kind'], number>> = {
  time: 140_000,
  calls: 140_000,
  place: 290_000,
  units: 430_000,
}

/** Replicas with a change must be unhealthy at least this many times as often as replicas without it. */
const liftMin = 1.5

/** The score and lead that make a change the culprit. docs/internals/accuracy.md gives the resulting accuracy. */
const scoreMin = 450_000
const leadMin = 100_000

/** The result does not depend on the order of the suspects. */
export function blame(incident: Incident): Blame {
  const { alert, suspects, calls, series } = untilAlert(incident)
  const onset = findOnset(alert, series)
  const origins = localise(alert, onset.lastGood + 1, calls, series)
  const hops = callGraph(calls).hopsFrom(alert.service)
  const ranking = suspects
    .map((suspect) => {
      const contrast = contrastReplicas(alert, onset, suspect, series)
      const votes = [
        voteOfTime(suspect, alert, onset),
        voteOfCalls(suspect, alert, hops),
        voteOfOrigin(suspect, origins),
        voteOfReplicas(contrast, suspect, hops),
      ].flatMap((vote) => (vote.ppm > 0 ? [vote] : []))
      const score = votes.reduce((sum, { ppm }) => sum + ppm, 0)
      return { id: suspect.id, score, votes, vetoes: findVetoes(suspect, onset, contrast) }
    })
    .sort(
      (a, b) =>
        Number(a.vetoes.length > 0) - Number(b.vetoes.length > 0) ||
        b.score - a.score ||
        (a.id < b.id ? -1 : 1),
    )
  const [first = 0, second = 0] = ranking.map(({ score, vetoes }) =>
    vetoes.length > 0 ? 0 : score,
  )
  const lead = first - second
  const isClear = first >= scoreMin && lead >= leadMin
  return { culprit: isClear ? ranking[0]?.id : undefined, ranking, lead }
}

function findVetoes(
  { stages }: Suspect,
  { confirmed }: Onset,
  { having = 0, lacking = 0 }: Contrast,
): readonly string[] {
  const begin = stages[0]?.at
  if (begin === undefined) return ['it went live after the alert']
  return [
    ...(begin > confirmed
      ? [`the symptom began ${duration(begin - confirmed)} before this change`]
      : []),
    ...(lacking > 0 && having < liftMin * lacking
      ? [`replicas without it have the same symptom (${percent(lacking)} of them)`]
      : []),
  ]
}

const vote = (kind: Vote['kind'], share: number, reason: string): Vote => ({
  kind,
  ppm: Math.round(share * weights[kind]),
  reason,
})

/** Most faults appear immediately, so the latest change within one interval gets up to this share more. */
const latestFirst = 0.1

/**
 * A change that went live between the last good sample and the first bad one gets almost the full vote. The vote decays
 * with the time for which the change was live without harm. It is halved for a stage in progress, which may not have
 * reached the affected replicas.
 */
function voteOfTime({ stages }: Suspect, alert: Alert, { lastGood, firstBad }: Onset): Vote {
  const before = stages.filter(({ at }) => at <= firstBad)
  const best = before
    .map((stage) => {
      // The age at the first bad sample, in sampling intervals. The symptom was absent in all but the last.
      const age = Math.max(firstBad - liveAt(stage, alert), 0) / (firstBad - lastGood)
      const harmless = Math.max(age - 1, 0)
      const share = (1 - latestFirst * Math.min(age, 1)) / (1 + harmless)
      return { share: isUnderWay(stage) ? share / 2 : share, stage }
    })
    .reduce<{ share: number; stage: BlamedStage } | undefined>(
      (most, one) => (most === undefined || one.share > most.share ? one : most),
      undefined,
    )
  if (best === undefined) return vote('time', 0, '')
  const reason = isUnderWay(best.stage)
    ? `its rollout started ${duration(alert.at - best.stage.at)} before the alert`
    : `it went live ${duration(alert.at - liveAt(best.stage, alert))} before the alert`
  return vote('time', best.share, reason)
}

const isUnderWay = ({ done, units }: BlamedStage): boolean =>
  done === undefined && units !== undefined

const liveAt = (stage: BlamedStage, { at: end }: Alert): number =>
  stage.done ?? (isUnderWay(stage) ? (stage.at + end) / 2 : stage.at)

function voteOfCalls(
  { services }: Suspect,
  { service }: Alert,
  hops: ReadonlyMap<string, number>,
): Vote {
  const far = minOf(services.map((one) => hops.get(one) ?? Number.POSITIVE_INFINITY))
  return vote('calls', 2 / (2 + far), callsAway(service, far))
}

function voteOfOrigin({ services }: Suspect, origins: readonly BlameOrigin[]): Vote {
  const own = origins.filter(({ service }) => services.includes(service))
  const share = own.reduce((sum, place) => sum + place.share, 0)
  const reason = `${percent(share)} of the symptom begins in ${own.map(({ service }) => service).join(' and ')}`
  // Any origin gets at least half of the vote, because a small service can degrade a large one.
  return vote('place', share > 0 ? (1 + share) / 2 : 0, reason)
}

function voteOfReplicas(
  { having = 0, lacking, silent }: Contrast,
  { services }: Suspect,
  hops: ReadonlyMap<string, number>,
): Vote {
  if (!services.some((service) => hops.has(service))) return vote('units', 0, '')
  // Without a control group, unhealthy replicas show only that their service is unhealthy.
  if (lacking === undefined) return vote('units', 0, '')
  const unheard = silent === 0 ? '' : ` (${silent} stopped reporting)`
  const reason = `${percent(having)} of the replicas with it are unhealthy${unheard}, and ${percent(lacking)} of the others`
  return vote('units', Math.max(having - lacking, 0), reason)
}

/** The shares of samples with the symptom (0 to 1) in replicas with and without the change. Undefined without samples. */
interface Contrast {
  readonly having: number | undefined
  readonly lacking: number | undefined
  /** The number of replicas that got the change and have not reported since. */
  readonly silent: number
}

/**
 * Compares replicas with and without a change over the same minutes, each against the baseline (a difference in
 * differences). A problem that affects both groups alike is not caused by the change.
 */
function contrastReplicas(
  alert: Alert,
  { lastGood, firstBad }: Onset,
  { services, stages }: Suspect,
  series: readonly BlameSeries[],
): Contrast {
  const own = series.filter(({ service, unit }) => unit !== undefined && services.includes(service))
  const joinedAt = timesOfJoining(stages)
  const interval = firstBad - lastGood
  const begin = stages[0]?.at ?? alert.at
  const having: number[] = []
  const lacking: number[] = []
  const measured = own.filter(({ signal }) => signal === alert.signal)
  // Series are comparable only if they have the same service and the same caller.
  const comparable = groupedBy(measured, ({ service, caller = '' }) => `${service} ${caller}`)
  for (const group of comparable.values()) {
    const past = group.flatMap(({ samples }) => samples.filter(({ at }) => at <= begin))
    const usual = usualRange(past.map(({ value }) => value))
    if (usual === undefined) continue
    const badness = (value: number): number => (isUnusual(value, usual, alert.direction) ? 1 : 0)
    const since = group.flatMap(({ unit, samples }) =>
      samples.filter(({ at }) => at > lastGood && at > joinedAt(unit)),
    )
    pushAll(
      having,
      since.map(({ value }) => badness(value)),
    )
    const latest = maxOf(group.map(({ samples }) => samples.at(-1)?.at ?? begin))
    const moments = since.length === 0 ? [latest] : since.map(({ at }) => at)
    for (const { unit, samples } of group) {
      const recent = samples.filter(({ at }) => at > lastGood - interval)
      for (const moment of moments) {
        const value = joinedAt(unit) > moment ? valueAround(moment, recent, interval) : undefined
        if (value !== undefined) lacking.push(badness(value))
      }
    }
  }
  const silent = silentReplicas(stages, own)
  return {
    having: mean([...having, ...silent]),
    lacking: mean(lacking),
    silent: silent.length,
  }
}

/** Returns a function that gives the time at which a replica got the change, or infinity if it has not. */
function timesOfJoining(stages: readonly BlamedStage[]): (replica: string | undefined) => number {
  const never = Number.POSITIVE_INFINITY
  const everyone = stages.find(({ units }) => units === undefined)?.at ?? never
  const joined = new Map<string, number>()
  for (const { at, units = [] } of stages) {
    for (const replica of units) if (!joined.has(replica)) joined.set(replica, at)
  }
  return (replica = '') => Math.min(joined.get(replica) ?? never, everyone)
}

/** Returns the sample nearest to `moment`, if it is in the same interval. Replicas are not sampled simultaneously. */
function valueAround(
  moment: number,
  samples: BlameSeries['samples'],
  interval: number,
): number | undefined {
  const distance = ({ at }: { readonly at: number }): number => Math.abs(at - moment)
  const near = samples.filter((sample) => distance(sample) <= interval / 2)
  return near.toSorted((a, b) => distance(a) - distance(b))[0]?.value
}

/**
 * Finds replicas that got the change and have sent no signal since, while other replicas kept reporting. Returns a confidence
 * for each that it is unhealthy: 1/2 after one missed sample, which may be chance, and 3/4 after three.
 */
function silentReplicas(
  stages: readonly BlamedStage[],
  series: readonly BlameSeries[],
): readonly number[] {
  const samplesSince = (time: number, isMeant: (replica: string) => boolean): number =>
    series
      .filter(({ unit = '' }) => isMeant(unit))
      .reduce(
        (most, { samples }) => Math.max(most, samples.filter(({ at }) => at > time).length),
        0,
      )
  return stages.flatMap(({ at, done, units = [] }) => {
    const missed =
      done === undefined ? 0 : samplesSince(done, (replica) => !units.includes(replica))
    if (missed === 0) return []
    return units
      .filter((replica) => samplesSince(at, (one) => one === replica) === 0)
      .map(() => missed / (missed + 1))
  })
}

const mean = (values: readonly number[]): number | undefined =>
  values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0) / values.length

function callsAway(alerted: string, hops: number): string {
  if (hops === 0) return `it touches ${alerted}, which raised the alert`
  return hops === 1
    ? `${alerted} calls a service that it touches`
    : `${alerted} depends on a service that it touches, ${hops} calls away`
}

const percent = (share: number): string => `${Math.round(share * 100)} %`

function duration(ms: number): string {
  const seconds = Math.round(ms / 1000)
  if (seconds < 120) return `${seconds} s`
  const minutes = Math.round(seconds / 60)
  return minutes < 120 ? `${minutes} minutes` : `${Math.round(minutes / 60)} hours`
}
