/** Where a browser finds the pages of the other nodes. */
import { isLoopback } from '../../base/address.js'
import type { StatusView } from '../store.js'

const isLocal = ({ hostname }: URL): boolean => isLoopback(hostname.replace(/^\[(.*)\]$/, '$1'))

/** The view at `here` on the page of `peer`; null if it names no address that this browser could open. */
export function pageOf({ pageUrl }: StatusView['peers'][number], here: URL): string | null {
  if (pageUrl === null || !URL.canParse(pageUrl)) return null
  const page = new URL(pageUrl)
  if (!/^https?:$/.test(page.protocol)) return null
  // From another machine, a loopback address is the reader's own computer.
  if (isLocal(page) && !isLocal(here)) return null
  // The same address leads to the same node, as through a tunnel.
  if (page.origin === here.origin && page.pathname === here.pathname) return null
  page.hash = here.hash
  return page.href
}
