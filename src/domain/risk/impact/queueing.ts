interface Queue {
  /** Requests per millisecond. */
  readonly arrivals: number
  readonly servers: number
  /** The mean service time of one request. */
  readonly workMs: number
}

/**
 * Returns the share of requests that must wait (Erlang C), for an offered load below the number of servers. It uses the
 * Erlang B recursion, because the factorials of the textbook formula overflow at 171 servers.
 */
export function erlangC(servers: number, offered: number): number {
  let blocked = 1
  for (let k = 1; k <= servers; k++) blocked = (offered * blocked) / (k + offered * blocked)
  return blocked / (1 - (offered / servers) * (1 - blocked))
}

/** Returns the waiting plus service time of an M/M/c queue, or null if the queue is unstable. */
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

export interface QueueingOutcome {
  /** The mean number of attempts per call. */
  readonly tries: number
  /** The time until a response arrives or the last attempt times out. */
  readonly delay: Delay
}

/**
 * Models a call that is retried after each timeout, up to `retries` times. `response` is null if the callee is
 * overloaded, in which case every attempt times out.
 */
export function outcomeOf(
  response: Delay | null,
  { timeoutMs, retries }: { readonly timeoutMs: number; readonly retries: number },
): QueueingOutcome {
  const { late, inTime, inTimeSquare } =
    response === null ? { late: 1, inTime: 0, inTimeSquare: 0 } : cutAt(response, timeoutMs)
  let tries = 0
  let mean = 0
  let square = 0
  /** The probability that all attempts so far timed out. */
  let reached = 1
  for (let failed = 0; failed <= retries; failed++) {
    const lost = failed * timeoutMs
    tries += reached
    // Add the case that this attempt succeeds, after the time lost on earlier ones.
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
 * A duration, described by its mean and variance. To estimate how often it exceeds a timeout, it is approximated by a
 * gamma distribution. That is exact for a single server, whose response time is exponential.
 */
export interface Delay {
  readonly mean: number
  readonly variance: number
}

export const none: Delay = { mean: 0, variance: 0 }

export function sum(delays: readonly Delay[]): Delay {
  return delays.reduce(
    (all, one) => ({ mean: all.mean + one.mean, variance: all.variance + one.variance }),
    none,
  )
}

/** Repeats a delay `count` times. A fractional part is the probability of one more repetition. */
export function times({ mean, variance }: Delay, count: number): Delay {
  const rest = count - Math.floor(count)
  return { mean: mean * count, variance: variance * count + rest * (1 - rest) * mean * mean }
}

/** A delay as seen by a caller with a timeout. */
interface Cut {
  /** The share of calls that time out. */
  readonly late: number
  /** The partial first and second moments, over the calls that finish in time. */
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
  // P(k + 1, x) = P(k, x) - x^k e^-x / Gamma(k + 1) gives both moments from one evaluation.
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

/**
 * The regularised lower incomplete gamma function: a series below the mean, and a continued fraction above it
 * (Abramowitz and Stegun 6.5).
 */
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
  // Evaluate the continued fraction with Lentz's method.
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

/** Uses Stirling's series from 8 on, where four terms give ten digits, and the recurrence for smaller arguments. */
function logGamma(x: number): number {
  let shift = 0
  let at = x
  for (; at < 8; at++) shift += Math.log(at)
  const square = at * at
  const series = (1 / 12 - (1 / 360 - (1 / 1260 - 1 / (1680 * square)) / square) / square) / at
  return (at - 0.5) * Math.log(at) - at + 0.5 * Math.log(2 * Math.PI) + series - shift
}
