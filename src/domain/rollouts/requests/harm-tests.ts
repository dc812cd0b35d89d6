/** Tests replicas for more errors and for slower answers: against their own past, and against other replicas. */
import {
  errorsAgainstOthers,
  errorsAgainstUsual,
  slownessAgainst,
  usualErrorRate,
} from './evidence.js'
import { evidenceMax, SequentialTest } from './sequential-test.js'
import { addTraffic, meanDoublings, noTraffic, sumTraffic, type Traffic } from './traffic.js'
import type { RequestHarm } from './types.js'

/** The latest interval of a replica with the change, and what is usual for that replica. */
export interface Sample {
  readonly latest: Traffic
  readonly usual: Traffic
}

export interface Harm {
  readonly finding: 'doubtful' | 'raised' | 'harmed'
  readonly harm: RequestHarm
}

interface Measure {
  /** Higher for a replica that is worse off. */
  readonly badness: (traffic: Traffic) => number
  readonly againstUsual: (samples: readonly Sample[], own: Traffic) => number
  readonly againstOthers: (own: Traffic, others: Traffic) => number
}

const measures: Readonly<Record<RequestHarm, Measure>> = {
  errors: {
    badness: ({ errors }) => errors,
    againstUsual: (samples, { errors }) =>
      errorsAgainstUsual(
        errors,
        samples.reduce(
          (sum, { latest, usual }) => sum + latest.requests * usualErrorRate(usual),
          0,
        ),
      ),
    againstOthers: errorsAgainstOthers,
  },
  slowness: {
    badness: meanDoublings,
    againstUsual: (samples, own) => slownessAgainst(own, usualDurations(samples)),
    againstOthers: slownessAgainst,
  },
}

/** Returns what the latest requests would have taken at each replica's usual speed. */
function usualDurations(samples: readonly Sample[]): Traffic {
  return samples.reduce(
    (sum, { latest, usual }) =>
      usual.timed > 0 ? addTraffic(sum, usual, latest.timed / usual.timed) : sum,
    noTraffic,
  )
}

export class HarmTests {
  readonly #tests = (['errors', 'slowness'] as const).map((harm) => ({
    harm,
    usual: new SequentialTest(),
    others: new SequentialTest(),
    harmless: new SequentialTest(),
  }))

  /**
   * Takes one interval. The `excused` worst samples are left out, as a rule lets some replicas fail. So one bad host, or
   * one that lies, does not decide for a large group.
   */
  add(samples: readonly Sample[], others: Traffic = noTraffic, excused = 0): void {
    for (const test of this.#tests) {
      const { badness, againstUsual, againstOthers } = measures[test.harm]
      const byBadness = (a: Sample, b: Sample): number => badness(b.latest) - badness(a.latest)
      const counted = excused > 0 ? samples.toSorted(byBadness).slice(excused) : samples
      const own = sumTraffic(counted.map(({ latest }) => latest))
      const evidence = againstUsual(counted, own)
      test.usual.add(evidence)
      test.harmless.add(1 / evidence)
      // That a host was worse than others must not count against a change once no others are left.
      test.others.add(others.requests > 0 ? againstOthers(own, others) : 1 / evidenceMax)
    }
  }

  /** True if the latest intervals surely look as usual. Too few requests show that no more than they show harm. */
  isFreeOf(harm: RequestHarm): boolean {
    return this.#tests.some((test) => test.harm === harm && test.harmless.isSure)
  }

  /** Returns the gravest finding. */
  get harm(): Harm | undefined {
    const find = (
      finding: Harm['finding'],
      holds: (usual: SequentialTest, others: SequentialTest) => boolean,
    ): Harm | undefined => {
      const test = this.#tests.find(({ usual, others }) => holds(usual, others))
      return test && { finding, harm: test.harm }
    }
    return (
      find('harmed', (usual, others) => usual.isSure && others.isSure) ??
      // With few replicas, the comparison with the others takes longer than that with the past.
      find('raised', (usual, others) => usual.isSure && others.chance === 1) ??
      find('doubtful', (usual) => usual.isSure || usual.isDoubtful)
    )
  }
}
