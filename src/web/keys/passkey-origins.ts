/** The origins on which a passkey can sign. They are fixed at creation, and each node's page has its own origin. */
import { isLoopback } from '../../base/address.js'
import {
  isOriginUnder,
  malformed,
  originsMax,
  parsed,
  type Parsed,
} from '../../core/signing/index.js'

/** WebAuthn does not accept IP addresses. */
export const takesPasskeys = ({ origin, hostname }: URL): boolean => isOriginUnder(origin, hostname)

/** Replaces a loopback address by `localhost`, which WebAuthn accepts. Other addresses stay as they are. */
export function byName(address: URL): URL {
  const named = new URL(address)
  if (isLoopback(named.hostname.replace(/^\[(.*)\]$/, '$1'))) named.hostname = 'localhost'
  return named
}

/** Returns the origins of the other nodes' pages that can share a passkey with this one. */
export function otherOrigins(here: URL, pages: readonly string[]): readonly string[] {
  const origins = pages.map((page) => byName(new URL(page)).origin)
  const fitting = origins.filter((each) => scopeOf(here, [each]).kind === 'ok')
  return [...new Set(fitting)].filter((each) => each !== here.origin).slice(0, originsMax - 1)
}

interface Scope {
  /** The longest domain that contains all hosts. */
  readonly rpId: string
  readonly origins: readonly string[]
}

/** Computes the scope for this page and the addresses that the user typed. A refusal's `why` is a sentence. */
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
