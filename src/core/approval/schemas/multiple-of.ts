import type { Work } from './work.js'

/** Divides the numbers as they are written in canonical JSON, so 0.3 is a multiple of 0.1 although no double is. */
export function isMultipleOf(value: number, divisor: number, work: Work): boolean {
  if (Number.isInteger(divisor)) return value % divisor === 0
  const a = toDecimal(value)
  const b = toDecimal(divisor)
  const shift = a.exponent - b.exponent
  work.left -= stepsPerDivision + (Math.abs(shift) >>> 4)
  const scale = 10n ** BigInt(Math.abs(shift))
  return (shift < 0 ? a.digits % (b.digits * scale) : (a.digits * scale) % b.digits) === 0n
}

const stepsPerDivision = 10

/** The number is `digits` times ten to the power of `exponent`. */
function toDecimal(number: number): { readonly digits: bigint; readonly exponent: number } {
  const [mantissa = '', power = '0'] = String(number).split('e')
  const [whole = '', fraction = ''] = mantissa.split('.')
  return { digits: BigInt(whole + fraction), exponent: Number(power) - fraction.length }
}
