/** Chooses the proxy for a request to a third party, from the usual variables (docs/reference/processes.md#proxy). */
import { BlockList, isIP } from 'node:net'
import { CountersignError } from './errors.js'

type Variables = Readonly<Record<string, string | undefined>>

export interface Proxy {
  /** Without the credentials, so that it can be shown. */
  readonly origin: string
  /** The value of the Proxy-Authorization header. */
  readonly authorization: string | undefined
}

/** Returns undefined for a direct request. Throws CONFIG_INVALID if the request needs a proxy whose URL is unusable. */
export function chooseProxy(target: URL, variables: Variables): Proxy | undefined {
  const isSecure = target.protocol === 'https:'
  const { name, value } = firstSet(variables, isSecure ? 'https_proxy' : 'http_proxy')
  const host = bareHost(target.hostname)
  if (value === '' || isLocalhost(host)) return undefined
  const port = target.port === '' ? (isSecure ? '443' : '80') : target.port
  const exceptions = firstSet(variables, 'no_proxy')
    .value.toLowerCase()
    .split(/[\s,]+/)
  if (exceptions.some((entry) => matches(entry, host, port))) return undefined
  const proxy = parseProxy(value)
  // A proxy on another machine cannot reach the other loopback addresses of this one either.
  if (isLoopback(host) && !(proxy && isLoopback(bareHost(new URL(proxy.origin).hostname)))) {
    return undefined
  }
  if (proxy !== undefined) return proxy
  // The value is not quoted, because it may hold a password.
  const message = `${name} is not the URL of an HTTP proxy: write http://HOST:PORT, or list ${host} in NO_PROXY`
  throw new CountersignError('CONFIG_INVALID', message, { details: { variable: name } })
}

/** As in curl, the lower-case name comes first. An empty variable counts as not set. */
function firstSet(variables: Variables, lowerCase: string): { name: string; value: string } {
  const read = (name: string) => ({ name, value: variables[name]?.trim() ?? '' })
  return read(lowerCase).value === '' ? read(lowerCase.toUpperCase()) : read(lowerCase)
}

function parseProxy(text: string): Proxy | undefined {
  try {
    const url = new URL(text.includes('://') ? text : `http://${text}`)
    // A path is what remains of a password with an unescaped `/`, and the host would then be the user's name.
    const hasRest = url.pathname + url.search + url.hash !== '/'
    if (!['http:', 'https:'].includes(url.protocol) || hasRest) return undefined
    const login = decodeURIComponent(`${url.username}:${url.password}`)
    const authorization = `Basic ${Buffer.from(login).toString('base64')}`
    return { origin: url.origin, authorization: login === ':' ? undefined : authorization }
  } catch {
    return undefined
  }
}

/** An entry of NO_PROXY is `*`, a range of addresses, or an address or a domain with an optional port. */
function matches(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true
  const [, network, bits] = /^(.+)\/(\d+)$/.exec(entry) ?? []
  if (network !== undefined) return isInRange(host, bareHost(network), Number(bits))
  const [, named = entry, namedPort = port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? []
  const name = bareHost(named).replace(/^\*?\./, '')
  if (name === '' || namedPort !== port) return false
  return isIP(host) === 0 ? `.${host}`.endsWith(`.${name}`) : isInRange(host, name)
}

/** Without `bits`, the range is a single address. */
function isInRange(host: string, network: string, bits?: number): boolean {
  const version = isIP(host)
  const [family, bitsMax] = version === 6 ? (['ipv6', 128] as const) : (['ipv4', 32] as const)
  if (version === 0 || isIP(network) !== version || (bits ?? 0) > bitsMax) return false
  const range = new BlockList()
  range.addSubnet(network, bits ?? bitsMax, family)
  return range.check(host, family)
}

/** Removes the brackets of an IPv6 address, and the final dot of a name. */
function bareHost(host: string): string {
  return host.replace(/^\[|\]$|\.$/g, '')
}

function isLocalhost(host: string): boolean {
  return ['127.0.0.1', '::1', '0.0.0.0'].includes(host) || `.${host}`.endsWith('.localhost')
}

function isLoopback(host: string): boolean {
  return isLocalhost(host) || isInRange(host, '127.0.0.0', 8)
}
