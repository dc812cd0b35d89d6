/** The health of all nodes as one of them sees it, and who should take over from an unhealthy leader. */
import { quantile } from './statistics.js'

/** Sorted by how they are spelt wherever there are several. */
export type NodeSymptom = 'slow-disk' | 'slow-link' | 'paused' | 'flapping' | 'silent'

/** What this node finds about one node of the cluster, itself included. */
export interface NodeHealth {
  readonly node: string
  /** 0: healthy, 1: unusable. */
  readonly score: number
  /** Sorted. */
  readonly symptoms: readonly NodeSymptom[]
  /** By this node's wall clock; when it became so. */
  readonly since: number
  /** A sentence with the numbers. */
  readonly why: string
}

/** What a node measures of itself and of its links, and sends to the others about once a second. */
export interface Vitals {
  /** How long a write of its log takes, usually; null: it has not written lately. */
  readonly diskMs: number | null
  /** For how long its event loop stood still in the last {@link pauseWindowMs}. */
  readonly pausedMs: number
  /** One to each other member. */
  readonly links: readonly LinkVitals[]
}

export interface LinkVitals {
  readonly peer: string
  /** There and back, without the time at the other end; null: not measured lately. */
  readonly roundTripMs: number | null
  /** Since the peer was last heard. */
  readonly silentMs: number
  /** How often the stream to it broke in the last {@link breakWindowMs}. */
  readonly breaks: number
}

export const pauseWindowMs = 10_000
export const breakWindowMs = 60_000

/** One measure of one node, beside its limit. */
export interface Finding {
  readonly symptom: NodeSymptom
  /** How many times the limit; from 1 on it is a symptom. */
  readonly excess: number
  readonly why: string
}

interface Measure {
  readonly symptom: NodeSymptom
  /** Less than this is healthy, whatever the others have. */
  readonly least: number
  readonly of: (member: Member) => number | null
  readonly say: (value: number, usual: number) => string
}

interface Member {
  readonly vitals: Vitals | undefined
  /** To other voters. */
  readonly links: readonly LinkVitals[]
  /** Of them, for a majority. */
  readonly needs: number
}

/** So many times what is usual among the others is too much. */
const timesUsual = 4

const measures: readonly Measure[] = [
  {
    symptom: 'silent',
    least: 5_000,
    of: (member) => reach(member, ({ silentMs }) => silentMs),
    say: (value) => `it has had no contact with a majority for ${seconds(value)}`,
  },
  {
    symptom: 'flapping',
    least: 3,
    of: (member) => reach(member, ({ breaks }) => breaks),
    say: (value) => `its connections broke ${value} times within a minute`,
  },
  {
    symptom: 'slow-link',
    least: 250,
    of: (member) => reach(member, ({ roundTripMs }) => roundTripMs),
    say: (value, usual) =>
      `its round trip to a majority takes ${milliseconds(value)} (other nodes: ${milliseconds(usual)})`,
  },
  {
    symptom: 'slow-disk',
    least: 150,
    of: ({ vitals }) => vitals?.diskMs ?? null,
    say: (value, usual) =>
      `a disk write takes ${milliseconds(value)} (other nodes: ${milliseconds(usual)})`,
  },
  {
    symptom: 'paused',
    least: 1_000,
    of: ({ vitals }) => vitals?.pausedMs ?? null,
    say: (value, usual) =>
      `it was paused for ${seconds(value)} of the last 10 s (other nodes: ${seconds(usual)})`,
  },
]

interface Membership {
  readonly voters: readonly string[]
  readonly learners: readonly string[]
}

/**
 * What is wrong with whom, from what the nodes measured at one moment. Nobody is blamed for a link
 * alone, since it has two ends: a node has the link by which it reaches a majority, and that one
 * counts. And nobody is blamed for what is usual among the others: a busy cluster is not unhealthy.
 *
 * `latest`: what each member sent last, however old. All members are in the answer.
 */
export function examine(
  { voters, learners }: Membership,
  latest: ReadonlyMap<string, Vitals>,
): ReadonlyMap<string, readonly Finding[]> {
  const ids = [...new Set([...voters, ...learners])]
  const members = new Map(ids.map((id) => [id, memberOf(id, voters, latest)]))
  return new Map(
    [...members].map(([id, member]) => {
      const others = [...members].flatMap(([other, each]) => (other === id ? [] : [each]))
      const findings = measures.flatMap((measure) => findingOf(measure, member, others) ?? [])
      // The other measurements of a silent node are out of date.
      const silent = findings.filter(({ symptom, excess }) => symptom === 'silent' && excess >= 1)
      return [id, silent.length > 0 ? silent : findings]
    }),
  )
}

function findingOf(measure: Measure, member: Member, others: readonly Member[]): Finding | null {
  const value = measure.of(member)
  if (value === null) return null
  const known = others.flatMap((other) => measure.of(other) ?? []).sort((a, b) => a - b)
  // The others have sent nothing yet, so there is nothing to compare with.
  if (known.length === 0 && others.length > 0) return null
  const usual = known.length === 0 ? 0 : quantile(known, 0.5)
  return {
    symptom: measure.symptom,
    excess: value / Math.max(measure.least, timesUsual * usual),
    why: measure.say(value, usual),
  }
}

function memberOf(
  id: string,
  voters: readonly string[],
  latest: ReadonlyMap<string, Vitals>,
): Member {
  const links = voters.flatMap((other) => (other === id ? [] : (linkOf(latest, id, other) ?? [])))
  return { vitals: latest.get(id), links, needs: Math.floor(voters.length / 2) }
}

