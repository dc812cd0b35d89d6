/**
 * Which change did it. Four votes speak for a change: it went live when the symptom began, the alerted service
 * depends on it, the symptom begins in a service that it touches, units that have it are worse off than others.
 * A veto wins over any sum of votes. Vote and veto follow Gandalf (Li et al., NSDI 2020), nearness in time and
 * in the call graph ChangeRCA (Yu et al., FSE 2024).
 */
import { groupedBy } from '../../base/grouped-by.js'
import { isUnusual, usualRange } from '../statistics.js'
import {
  callGraph,
  findOnset,
  untilAlert,
  type Alert,
  type Incident,
  type Onset,
  type Series,
  type Stage,
  type Suspect,
} from './incident.js'
import { localise, type Place } from './localise.js'
import * as reasons from './reasons.js'

interface Vote {
  readonly kind: 'time' | 'calls' | 'place' | 'units'
  /** What it adds to the score. */
  readonly ppm: number
  readonly reason: string
}

export interface SuspectVerdict {
  readonly id: string
  /** Parts per million of what a change gets for which all there is to know speaks. */
  readonly score: number
  readonly votes: readonly Vote[]
  /** Why it cannot have been this one; empty: nothing speaks against it. */
  readonly vetoes: readonly string[]
}

interface Blame {
  /** The first of the ranking, when enough speaks for it and it leads clearly; else it is a guess. */
  readonly culprit: string | undefined
  /** The most suspicious first; those with a veto behind all others. */
  readonly ranking: readonly SuspectVerdict[]
  /** How far the first is before the second, in parts per million; 0 also when every change has a veto. */
  readonly lead: number
}

/** How much each vote can weigh, a million in all: what is seen on the units themselves counts most. */
const weights: Readonly<Record<Vote['kind'], number>> = {
  time: 140_000,
  calls: 140_000,
  place: 290_000,
  units: 430_000,
}

/** So much more often must units that have a change be sick than those that lack it. */
const liftMin = 1.5

/** From here on a change is called the culprit (docs/rollback.md says how often that is right). */
const scoreMin = 450_000
const leadMin = 100_000

