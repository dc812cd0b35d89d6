/** Assesses the health of all nodes from one node's point of view, and chooses a successor for an unhealthy leader. */
import { maxOf } from '../../base/lists.js'
import { quantile } from './statistics.js'

/** Lists of symptoms are sorted alphabetically. */
export type NodeSymptom = 'slow-disk' | 'slow-link' | 'paused' | 'flapping' | 'silent'

/** This node's assessment of one member, which may be itself. */
export interface NodeHealth {
  readonly node: string
  /** From 0 (healthy) to 1 (unusable). */
  readonly score: number
  readonly symptoms: readonly NodeSymptom[]
  /** When the current set of symptoms began, by this node's wall clock. */
  readonly since: number
  /** An explanation with the measured figures. */
  readonly why: string
}

/** A node's measurements of itself and its links, which it sends to its peers about once a second. */
export interface Vitals {
  /** The typical duration of a log write. Null if the node has not written recently. */
  readonly diskMs: number | null
  /** How long the event loop was blocked in the last {@link pauseWindowMs}. */
  readonly pausedMs: number
  readonly links: readonly LinkVitals[]
}

export interface LinkVitals {
  readonly peer: string
  /** The round-trip time, excluding the time spent at the peer. Null without a recent measurement. */
  readonly roundTripMs: number | null
  /** The round-trip time that this link usually has. Null if it was never measured. */
  readonly usualMs: number | null
  /** The time since the last message from the peer. */
  readonly silentMs: number
  /** How often the stream to the peer broke in the last {@link breakWindowMs}. */
  readonly breaks: number
}

export const pauseWindowMs = 10_000
export const breakWindowMs = 60_000

/** One measurement of one node, relative to its limit. */
export interface NodeFinding {
  readonly symptom: NodeSymptom
  /** The value divided by the limit. A ratio of 1 or more is a symptom. */
  readonly excess: number
  readonly why: string
}

interface Measure {
  readonly symptom: NodeSymptom
  /** A value below this is healthy regardless of the other nodes' values. */
  readonly least: number
  readonly of: (member: Member) => number | null
  readonly describe: (value: number, usual: number, member: Member) => string
}

interface Member {
  readonly vitals: Vitals | undefined
  /** The links to the other voters. */
  readonly links: readonly LinkVitals[]
  readonly voters: readonly string[]
}

/** The limit, as a multiple of the other nodes' median. */
const timesUsual = 4
const slowLinkMs = 250

const measures: readonly Measure[] = [
  {
    symptom: 'silent',
    least: 5_000,
    of: (member) => majorityValue(member, ({ silentMs }) => silentMs),
    describe: (value) => `it has had no contact with a majority for ${seconds(value)}`,
  },
  {
    symptom: 'flapping',
    least: 3,
    of: (member) => majorityValue(member, ({ breaks }) => breaks),
    describe: (value) => `its connections broke ${value} times within a minute`,
  },
  {
    symptom: 'slow-link',
    least: slowLinkMs,
    of: (member) => majorityValue(member, latenessOf),
    describe: (value, _, { links }) => {
      const link = links.find((each) => latenessOf(each) === value)
      return `its round trip to a majority takes ${milliseconds(link?.roundTripMs ?? 0)} (usually: ${milliseconds(link?.usualMs ?? 0)})`
    },
  },
  {
    symptom: 'slow-disk',
    least: 150,
    of: ({ vitals }) => vitals?.diskMs ?? null,
    describe: (value, usual) =>
      `a disk write takes ${milliseconds(value)} (other nodes: ${milliseconds(usual)})`,
  },
  {
    symptom: 'paused',
    least: 1_000,
    of: ({ vitals }) => vitals?.pausedMs ?? null,
    describe: (value, usual) =>
      `it was paused for ${seconds(value)} of the last 10 s (other nodes: ${seconds(usual)})`,
  },
]

/** A node far from the others is healthy, but as their leader it would delay every write. */
const distance: Measure = {
  symptom: 'slow-link',
  least: slowLinkMs,
  of: (member) => majorityValue(member, ({ roundTripMs }) => roundTripMs),
  describe: (value, usual) =>
    `its round trip to a majority takes ${milliseconds(value)} (other nodes: ${milliseconds(usual)})`,
}

