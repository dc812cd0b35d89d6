/** The short form of a digest that people compare. */

const alphabet = '0123456789ABCDEFGHJKMNPQRSTVWXYZ'
const characters = 16
const groupLength = 4

/**
 * Returns sixteen characters that two people can compare aloud: the digest's first 80 bits in Crockford's base32 (no I,
 * L, O, U). A shorter code could be forged by brute force. Throws RangeError unless `digestHex` has at least 20 hex
 * digits.
 */
export function shortCode(digestHex: string): string {
  const hexDigits = (characters * 5) / 4
  let code = ''
  // Five hex digits are 20 bits, which make one group of four characters.
  for (let at = 0; at < hexDigits; at += 5) {
    const bits = Number(`0x${digestHex.slice(at, at + 5)}`)
    if (digestHex.length < hexDigits || Number.isNaN(bits)) throw new RangeError('not a hex digest')
    if (at > 0) code += '-'
    for (let i = groupLength - 1; i >= 0; i--) code += alphabet.charAt((bits >> (5 * i)) & 31)
  }
  return code
}
