/** Reads IP networks (RFC 4632, RFC 4291) into a form that is quick to compare with many others. */
import ipaddr from 'ipaddr.js'
import { memoized } from '../memoized.js'

export interface Network {
  readonly bits: number
  readonly address: bigint
  readonly prefix: number
  /** True if written as a single address, without a prefix length. */
  readonly bare: boolean
}

/** Returns null if the text is not a network. A bare `0.0.0.0` or `::` means every address, as in a listen address. */
export const parseNetwork = memoized((text): Network | null => {
  // The library also takes `10` and `0x7f.1` for addresses, and is slow to refuse other texts.
  const [, written, length] =
    /^(\d{1,3}(?:\.\d{1,3}){3}|[\da-f]{0,4}:[\da-f]{0,4}:[\da-f:]{0,35})(?:\/(\d{1,3}))?$/i.exec(
      text,
    ) ?? []
  if (written === undefined || !ipaddr.isValid(written)) return null
  const bytes = ipaddr.parse(written).toByteArray()
  const bits = bytes.length * 8
  const address = bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n)
  const prefix = length === undefined ? (address === 0n ? 0 : bits) : Number(length)
  return prefix <= bits ? { bits, address, prefix, bare: length === undefined } : null
})

export function containsNetwork(outer: Network, inner: Network): boolean {
  if (outer.bits !== inner.bits || outer.prefix > inner.prefix) return false
  const host = BigInt(outer.bits - outer.prefix)
  return outer.address >> host === inner.address >> host
}
