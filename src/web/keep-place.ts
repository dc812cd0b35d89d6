/**
 * Where the reader is after the address has changed: at the top of a new view, and after Back or Forward where they
 * were, with the link that they followed in focus. The browser cannot do that itself, because it scrolls before a
 * list has come.
 */
import type { RefObject } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'

interface Place {
  readonly top: number
  /** Of the link in focus. */
  readonly href: string | null
}

const placesMax = 100
/** By address, as they were left. */
const places = new Map<string, Place>()
const inputs = ['wheel', 'touchstart', 'pointerdown', 'keydown']
let wanted: Place | undefined

export function rememberPlaces(): void {
  history.scrollRestoration = 'manual'
  markVisited()
  addEventListener('hashchange', ({ oldURL, newURL }) => {
    // An entry of the history that was not marked is a new one.
    wanted = history.state === null ? undefined : places.get(newURL)
    markVisited()
    places.delete(oldURL)
    const href = document.activeElement?.closest('main a')?.getAttribute('href') ?? null
    places.set(oldURL, { top: scrollY, href })
    const [oldest] = places.keys()
    if (places.size > placesMax && oldest !== undefined) places.delete(oldest)
  })
}

function markVisited(): void {
  history.replaceState(history.state ?? 'visited', '')
}

/** `view`: stays the same while only a filter or the page of a list changes. */
export function useKeptPlace(main: RefObject<HTMLElement | null>, view: string): void {
  const before = useRef<string | null>(null)
  useLayoutEffect(() => {
    const [isFirst, isSameView] = [before.current === null, before.current === view]
    before.current = view
    if (isFirst || main.current === null) return
    const focused = document.activeElement
    const staysInView = isSameView && main.current.contains(focused)
    // Keyboard users continue in the new view and not in the header.
    if (!staysInView) main.current.focus({ preventScroll: true })
    if (wanted !== undefined) return returnTo(wanted, main.current)
    if (!(staysInView && focused?.matches('input, select, textarea') === true)) scrollTo(0, 0)
    return undefined
  }, [location.hash])
}

/** Tries again as the view fills, until it is there or the reader does something. Returns how to stop. */
function returnTo({ top, href }: Place, main: HTMLElement): () => void {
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
