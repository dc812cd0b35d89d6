/** Says beforehand how soon a stage would notice errors. */
import { maxOf } from '../../../base/lists.js'
import { requestsPerIntervalMin } from './change-requests.js'
import { errorsAgainstOthers, errorsAgainstUsual, usualErrorRate } from './evidence.js'
import { intervalMs, pastIntervals, warmUpMs } from './replica-traffic.js'
import { evidenceMax, intervalsUntilSure } from './sequential-test.js'
import { addTraffic, noTraffic } from './traffic.js'

/** The forecast is for a service that is healthy now, and a change with which this share of the requests fails. */
export const forecastErrorRate = 0.05
const healthyErrorRate = 0.001

/**
 * Takes the requests in a second of the two groups, and returns the usual time until the rollback. Without a second
 * group, it is the time until people are told. Undefined if there is too little traffic.
 */
export function msUntilNoticed(perSecond: {
  readonly with: number
  readonly without: number
}): number | undefined {
  const requests = (perSecond.with * intervalMs) / 1000
  if (requests < requestsPerIntervalMin) return undefined
  const others = { ...noTraffic, requests: (perSecond.without * intervalMs) / 1000 }
  const past = addTraffic(
    noTraffic,
    { ...noTraffic, requests, errors: requests * healthyErrorRate },
    pastIntervals,
  )
  const expected = requests * usualErrorRate(past)
  const tests = [(errors: number): number => errorsAgainstUsual(errors, expected)]
  if (others.requests > 0)
    tests.push((errors) => errorsAgainstOthers({ ...noTraffic, requests, errors }, others))
  const intervals = tests.map((evidenceOf) =>
    intervalsUntilSure(typicalEvidence(evidenceOf, requests * forecastErrorRate)),
  )
  const ms = warmUpMs + (maxOf(intervals) + 0.5) * intervalMs
  return Number.isFinite(ms) ? ms : undefined
}

/** Returns the geometric mean of the evidence, for errors that come by Poisson's distribution with this mean. */
function typicalEvidence(evidenceOf: (errors: number) => number, mean: number): number {
  const logAt = (errors: number): number => Math.log(Math.min(evidenceMax, evidenceOf(errors)))
  // With so many errors, chance no longer matters.
  if (mean > 50) return Math.exp(logAt(mean))
  let sum = 0
  for (let errors = 0, chance = Math.exp(-mean); errors < 120; chance *= mean / ++errors)
    sum += chance * logAt(errors)
  return Math.exp(sum)
}