/** Pure, and the order of the suspects changes nothing. */
export function blame(incident: Incident): Blame {
  const { alert, suspects, calls, series } = untilAlert(incident)
  const onset = findOnset(alert, series)
  const places = localise(alert, onset.lastGood + 1, calls, series)
  const hops = callGraph(calls).hopsFrom(alert.service)
  const ranking = suspects
    .map((suspect) => {
      const contrast = contrastUnits(alert, onset, suspect, series)
      const votes = [
        voteOfTime(suspect, alert, onset),
        voteOfCalls(suspect, alert, hops),
        voteOfPlace(suspect, places),
        voteOfUnits(contrast, suspect, hops),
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
  if (begin === undefined) return [reasons.notBegun]
  return [
    ...(begin > confirmed ? [reasons.tooLate(begin - confirmed)] : []),
    ...(lacking > 0 && having < liftMin * lacking ? [reasons.sameWithout(lacking)] : []),
  ]
}

const vote = (kind: Vote['kind'], share: number, reason: string): Vote => ({
  kind,
  ppm: Math.round(share * weights[kind]),
  reason,
})

/** Most faults show at once: of those in the same interval the latest is ahead by up to this share. */
const latestFirst = 0.1

/**
 * Nearly all of it for what went live between the last good sample and the first bad one. What had been live for
 * longer without harm gets less and less; what is under way may not have reached those who suffer.
 */
function voteOfTime({ stages }: Suspect, alert: Alert, { lastGood, firstBad }: Onset): Vote {
  const before = stages.filter(({ at }) => at <= firstBad)
  const best = before
    .map((stage) => {
      // In intervals between two samples, up to the first bad one: at most one of them was bad.
      const age = Math.max(firstBad - liveAt(stage, alert), 0) / (firstBad - lastGood)
      const harmless = Math.max(age - 1, 0)
      const share = (1 - latestFirst * Math.min(age, 1)) / (1 + harmless)
      return { share: isUnderWay(stage) ? share / 2 : share, stage }
    })
    .reduce<{ share: number; stage: Stage } | undefined>(
      (most, one) => (most === undefined || one.share > most.share ? one : most),
      undefined,
    )
  if (best === undefined) return vote('time', 0, '')
  const reason = isUnderWay(best.stage)
    ? reasons.underWay(alert.at - best.stage.at)
    : reasons.wentLive(alert.at - liveAt(best.stage, alert))
  return vote('time', best.share, reason)
}

const isUnderWay = ({ done, units }: Stage): boolean => done === undefined && units !== undefined

const liveAt = (stage: Stage, { at: end }: Alert): number =>
  stage.done ?? (isUnderWay(stage) ? (stage.at + end) / 2 : stage.at)

function voteOfCalls(
  { services }: Suspect,
  { service }: Alert,
  hops: ReadonlyMap<string, number>,
): Vote {
  const far = Math.min(...services.map((one) => hops.get(one) ?? Number.POSITIVE_INFINITY))
  return vote('calls', 2 / (2 + far), reasons.callsAway(service, far))
}

function voteOfPlace({ services }: Suspect, places: readonly Place[]): Vote {
  const own = places.filter(({ service }) => services.includes(service))
  const share = own.reduce((sum, place) => sum + place.share, 0)
  // Half for being a place where it begins at all: a small service may spoil a large one.
  return vote('place', share > 0 ? (1 + share) / 2 : 0, reasons.beginsIn(own, share))
}

function voteOfUnits(
  { having = 0, lacking, silent }: Contrast,
  { services }: Suspect,
  hops: ReadonlyMap<string, number>,
): Vote {
  if (!services.some((service) => hops.has(service))) return vote('units', 0, '')
  // With nobody to compare with, sick units say no more than that their service is sick.
  if (lacking === undefined) return vote('units', 0, '')
  return vote('units', Math.max(having - lacking, 0), reasons.sickUnits(having, lacking, silent))
}

/** Shares of the samples that show the symptom, 0 to 1; undefined: no unit was measured. */
interface Contrast {
  readonly having: number | undefined
  readonly lacking: number | undefined
  /** Units that have the change and were never heard of since. */
  readonly silent: number
}

/**
 * Whether the units that have a change are sick while those that lack it are well, in the same minutes. What
 * hits both alike is not the change: a difference of differences, each unit held against what was usual.
 */
function contrastUnits(
  alert: Alert,
  { lastGood, firstBad }: Onset,
  { services, stages }: Suspect,
  series: readonly Series[],
): Contrast {
  const own = series.filter(({ service, unit }) => unit !== undefined && services.includes(service))
  const joinedAt = timesOfJoining(stages)
  const interval = firstBad - lastGood
  const begin = stages[0]?.at ?? alert.at
  const having: number[] = []
  const lacking: number[] = []
  const measured = own.filter(({ signal }) => signal === alert.signal)
  // Only what one caller sees of one service can be compared.
  const comparable = groupedBy(measured, ({ service, caller = '' }) => `${service} ${caller}`)
  for (const group of comparable.values()) {
    const past = group.flatMap(({ samples }) => samples.filter(({ at }) => at <= begin))
    const usual = usualRange(past.map(({ value }) => value))
    if (usual === undefined) continue
    const sickness = (value: number): number => (isUnusual(value, usual, alert.direction) ? 1 : 0)
    const since = group.flatMap(({ unit, samples }) =>
      samples.filter(({ at }) => at > lastGood && at > joinedAt(unit)),
    )
    having.push(...since.map(({ value }) => sickness(value)))
    const latest = Math.max(...group.map(({ samples }) => samples.at(-1)?.at ?? begin))
    const moments = since.length === 0 ? [latest] : since.map(({ at }) => at)
    for (const { unit, samples } of group) {
      const recent = samples.filter(({ at }) => at > lastGood - interval)
      for (const moment of moments) {
        const value = joinedAt(unit) > moment ? valueAround(moment, recent, interval) : undefined
        if (value !== undefined) lacking.push(sickness(value))
      }
    }
  }
  const silent = silentUnits(stages, own)
  return {
    having: mean([...having, ...silent]),
    lacking: mean(lacking),
    silent: silent.length,
  }
}

/** When a unit got the change; infinity: it has not. */
function timesOfJoining(stages: readonly Stage[]): (unit: string | undefined) => number {
  const never = Number.POSITIVE_INFINITY
  const everyone = stages.find(({ units }) => units === undefined)?.at ?? never
  const joined = new Map<string, number>()
  for (const { at, units = [] } of stages) {
    for (const unit of units) if (!joined.has(unit)) joined.set(unit, at)
  }
  return (unit = '') => Math.min(joined.get(unit) ?? never, everyone)
}

/** Units are not measured at the same moment: the nearest sample counts, unless it is from another interval. */
function valueAround(
  moment: number,
  samples: Series['samples'],
  interval: number,
): number | undefined {
  const distance = ({ at }: { readonly at: number }): number => Math.abs(at - moment)
  const near = samples.filter((sample) => distance(sample) <= interval / 2)
  return near.toSorted((a, b) => distance(a) - distance(b))[0]?.value
}

/**
 * Units that have the change and were never heard of since, by any signal, while others of their service were:
 * no news is bad news. One missing sample may be chance, so its certainty is one half, that of three 3/4.
 */
function silentUnits(stages: readonly Stage[], series: readonly Series[]): readonly number[] {
  const heardSince = (time: number, isMeant: (unit: string) => boolean): number =>
    series
      .filter(({ unit = '' }) => isMeant(unit))
      .reduce(
        (most, { samples }) => Math.max(most, samples.filter(({ at }) => at > time).length),
        0,
      )
  return stages.flatMap(({ at, done, units = [] }) => {
    const missed = done === undefined ? 0 : heardSince(done, (unit) => !units.includes(unit))
    if (missed === 0) return []
    return units
      .filter((unit) => heardSince(at, (one) => one === unit) === 0)
      .map(() => missed / (missed + 1))
  })
}

const mean = (values: readonly number[]): number | undefined =>
  values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0) / values.length
