/** The URL of a ticket, and the prefixes of such URLs in a rule. */
import { limits } from '../limits.js'
import { invalid, type FormCheck } from './shape.js'

/**
 * A host in lower case without a user name, which could pose as another host, and then the characters of RFC 3986. It
 * does not use `URL`, whose parser differs between versions of Node.js.
 */
export const ticketForm =
  /^https:\/\/[a-z0-9][a-z0-9.-]*(?::[0-9]{1,5})?(?:[/?#][\w.~:/?#[\]@!$&'()*+,;=%-]*)?$/

/** A browser resolves a segment of dots, so `/ours/../theirs/` would lead out of the prefix `/ours/`. */
export const dotSegment = /\/(?:\.|%2[eE]){1,2}(?:[/?#]|$)/

export function isTicket(text: unknown): text is string {
  return (
    typeof text === 'string' &&
    text.length <= limits.ticketBytesMax &&
    ticketForm.test(text) &&
    !dotSegment.test(text)
  )
}

export const ticketFormText = `must be an https URL of at most ${limits.ticketBytesMax} characters: percent-encoded, with its host in lower case, and without a user name or ".."`

export const ticket: FormCheck = (value, at) =>
  isTicket(value) ? null : invalid(at, ticketFormText)

/** Host and port must be equal, so that a prefix that ends with its host does not allow a longer host. */
export function isTicketUnder(url: string, prefix: string): boolean {
  return url.startsWith(prefix) && hostOf(url) === hostOf(prefix)
}

function hostOf(url: string): string | undefined {
  return url.split(/[/?#]/)[2]
}
