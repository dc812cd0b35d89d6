/** An IP network (RFC 4632, RFC 4291). */
export interface Network {
  readonly bits: 32 | 128
  readonly address: bigint
  readonly prefix: number
  /** True if written as a single address, without a prefix length. */
  readonly bare: boolean
}

/** Returns null if the text is not a network. A bare `0.0.0.0` or `::` means every address, as in a listen address. */
export function parseNetwork(text: string): Network | null {
  const [written = '', length, ...more] = text.split('/')
  if (more.length > 0) return null
  const bits = written.includes(':') ? 128 : 32
  const address = bits === 32 ? parseV4(written) : parseV6(written)
  if (address === null) return null
  if (length === undefined) {
    return { bits, address, prefix: address === 0n ? 0 : bits, bare: true }
  }
  const prefix = /^\d{1,3}$/.test(length) ? Number(length) : bits + 1
  return prefix <= bits ? { bits, address, prefix, bare: false } : null
}

export function containsNetwork(outer: Network, inner: Network): boolean {
  if (outer.bits !== inner.bits || outer.prefix > inner.prefix) return false
  const host = BigInt(outer.bits - outer.prefix)
  return outer.address >> host === inner.address >> host
}

function parseV4(text: string): bigint | null {
  const parts = text.split('.')
  if (parts.length !== 4) return null
  let address = 0n
  for (const part of parts) {
    if (!/^\d{1,3}$/.test(part) || Number(part) > 255) return null
    address = (address << 8n) | BigInt(part)
  }
  return address
}

function parseV6(text: string): bigint | null {
  const halves = text.split('::')
  if (halves.length > 2) return null
  const [head, tail] = halves.map((half) => (half === '' ? [] : half.split(':')))
  const written = [...(head ?? []), ...(tail ?? [])]
  const missing = 8 - written.length
  if (tail === undefined ? missing !== 0 : missing < 1) return null
  const groups = [...(head ?? []), ...new Array<string>(missing).fill('0'), ...(tail ?? [])]
  let address = 0n
  for (const group of groups) {
    if (!/^[0-9a-f]{1,4}$/i.test(group)) return null
    address = (address << 16n) | BigInt(`0x${group}`)
  }
  return address
}
