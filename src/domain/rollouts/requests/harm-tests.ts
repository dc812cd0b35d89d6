/** Tests replicas for more errors and for slower answers: against their own past, and against other replicas. */
import {
  errorRateOf,
  errorsAgainstOthers,
  errorsAgainstUsual,
  onLikeHosts,
  slownessAgainst,
  usualErrorRate,
} from './evidence.js'
import { doubtfulAt, SequentialTest } from './sequential-test.js'
import { addTraffic, meanDoublings, noTraffic, sumTraffic, type Traffic } from './traffic.js'
import type { RequestHarm } from './types.js'

/** The latest interval of some replicas, and what is usual for them. */
export interface HarmSample {
  readonly latest: Traffic
  readonly usual: Traffic
  /** The minutes before the latest interval. */
  readonly recent?: Traffic
}

/** The replicas without the change. */
export interface OthersSample extends HarmSample {
  /** True if they have no requests that count, but probably will soon. */
  readonly areAwaited?: boolean
}

export interface TestedHarm {
  readonly finding: 'doubtful' | 'raised' | 'harmed'
  readonly harm: RequestHarm
}

/** The evidence is undefined if the interval has too few requests to say anything. */
interface Measure {
  /** Higher for a replica that is worse off than usual. */
  readonly badness: (sample: HarmSample) => number
  readonly againstUsual: (samples: readonly HarmSample[], own: HarmSample) => number | undefined
  readonly againstOthers: (own: Traffic, others: Traffic) => number | undefined
  readonly isHalfAsBad: (one: Traffic, other: Traffic) => boolean
}

const measures: Readonly<Record<RequestHarm, Measure>> = {
  errors: {
    // By one interval alone, rare errors would always be those of the excused replicas.
    badness: ({ latest, usual, recent = noTraffic }) =>
      latest.errors + recent.errors - (latest.requests + recent.requests) * errorRateOf(usual),
    againstUsual: (samples, { latest, usual }) => {
      if (latest.requests === 0) return undefined
      const known = sumTraffic([...new Set(samples.map((one) => one.usual))]).requests
      return errorsAgainstUsual(latest.errors, latest.requests * usualErrorRate(usual, known))
    },
    againstOthers: errorsAgainstOthers,
    isHalfAsBad: (one, other) => 2 * errorRateOf(one) >= errorRateOf(other),
  },
  slowness: {
    badness: ({ latest, usual }) => meanDoublings(latest) - meanDoublings(usual),
    againstUsual: (_samples, { latest, usual }) => slownessAgainst(latest, usual),
    againstOthers: slownessAgainst,
    isHalfAsBad: (one, other) => meanDoublings(one) + 1 >= meanDoublings(other),
  },
}

/** The evidence of an interval that says nothing. So a finding does not outlast the traffic by more than two minutes. */
const fading = 0.8
const nobody: HarmSample = { latest: noTraffic, usual: noTraffic }

/** In the usual traffic of the sum, each replica has the share that it has of the latest requests. */
function sumSamples(samples: readonly HarmSample[]): HarmSample {
  return {
    latest: sumTraffic(samples.map(({ latest }) => latest)),
    usual: samples.reduce(
      (sum, { latest, usual }) => addTraffic(sum, usual, latest.requests / usual.requests),
      noTraffic,
    ),
  }
}

/** True if one interval of these samples shows the harm that `later` has, and at least half as much of it. */
export function showsAlready(
  samples: readonly HarmSample[],
  harm: RequestHarm,
  later: Traffic,
): boolean {
  const { againstUsual, isHalfAsBad } = measures[harm]
  const own = sumSamples(samples)
  return (againstUsual(samples, own) ?? 0) >= doubtfulAt && isHalfAsBad(own.latest, later)
}

export class HarmTests {
  readonly #tests = (['errors', 'slowness'] as const).map((harm) => ({
    harm,
    usual: new SequentialTest(),
    others: new SequentialTest(),
    harmless: new SequentialTest(),
  }))
  #doubted: RequestHarm | undefined
  /** True while the others are awaited, unless the finding was `raised` before. */
  #awaitsOthers = false

  /** Earlier tests have pointed to the harm `doubted`. It stays doubtful until an interval speaks against it. */
  constructor(doubted?: RequestHarm) {
    this.#doubted = doubted
  }

  /**
   * Takes one interval. The `excused` worst samples are left out, as a rule lets some replicas fail. So one bad host, or
   * one that lies, does not decide for a large group.
   */
  add(samples: readonly HarmSample[], others: OthersSample = nobody, excused = 0): void {
    const hasOthers = others.latest.requests > 0
    // A load balancer takes the traffic from replicas that fail, which does not clear them.
    if (hasOthers && samples.every(({ latest }) => latest.requests === 0)) return
    const { areAwaited = false } = others
    this.#awaitsOthers = areAwaited && this.harm?.finding !== 'raised'
    for (const test of this.#tests) {
      const { badness, againstUsual, againstOthers } = measures[test.harm]
      const counted =
        excused > 0 ? samples.toSorted((a, b) => badness(b) - badness(a)).slice(excused) : samples
      const own = sumSamples(counted)
      const evidence = againstUsual(counted, own)
      test.usual.add(evidence ?? fading)
      if (test.harm === this.#doubted && (evidence ?? fading) < 1) this.#doubted = undefined
      test.harmless.add(1 / (evidence ?? 1))
      if (areAwaited) continue
      const alike = onLikeHosts(others.latest, others.usual, own.usual)
      if (hasOthers) test.others.add(againstOthers(own.latest, alike) ?? fading)
      // That a host was worse than others must not count against a change once no others are left. Nor does their absence speak for it.
      else test.others = new SequentialTest()
    }
  }

  /** True if the latest intervals surely look as usual. Too few requests show that no more than they show harm. */
  isFreeOf(harm: RequestHarm): boolean {
    return this.#tests.some((test) => test.harm === harm && test.harmless.isSure)
  }

  /** Returns the gravest finding. */
  get harm(): TestedHarm | undefined {
    const find = (
      finding: TestedHarm['finding'],
      holds: (usual: SequentialTest, others: SequentialTest) => boolean,
    ): TestedHarm | undefined => {
      const test = this.#tests.find(({ usual, others }) => holds(usual, others))
      return test && { finding, harm: test.harm }
    }
    return (
      find('harmed', (usual, others) => usual.isSure && others.isSure) ??
      // With few replicas, the comparison with the others takes longer than that with the past.
      find(
        'raised',
        (usual, others) => usual.isSure && others.chance === 1 && !this.#awaitsOthers,
      ) ??
      find('doubtful', (usual) => usual.isSure || usual.isDoubtful) ??
      (this.#doubted && { finding: 'doubtful', harm: this.#doubted })
    )
  }
}