export type NodeDuty = 'serve' | 'lead'

/** Returns how much slower a link is than usual, scaled so that a long link reaches the limit at twice its time. */
function latenessOf({ roundTripMs, usualMs }: LinkVitals): number | null {
  const usual = usualMs ?? 0
  return roundTripMs === null ? null : (roundTripMs - usual) / Math.max(1, usual / slowLinkMs)
}

interface Membership {
  readonly voters: readonly string[]
  readonly learners: readonly string[]
}

/**
 * Evaluates all members from one set of measurements. A single bad link is blamed on neither end: what counts is the
 * worst link that a node needs to reach a majority. A value that is common among the other nodes is no symptom, because
 * a busy cluster is not an unhealthy one.
 *
 * `latest` has the last report of each member, however old. The result has an entry for every member.
 */
export function examine(
  { voters, learners }: Membership,
  latest: ReadonlyMap<string, Vitals>,
  duty: NodeDuty = 'serve',
): ReadonlyMap<string, readonly NodeFinding[]> {
  const applied = duty === 'lead' ? [...measures, distance] : measures
  const ids = [...new Set([...voters, ...learners])]
  const members = new Map(ids.map((id) => [id, memberOf(id, voters, latest)]))
  return new Map(
    [...members].map(([id, member]) => {
      const others = [...members].flatMap(([other, each]) => (other === id ? [] : [each]))
      const findings = applied.flatMap((measure) => findingOf(measure, member, others) ?? [])
      // The other measurements of a silent node are out of date.
      const silent = findings.filter(({ symptom, excess }) => symptom === 'silent' && excess >= 1)
      return [id, silent.length > 0 ? silent : findings]
    }),
  )
}

function findingOf(
  measure: Measure,
  member: Member,
  others: readonly Member[],
): NodeFinding | null {
  const value = measure.of(member)
  if (value === null) return null
  const known = others.flatMap((other) => measure.of(other) ?? []).sort((a, b) => a - b)
  // The others have sent nothing yet, so there is nothing to compare with.
  if (known.length === 0 && others.length > 0) return null
  const usual = known.length === 0 ? 0 : quantile(known, 0.5)
  return {
    symptom: measure.symptom,
    excess: value / Math.max(measure.least, timesUsual * usual),
    why: measure.describe(value, usual, member),
  }
}

function memberOf(
  id: string,
  voters: readonly string[],
  latest: ReadonlyMap<string, Vitals>,
): Member {
  const links = voters.flatMap((other) => (other === id ? [] : (linkOf(latest, id, other) ?? [])))
  return { vitals: latest.get(id), links, voters }
}

/** Both ends measure a link. The worse value counts, because the better one may be out of date. */
function linkOf(latest: ReadonlyMap<string, Vitals>, a: string, b: string): LinkVitals | null {
  const one = latest.get(a)?.links.find(({ peer }) => peer === b)
  const other = latest.get(b)?.links.find(({ peer }) => peer === a)
  if (one === undefined || other === undefined) return one ?? other ?? null
  const trips = [one, other].flatMap(({ roundTripMs }) => roundTripMs ?? [])
  return {
    peer: b,
    roundTripMs: trips.length === 0 ? null : maxOf(trips),
    // When a node moves, only the other end sees a new address and learns the longer time.
    usualMs: Math.max(one.usualMs ?? 0, other.usualMs ?? 0),
    silentMs: Math.max(one.silentMs, other.silentMs),
    breaks: Math.max(one.breaks, other.breaks),
  }
}

/** Returns the worst value among the best links that make up a majority, or null if too few links are known. */
export function majorityValue(
  { links, voters }: Omit<Member, 'vitals'>,
  valueOf: (link: LinkVitals) => number | null,
): number | null {
  const values = links.flatMap((link) => valueOf(link) ?? []).sort((a, b) => a - b)
  return values[Math.floor(voters.length / 2) - 1] ?? null
}

const milliseconds = (ms: number): string => `${Math.round(ms)} ms`
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

