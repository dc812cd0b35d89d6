import { CountersignError } from './errors.js'

export interface HostPort {
  readonly host: string
  readonly port: number
}

/** Parses `host:port`, `1.2.3.4:port` or `[::1]:port`, or returns null. Port 0 means any free port. */
export function parseAddress(address: string): HostPort | null {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^:[\]]+)):(\d{1,5})$/u.exec(address)
  const host = match?.[1] ?? match?.[2]
  const port = Number(match?.[3])
  return host === undefined || port > 65_535 ? null : { host, port }
}

/** Like {@link parseAddress}, but throws INPUT_INVALID for an invalid address or port 0. */
export function splitAddress(address: string): HostPort {
  const parsed = parseAddress(address)
  if (parsed !== null && parsed.port > 0) return parsed
  throw new CountersignError('INPUT_INVALID', `"${address}" is not host:port.`)
}

export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || loopbackV4.test(host)
}

/** Also matches the IPv4-mapped form that a dual-stack socket reports. */
const loopbackV4 = /^(::ffff:)?127(\.(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)){3}$/iu

/** Strips credentials from a URL. A token in a change would be visible to every reader, permanently. */
export function withoutCredentials(address: string): string {
  return address.replace(/^([a-z+]+:\/\/)[^/]*@/i, '$1')
}
