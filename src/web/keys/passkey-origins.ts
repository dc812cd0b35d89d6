/** On which pages a passkey signs. They are fixed when it is created, and every node has a page of its own. */
import { isLoopback } from '../../base/address.js'
import { isOriginUnder, malformed, originsMax, parsed, type Parsed } from '../../signing/index.js'

/** WebAuthn takes no IP address. */
export const takesPasskeys = ({ origin, hostname }: URL): boolean => isOriginUnder(origin, hostname)

/** The same page under the name that a browser takes; any other address as it is. */
export function byName(address: URL): URL {
  const named = new URL(address)
  if (isLoopback(named.hostname.replace(/^\[(.*)\]$/, '$1'))) named.hostname = 'localhost'
  return named
}

/** Of the pages that nodes name, the other origins that can share a passkey with this one. */
export function otherOrigins(here: URL, pages: readonly string[]): readonly string[] {
  const origins = pages.map((page) => byName(new URL(page)).origin)
  const fitting = origins.filter((each) => scopeOf(here, [each]).kind === 'ok')
  return [...new Set(fitting)].filter((each) => each !== here.origin).slice(0, originsMax - 1)
}

interface Scope {
  /** The longest domain that all hosts are in. */
  readonly rpId: string
  readonly origins: readonly string[]
}

/** `why` is a sentence. `others`: as they were typed. */
export function scopeOf(here: URL, others: readonly string[]): Parsed<Scope> {
  const origins = new Set([here.origin])
  let labels = here.hostname.split('.')
  for (const typed of others) {
    const page = URL.canParse(typed) ? new URL(typed) : null
    if (page === null || !takesPasskeys(page)) {
      return malformed(`${typed} must be an HTTPS address with a host name, or one at localhost.`)
    }
    while (labels.length > 0 && !isOriginUnder(page.origin, labels.join('.')))
      labels = labels.slice(1)
    const domain = labels.join('.')
    if (labels.length < 2 && domain !== here.hostname && domain !== 'localhost') {
      return malformed(`${typed} is not in the same domain as this page.`)
    }
    origins.add(page.origin)
  }
  if (origins.size > originsMax) return malformed(`A passkey has at most ${originsMax} addresses.`)
  return parsed({ rpId: labels.join('.'), origins: [...origins].sort() })
}
