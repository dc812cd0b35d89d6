/**
 * Exponential and logarithm built from the four basic operations. IEEE 754 specifies those to the last bit, while
 * `Math.exp` and `Math.log` differ between builds of V8. So refitting a model on the same examples gives the same
 * digest on every machine.
 */

/** The constant ln 2, split in two so that k times the high part is exact for every exponent k of a double. */
const ln2High = 0.69314718036912381649
const ln2Low = 1.90821492927058770002e-10
const expTerms = 13
const logTerms = 11

export function exp(x: number): number {
  if (Number.isNaN(x)) return x
  if (x > 709) return Number.POSITIVE_INFINITY
  if (x < -700) return 0
  const k = Math.round(x / (ln2High + ln2Low))
  const r = x - k * ln2High - k * ln2Low
  // Taylor series by Horner's rule. |r| is at most 0.35, so the next term is below 1e-17.
  let sum = 1
  for (let n = expTerms; n >= 1; n -= 1) sum = 1 + (r / n) * sum
  return sum * powerOfTwo(k)
}

/** The result is exact, because multiplying powers of two loses no bits. */
function powerOfTwo(k: number): number {
  let power = 1
  let base = k < 0 ? 0.5 : 2
  for (let left = Math.abs(k); left > 0; left = Math.floor(left / 2)) {
    if (left % 2 === 1) power *= base
    base *= base
  }
  return power
}

/** Returns the natural logarithm, or NaN unless `x` is positive. */
export function log(x: number): number {
  if (!(x > 0) || x === Number.POSITIVE_INFINITY) return x > 0 ? x : Number.NaN
  let mantissa = x
  let k = 0
  while (mantissa > Math.SQRT2) {
    mantissa /= 2
    k += 1
  }
  while (mantissa < Math.SQRT1_2) {
    mantissa *= 2
    k -= 1
  }
  // ln m = 2 artanh((m - 1) / (m + 1)); its argument is at most 0.172.
  const f = (mantissa - 1) / (mantissa + 1)
  const square = f * f
  let sum = 0
  for (let n = logTerms; n >= 0; n -= 1) sum = sum * square + 1 / (2 * n + 1)
  return 2 * f * sum + k * ln2Low + k * ln2High
}

export function sigmoid(logit: number): number {
  return 1 / (1 + exp(-logit))
}

/** A signed log scale for counts and times, which span many orders of magnitude. */
export function magnitude(x: number): number {
  return x < 0 ? -log(1 - x) : log(1 + x)
}
