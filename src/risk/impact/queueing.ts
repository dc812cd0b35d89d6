interface Queue {
  /** For each millisecond. */
  readonly arrivals: number
  readonly servers: number
  /** The mean work on one request. */
  readonly workMs: number
}

/**
 * The share of requests that have to wait (Erlang C), for an offered load below the number of servers.
 * By the recursion of Erlang B, because the factorials of the textbook overflow at 171 servers.
 */
export function erlangC(servers: number, offered: number): number {
  let blocked = 1
  for (let k = 1; k <= servers; k++) blocked = (offered * blocked) / (k + offered * blocked)
  return blocked / (1 - (offered / servers) * (1 - blocked))
}

/** Waiting and work in an M/M/c queue; null when it grows without end. */
export function responseOf({ arrivals, servers, workMs }: Queue): Delay | null {
  const offered = arrivals * workMs
  if (offered >= servers) return null
  const waits = erlangC(servers, offered)
  // The waiting time of a queued request is exponential.
  const waitMs = workMs / (servers - offered)
  return {
    mean: workMs + waits * waitMs,
    variance: workMs * workMs + waits * (2 - waits) * waitMs * waitMs,
  }
}

export interface Outcome {
  /** Tries for each call. */
  readonly tries: number
  /** Until an answer, or until the last try is given up. */
  readonly delay: Delay
}

/**
 * A call that is tried again after each timeout, up to `retries` times. `response` is null when the called
 * service is overloaded: then no answer comes in time.
 */
export function outcomeOf(
  response: Delay | null,
  { timeoutMs, retries }: { readonly timeoutMs: number; readonly retries: number },
): Outcome {
  const { late, inTime, inTimeSquare } =
    response === null ? { late: 1, inTime: 0, inTimeSquare: 0 } : cutAt(response, timeoutMs)
  let tries = 0
  let mean = 0
  let square = 0
  /** The chance that this many tries were too late. */
  let reached = 1
  for (let failed = 0; failed <= retries; failed++) {
    const lost = failed * timeoutMs
    tries += reached
    // The answer comes in this try, after all that was lost.
    mean += reached * (lost * (1 - late) + inTime)
    square += reached * (lost * lost * (1 - late) + 2 * lost * inTime + inTimeSquare)
    reached *= late
  }
  const lost = (retries + 1) * timeoutMs
  mean += reached * lost
  square += reached * lost * lost
  return { tries, delay: { mean, variance: Math.max(0, square - mean * mean) } }
}

/**
 * How long something takes, as a distribution of which mean and variance are known. Sums of waiting and
 * work are near enough to a gamma distribution to tell how often they exceed a timeout; for one server,
 * whose response is exponential, it is exact.
 */
export interface Delay {
  readonly mean: number
  readonly variance: number
}

export const none: Delay = { mean: 0, variance: 0 }

export function sum(...delays: readonly Delay[]): Delay {
  return delays.reduce(
    (all, one) => ({ mean: all.mean + one.mean, variance: all.variance + one.variance }),
    none,
  )
}

/** A whole number of times, and once more with the probability that is left. */
export function times({ mean, variance }: Delay, count: number): Delay {
  const rest = count - Math.floor(count)
  return { mean: mean * count, variance: variance * count + rest * (1 - rest) * mean * mean }
}

/** What a caller sees who gives up after `limit`. */
interface Cut {
  /** The share that takes longer. */
  readonly late: number
  /** Mean and mean square of the rest, each counted into the whole. */
  readonly inTime: number
  readonly inTimeSquare: number
}

function cutAt({ mean, variance }: Delay, limit: number): Cut {
  if (variance <= 0) {
    const isLate = mean > limit
    return isLate
      ? { late: 1, inTime: 0, inTimeSquare: 0 }
      : { late: 0, inTime: mean, inTimeSquare: mean * mean }
  }
  const shape = (mean * mean) / variance
  const x = (limit * mean) / variance
  // P(k + 1, x) = P(k, x) - x^k e^-x / Gamma(k + 1) gives both moments out of one evaluation.
  const first = lowerGamma(shape, x)
  const step = Math.exp(shape * Math.log(x) - x - logGamma(shape + 1))
  const second = Math.max(0, first - step)
  const third = Math.max(0, second - (step * x) / (shape + 1))
  return {
    late: Math.max(0, 1 - first),
    inTime: mean * second,
    inTimeSquare: (mean * mean + variance) * third,
  }
}

const precision = 1e-10

/** Regularised: the series below the mean, the continued fraction above (Abramowitz and Stegun 6.5). */
function lowerGamma(shape: number, x: number): number {
  const scale = Math.exp(shape * Math.log(x) - x - logGamma(shape))
  if (x < shape + 1) {
    let term = 1 / shape
    let total = term
    for (let k = 1; term > total * precision; k++) {
      term *= x / (shape + k)
      total += term
    }
    return scale * total
  }
  // Lentz's method, from the front.
  let b = x + 1 - shape
  let c = Number.MAX_VALUE
  let d = 1 / b
  let fraction = d
  for (let k = 1; k < 1000; k++) {
    const a = -k * (k - shape)
    b += 2
    d = 1 / (a * d + b)
    c = b + a / c
    fraction *= c * d
    if (Math.abs(c * d - 1) < precision) break
  }
  return 1 - scale * fraction
}

/** Stirling's series, from 8 on, where four terms give ten digits; below by its recurrence. */
function logGamma(x: number): number {
  let shift = 0
  let at = x
  for (; at < 8; at++) shift += Math.log(at)
  const square = at * at
  const series = (1 / 12 - (1 / 360 - (1 / 1260 - 1 / (1680 * square)) / square) / square) / at
  return (at - 0.5) * Math.log(at) - at + 0.5 * Math.log(2 * Math.PI) + series - shift
}
