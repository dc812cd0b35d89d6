/** What one interval says for harm, as a ratio of likelihoods: above 1 it speaks for harm, and below 1 against. */
import { evidenceMax } from './sequential-test.js'
import { meanDoublings, type Traffic } from './traffic.js'

/** Replicas always differ, so twice the errors are no harm. These multiples are. */
const times = { harmless: 2, harmful: [5, 20, 100] }
/** Errors come in clusters, so harm does not show in this share of the intervals. */
const quietShare = 0.25
/** A lower rate of errors counts as this one. So harm begins where about one request in 150 fails. */
const usualRateMin = 0.002
/** More than the doubling by which a bucket's bound can part two nearly equal durations. */
const slowerTimes = 2.5
/** The mean of fewer durations says nothing. */
const timedMin = 5
/** How often an interval looks slower by chance at most, and how often it does if answers are slower. */
const looksSlower = { byChance: 0.05, ifHarmed: 0.05 * evidenceMax }

/** `logRatio` compares a harmful multiple with the harmless one. */
function meanOverHarms(logRatio: (harmful: number) => number): number {
  const sum = times.harmful.reduce((all, one) => all + Math.exp(logRatio(one)), 0)
  return quietShare + ((1 - quietShare) * sum) / times.harmful.length
}

/**
 * If nothing is wrong, each error lands on one of the two groups in proportion to its requests. That holds whatever the
 * rate is, so an outage that all share is no evidence.
 */
export function errorsAgainstOthers(own: Traffic, others: Traffic): number {
  const odds = own.requests / others.requests
  const logLikelihood = (multiple: number): number =>
    own.errors * Math.log(multiple) - (own.errors + others.errors) * Math.log1p(multiple * odds)
  return meanOverHarms((harmful) => logLikelihood(harmful) - logLikelihood(times.harmless))
}

/** Compares a count of errors with what the usual rates would give, by Poisson's distribution. */
export function errorsAgainstUsual(errors: number, expected: number): number {
  return meanOverHarms(
    (harmful) =>
      errors * Math.log(harmful / times.harmless) - (harmful - times.harmless) * expected,
  )
}

export const errorRateOf = ({ requests, errors }: Traffic): number => errors / (requests || 1)

/** One more error is assumed among the `known` requests, because a short past may have had none by luck. */
export const usualErrorRate = (usual: Traffic, known = usual.requests): number =>
  Math.max(usualRateMin, errorRateOf(usual) + 1 / known)

/**
 * Returns what the others' requests would have been on hosts as bad as these have always been. Otherwise a host that
 * was already worse would stand out in an outage that all share.
 */
export function onLikeHosts(others: Traffic, theirUsual: Traffic, ownUsual: Traffic): Traffic {
  if (theirUsual.requests === 0) return others
  const rateOf = (usual: Traffic): number => Math.max(usualRateMin, errorRateOf(usual))
  const slower = theirUsual.timed > 0 ? meanDoublings(ownUsual) - meanDoublings(theirUsual) : 0
  return {
    ...others,
    requests: others.requests / Math.max(1, rateOf(ownUsual) / rateOf(theirUsual)),
    doublings: others.doublings + others.timed * Math.max(0, slower),
  }
}

/** The durations of one interval depend on each other, so it only counts whether they look slower. Undefined for too few. */
export function slownessAgainst(own: Traffic, other: Traffic): number | undefined {
  if (Math.min(own.timed, other.timed) < timedMin) return undefined
  const { byChance, ifHarmed } = looksSlower
  const isSlower = meanDoublings(own) - meanDoublings(other) > Math.log2(slowerTimes)
  return isSlower ? ifHarmed / byChance : (1 - ifHarmed) / (1 - byChance)
}
