/** The little of DER (ITU-T X.690) that made-up certificates need. The certificate library cannot edit a certificate. */

export const tags = {
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  oid: 0x06,
  text: 0x0c,
  shortTime: 0x17,
  time: 0x18,
  sequence: 0x30,
  set: 0x31,
  dnsName: 0x82,
  address: 0x87,
  version: 0xa0,
  extensions: 0xa3,
} as const

/** The content must be shorter than 64 KiB. */
export function element(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts)
  const { length } = content
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length]
  return Buffer.concat([Buffer.from([tag, ...size]), content])
}

export const sequence = (...parts: readonly Uint8Array[]): Buffer =>
  element(tags.sequence, Buffer.concat(parts))

/** Splits a valid sequence into its elements. */
export function elementsIn(whole: Buffer): Buffer[] {
  const parts: Buffer[] = []
  for (let at = contentAt(whole, 0).start; at < whole.length; at = contentAt(whole, at).end)
    parts.push(whole.subarray(at, contentAt(whole, at).end))
  return parts
}

function contentAt(bytes: Buffer, at: number): { start: number; end: number } {
  const first = bytes.readUInt8(at + 1)
  const more = first < 128 ? 0 : first - 128
  const start = at + 2 + more
  return { start, end: start + (first < 128 ? first : bytes.readUIntBE(at + 2, more)) }
}

export function pemOf(label: string, der: Buffer): string {
  const lines = der.toString('base64').replace(/.{1,64}/g, '$&\n')
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`
}
