/**
 * Sets scroll position and focus after navigation: the top for a new view, and the earlier position and link after Back
 * or Forward. The browser cannot do this itself, because it scrolls before a list has loaded.
 */
import type { RefObject } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'

interface ScrollPosition {
  readonly top: number
  /** The target of the focused link. */
  readonly href: string | null
}

const positionsMax = 100
/** The last position at each URL. */
const positions = new Map<string, ScrollPosition>()
const inputs = ['wheel', 'touchstart', 'pointerdown', 'keydown']
let wanted: ScrollPosition | undefined

export function trackScrollPositions(): void {
  history.scrollRestoration = 'manual'
  markVisited()
  addEventListener('hashchange', ({ oldURL, newURL }) => {
    // An unmarked history entry is a new one.
    wanted = history.state === null ? undefined : positions.get(newURL)
    markVisited()
    positions.delete(oldURL)
    const href = document.activeElement?.closest('main a')?.getAttribute('href') ?? null
    positions.set(oldURL, { top: scrollY, href })
    const [oldest] = positions.keys()
    if (positions.size > positionsMax && oldest !== undefined) positions.delete(oldest)
  })
}

function markVisited(): void {
  history.replaceState(history.state ?? 'visited', '')
}

/** `view` stays the same while only a filter or the page of a list changes. */
export function useScrollPosition(main: RefObject<HTMLElement | null>, view: string): void {
  const before = useRef<string | null>(null)
  useLayoutEffect(() => {
    const isFirst = before.current === null
    const isSameView = before.current === view
    before.current = view
    if (isFirst || main.current === null) return
    const focused = document.activeElement
    const staysInView = isSameView && main.current.contains(focused)
    // Keyboard users continue in the new view and not in the header.
    if (!staysInView) main.current.focus({ preventScroll: true })
    if (wanted !== undefined) return returnTo(wanted, main.current)
    const isInPlace = focused?.closest('input, select, textarea, [data-keeps-scroll]') != null
    if (!(staysInView && isInPlace)) scrollTo(0, 0)
    return undefined
  }, [location.hash])
}

/** Retries as the view fills, until the position is reached or the user acts. Returns a function that stops it. */
function returnTo({ top, href }: ScrollPosition, main: HTMLElement): () => void {
  const filling = new MutationObserver(go)
  const stop = (): void => {
    filling.disconnect()
    for (const input of inputs) removeEventListener(input, stop)
  }
  function go(): void {
    scrollTo(0, top)
    const links = [...main.querySelectorAll('a')]
    const link = href === null ? null : links.find((each) => each.getAttribute('href') === href)
    link?.focus({ preventScroll: true })
    if (link !== undefined && Math.abs(scrollY - top) < 1) stop()
  }
  filling.observe(main, { childList: true, subtree: true })
  for (const input of inputs) addEventListener(input, stop, { passive: true })
  go()
  return stop
}