/** The state of one symptom of a node across examinations. */
interface SymptomState {
  readonly isActive: boolean
  /** The number of consecutive examinations that contradict `isActive`. */
  readonly against: number
  /** The latest finding that agreed with `isActive`. It explains the symptom until the symptom is cleared. */
  readonly finding: NodeFinding
}

/** Consecutive examinations, one a second, that set and clear a symptom. */
const setAfter = 3
const clearAfter = 10
/** A symptom clears only below this share of the limit. Between this and 1 it keeps its state. */
const clearBelow = 0.7

/**
 * A node's health with hysteresis. A symptom must last a while before it counts, and be clearly gone for longer before
 * it is cleared. Otherwise an intermittent problem would move leadership back and forth.
 */
export class SymptomRecord {
  readonly #node: string
  readonly #states = new Map<NodeSymptom, SymptomState>()
  #health: NodeHealth

  constructor(node: string, nowMs: number) {
    this.#node = node
    this.#health = { node, score: 0, symptoms: [], since: nowMs, why: 'nothing is wrong' }
  }

  get health(): NodeHealth {
    return this.#health
  }

  /** Records the findings of an examination. Call it about once a second. */
  examined(findings: readonly NodeFinding[], nowMs: number): void {
    const worstLast = findings.toSorted((a, b) => a.excess - b.excess)
    const found = new Map(worstLast.map((finding) => [finding.symptom, finding]))
    for (const symptom of this.#states.keys()) {
      if (!found.has(symptom)) found.set(symptom, { symptom, excess: 0, why: '' })
    }
    for (const finding of found.values()) {
      this.#states.set(finding.symptom, next(this.#states.get(finding.symptom), finding))
    }
    const active = [...this.#states.values()]
      .filter(({ isActive }) => isActive)
      .map(({ finding }) => finding)
      .sort((a, b) => (a.symptom < b.symptom ? -1 : 1))
    const symptoms = active.map(({ symptom }) => symptom)
    const before = this.#health
    const isSame = symptoms.join() === before.symptoms.join()
    this.#health = {
      node: this.#node,
      score: maxOf([0, ...active.map(scoreOf)]),
      symptoms,
      since: isSame ? before.since : nowMs,
      why: active.length === 0 ? 'nothing is wrong' : active.map(({ why }) => why).join('; '),
    }
  }
}

function next(state: SymptomState | undefined, finding: NodeFinding): SymptomState {
  const { isActive, against, finding: before } = state ?? { isActive: false, against: 0, finding }
  const contradicts = isActive ? finding.excess < clearBelow : finding.excess >= 1
  if (!contradicts) return { isActive, against: 0, finding }
  const flips = against + 1 >= (isActive ? clearAfter : setAfter)
  return flips
    ? { isActive: !isActive, against: 0, finding }
    : { isActive, against: against + 1, finding: before }
}

/** The score is 0.5 at the limit and approaches 1 above it. An active symptom never scores below 0.5. */
function scoreOf({ excess }: NodeFinding): number {
  return Math.max(0.5, excess / (1 + excess))
}

interface Follower {
  readonly id: string
  /** The last index that the follower is known to hold. */
  readonly matchIndex: number
}

/**
 * Chooses the successor of an unhealthy leader. It must be healthy, or leadership would come straight back, and it must
 * have every committed entry, because writes stop until it has caught up. Returns null if the leader is healthy or no
 * node qualifies. A leader without contact to a majority needs no successor, since it steps down anyway.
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
    /** Nodes that the cluster has barred from leading, whether or not they are healthy. */
    readonly isolated: readonly string[]
  },
): string | null {
  const isOnlySilent = own.symptoms.every((symptom) => symptom === 'silent')
  if (isOnlySilent && !isolated.includes(own.node)) return null
  const healthy = new Set(all.filter(({ score }) => score === 0).map(({ node }) => node))
  const able = followers
    .filter(({ id, matchIndex }) => healthy.has(id) && matchIndex >= commitIndex)
    .filter(({ id }) => !isolated.includes(id))
    .sort((a, b) => b.matchIndex - a.matchIndex || (a.id < b.id ? -1 : 1))
  return able[0]?.id ?? null
}
