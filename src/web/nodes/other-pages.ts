import { isLoopback } from '../../base/address.js'
import { membersOf } from '../../base/unknown-json.js'
import type { HttpStatusView } from '../store.js'

const isLocal = ({ hostname }: URL): boolean => isLoopback(hostname.replace(/^\[(.*)\]$/, '$1'))

/**
 * Returns the current view's URL on the page of `peer`, or null if the peer has no address that this browser can open.
 */
export function pageOf({ pageUrl }: HttpStatusView['peers'][number], here: URL): string | null {
  if (pageUrl === null || !URL.canParse(pageUrl)) return null
  const page = new URL(pageUrl)
  if (!/^https?:$/.test(page.protocol)) return null
  // From another machine, a loopback address would point to the user's own computer.
  if (isLocal(page) && !isLocal(here)) return null
  // The same address would lead back to this node, as it does through a tunnel.
  if (page.origin === here.origin && page.pathname === here.pathname) return null
  page.hash = here.hash
  return page.href
}

/** True if this node has `advertise.page`, and knows of no other address. A peer that it has never reached has told it none. */
export function mayShareAddress({ configuration, peers }: HttpStatusView): boolean {
  const { page } = membersOf(configuration['advertise'])
  if (typeof page !== 'string') return false
  return peers.every(({ pageUrl }) => pageUrl === null || pageUrl === page.replace(/\/?$/, '/'))
}
