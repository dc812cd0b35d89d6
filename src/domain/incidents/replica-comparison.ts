/**
 * Tests whether a metric is worse in the replicas that have a change. They must be worse than in their own past, which
 * excuses a host that was already bad, and worse than the other replicas, which excuses an outage that all share.
 */
import { evidenceMax, SequentialTest, warmUpMs } from '../rollouts/index.js'
import { meanOf, medianOf } from './statistics.js'
import { UsualValues, type Deviation, type Round, type UsualSplit } from './usual-values.js'

interface Pace {
  readonly intervalMs: number
  /** The time over which each value is averaged, if that is known. */
  readonly windowMs?: number | undefined
}

export interface ReplicasVerdict {
  /** `silent` means that the replicas with the change have stopped reporting while most others still report. */
  readonly verdict: 'worse' | 'silent' | 'no difference' | 'no data'
  /** The number of replicas that reported recently. */
  readonly units: { readonly with: number; readonly without: number }
  /** The number of intervals since the start of the stage in which both groups were compared. */
  readonly rounds: number
  /** How much the replicas with the change have risen relative to the others. */
  readonly shift: number
  /** The baseline value of one replica. */
  readonly usual: number
  /** An upper bound for the chance of this much evidence if the change is harmless. */
  readonly p: number
  /** The first of the recent bad samples. Null unless the verdict is bad. */
  readonly worseSince: number | null
}

/** Faults come in bursts, so samples that are closer together say nothing new. */
const stepMsMin = 10_000
/** How often a sample is beyond the fence by chance at most, and how often it is if the change harms. */
const raisedRate = { byChance: 0.05, ifHarmed: 0.05 * evidenceMax }
/** Replicas always differ. So another one suffers alike if it has this share of the harm. */
const alikeShare = 1 / 3
/** How many times as often a replica suffers with a harmful change as without it. */
const harmfulTimes = 20
/** Rounds without a sample after which replicas count as silent, as for any other source. */
const silentMin = 3
const roundsKept = 120
/** The shift is taken from this many samples. A test is no longer sure once all of them are usual. */
const samplesKept = 6

export class ReplicaComparison {
  readonly #usual: UsualValues
  /** Samples this far apart share no request, so each is evidence of its own. */
  readonly #stepMs: number
  /** From the first round to the first one that holds nothing of the warm-up. */
  readonly #coldMs: number
  readonly #againstPast = new SequentialTest()
  readonly #againstOthers = new SequentialTest()
  #dueAt: number | undefined
  #rounds = 0
  #recent: readonly Deviation[] = []
  /** Those of the recent rounds that the tests have taken. */
  #tested: readonly Deviation[] = []
  #replicas: ReplicasVerdict['units']
  /** The counts when a replica with the change last reported. */
  #lastHeard: ReplicasVerdict['units']
  /** The times of the rounds since then in which most others still reported. */
  #silent: readonly number[] = []

  constructor({ intervalMs, windowMs = intervalMs, ...split }: UsualSplit & Pace) {
    this.#usual = new UsualValues(split)
    this.#stepMs = Math.max(stepMsMin, intervalMs, windowMs)
    this.#coldMs = warmUpMs + Math.max(0, windowMs - intervalMs)
    this.#replicas = this.#usual.count(split.before.slice(-silentMin))
    this.#lastHeard = this.#replicas
  }

  next(round: Round): void {
    this.#replicas = this.#usual.count([round])
    if (this.#replicas.with > 0) {
      this.#lastHeard = this.#replicas
      this.#silent = []
    } else if (this.#lastHeard.with > 0 && 2 * this.#replicas.without > this.#lastHeard.without) {
      this.#silent = [...this.#silent, round.at].slice(0, silentMin)
    }
    this.#dueAt ??= round.at + this.#coldMs
    const deviation = this.#usual.deviationOf(round)
    if (deviation === undefined) return
    this.#rounds += 1
    this.#recent = [...this.#recent, deviation].slice(-roundsKept)
    // Scrapes are not punctual.
    if (round.at < this.#dueAt - this.#stepMs / 20) return
    this.#dueAt = round.at + this.#stepMs
    this.#tested = [...this.#tested, deviation].slice(-samplesKept)
    this.#againstPast.add(evidenceAgainstPast(this.#isRaised(deviation)))
    this.#againstOthers.add(evidenceAgainstOthers(deviation, this.#usual.fences.own))
  }

  /** True if there is a baseline and both groups report, also during the warm-up. */
  get isComparing(): boolean {
    return this.#rounds > 0 && this.#replicas.with > 0 && this.#replicas.without > 0
  }

  get found(): ReplicasVerdict {
    const raised = this.#tested.filter((one) => this.#isRaised(one))
    const shown = raised.length > 0 ? raised : this.#tested
    const facts = {
      units: this.#replicas,
      rounds: this.#rounds,
      shift: shown.length > 0 ? meanOf(shown.map(({ shift }) => shift)) : 0,
      usual: this.#usual.value,
      p: Math.max(this.#againstPast.chance, this.#againstOthers.chance),
      worseSince: null,
    }
    if (this.#silent.length >= silentMin) {
      return { ...facts, verdict: 'silent', worseSince: this.#silent[0] ?? null }
    }
    if (!this.isComparing || shown.length === 0) return { ...facts, verdict: 'no data' }
    return this.#againstPast.isSure && this.#againstOthers.isSure
      ? { ...facts, verdict: 'worse', worseSince: raised[0]?.at ?? null }
      : { ...facts, verdict: 'no difference' }
  }

  /** Returns true if the replicas without the change have suffered too since then, which rules the change out. */
  suffersAlike(since: number): boolean {
    const latest = this.#recent.filter(({ at }) => at >= since)
    if (latest.length === 0) return false
    const own = meanOf(latest.map((one) => medianOf(one.own)))
    const others = meanOf(latest.map((one) => meanOf(one.others)))
    // Many replicas also suffer alike if they have more of the harm together.
    const share = Math.min(alikeShare, this.#lastHeard.with / this.#lastHeard.without)
    return others > Math.max(this.#usual.fences.others, share * own)
  }

  #isRaised({ own }: Deviation): boolean {
    return medianOf(own) > this.#usual.fences.own
  }
}

/** A metric may have any distribution, so it only counts whether a sample is raised. Returns the ratio of likelihoods. */
function evidenceAgainstPast(isRaised: boolean): number {
  const { byChance, ifHarmed } = raisedRate
  return isRaised ? ifHarmed / byChance : (1 - ifHarmed) / (1 - byChance)
}

/**
 * If the change is harmless, each replica is as likely to suffer as any other. That holds however many suffer and however
 * much, so an outage that all share is no evidence. Returns the ratio of likelihoods.
 */
function evidenceAgainstOthers({ own, others }: Deviation, fence: number): number {
  const least = alikeShare * Math.max(fence, medianOf(own))
  const suffering = (group: readonly number[]): number => group.filter((one) => one > least).length
  const ownShare = own.length / (own.length + others.length)
  return Math.exp(
    suffering(own) * Math.log(harmfulTimes) -
      (suffering(own) + suffering(others)) * Math.log1p((harmfulTimes - 1) * ownShare),
  )
}