/** Both ends measure it; the worse value counts, since the other may be old. */
function linkOf(latest: ReadonlyMap<string, Vitals>, a: string, b: string): LinkVitals | null {
  const one = latest.get(a)?.links.find(({ peer }) => peer === b)
  const other = latest.get(b)?.links.find(({ peer }) => peer === a)
  if (one === undefined || other === undefined) return one ?? other ?? null
  const trips = [one, other].flatMap(({ roundTripMs }) => roundTripMs ?? [])
  return {
    peer: b,
    roundTripMs: trips.length === 0 ? null : Math.max(...trips),
    silentMs: Math.max(one.silentMs, other.silentMs),
    breaks: Math.max(one.breaks, other.breaks),
  }
}

/** The best that holds for as many links as a majority takes; null: too few are known. */
function reach(
  { links, needs }: Member,
  valueOf: (link: LinkVitals) => number | null,
): number | null {
  const values = links.flatMap((link) => valueOf(link) ?? []).sort((a, b) => a - b)
  return values[needs - 1] ?? null
}

const milliseconds = (ms: number): string => `${Math.round(ms)} ms`
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

/** How one symptom of a node goes on, from examination to examination. */
interface Course {
  readonly isSick: boolean
  /** Examinations in a row that speak against `isSick`. */
  readonly against: number
  /** The latest that spoke for `isSick`: what was wrong stays said until it is forgotten. */
  readonly finding: Finding
}

/** Examinations in a row; there is one a second. */
const sickAfter = 3
const wellAfter = 10
/** Of the limit: between this and 1 a symptom stays what it is. */
const clearlyWell = 0.7

/**
 * The health of a node that others act on. A symptom has to last for a while before it counts, and to be
 * clearly gone for longer before it is forgotten: what comes and goes would move leadership to and fro.
 */
export class HealthRecord {
  readonly #node: string
  readonly #courses = new Map<NodeSymptom, Course>()
  #health: NodeHealth

  constructor(node: string, nowMs: number) {
    this.#node = node
    this.#health = { node, score: 0, symptoms: [], since: nowMs, why: 'nothing is wrong' }
  }

  get health(): NodeHealth {
    return this.#health
  }

  /** What an examination has found, about once a second. */
  examined(findings: readonly Finding[], nowMs: number): void {
    const found = new Map(findings.map((finding) => [finding.symptom, finding]))
    for (const symptom of this.#courses.keys()) {
      if (!found.has(symptom)) found.set(symptom, { symptom, excess: 0, why: '' })
    }
    for (const finding of found.values()) {
      this.#courses.set(finding.symptom, next(this.#courses.get(finding.symptom), finding))
    }
    const sick = [...this.#courses.values()]
      .filter(({ isSick }) => isSick)
      .map(({ finding }) => finding)
      .sort((a, b) => (a.symptom < b.symptom ? -1 : 1))
    const symptoms = sick.map(({ symptom }) => symptom)
    const before = this.#health
    const isSame = symptoms.join() === before.symptoms.join()
    this.#health = {
      node: this.#node,
      score: Math.max(0, ...sick.map(scoreOf)),
      symptoms,
      since: isSame ? before.since : nowMs,
      why: sick.length === 0 ? 'nothing is wrong' : sick.map(({ why }) => why).join('; '),
    }
  }
}

function next(course: Course | undefined, finding: Finding): Course {
  const { isSick, against, finding: before } = course ?? { isSick: false, against: 0, finding }
  const speaksAgainst = isSick ? finding.excess < clearlyWell : finding.excess >= 1
  if (!speaksAgainst) return { isSick, against: 0, finding }
  const turns = against + 1 >= (isSick ? wellAfter : sickAfter)
  return turns
    ? { isSick: !isSick, against: 0, finding }
    : { isSick, against: against + 1, finding: before }
}

/** A half at the limit, and on towards 1; at least a half as long as it counts. */
function scoreOf({ excess }: Finding): number {
  return Math.max(0.5, excess / (1 + excess))
}

/** A voter as its leader knows it. */
interface Follower {
  readonly id: string
  /** Last entry that it is known to hold. */
  readonly matchIndex: number
}

/**
 * The successor of an unhealthy leader. It must be healthy, or leadership would come straight back, and have every
 * committed entry, since writes stop until it has caught up. Null: the leader is healthy, or no node is better. A
 * leader without contact to a majority needs no successor: it steps down anyway.
 */
export function chooseSuccessor(
  own: NodeHealth,
  all: readonly NodeHealth[],
  {
    followers,
    commitIndex,
    isolated,
  }: {
    readonly followers: readonly Follower[]
    readonly commitIndex: number
    /** The cluster has decided that they do not lead, healthy or not. */
    readonly isolated: readonly string[]
  },
): string | null {
  const isUnheard = own.symptoms.every((symptom) => symptom === 'silent')
  if (isUnheard && !isolated.includes(own.node)) return null
  const well = new Set(all.filter(({ score }) => score === 0).map(({ node }) => node))
  const able = followers
    .filter(({ id, matchIndex }) => well.has(id) && matchIndex >= commitIndex)
    .filter(({ id }) => !isolated.includes(id))
    .sort((a, b) => b.matchIndex - a.matchIndex || (a.id < b.id ? -1 : 1))
  return able[0]?.id ?? null
}
