/** The framing of Server-Sent Events, for every stream that is served. */

export const eventStreamType = 'text/event-stream; charset=utf-8'

export interface StreamEvent {
  /** After how many milliseconds the client reconnects. */
  readonly retry?: number
  readonly event?: string
  readonly id?: string
  /** One line of JSON. */
  readonly data?: string
}

const fields = ['retry', 'event', 'id', 'data'] as const

export function frameEvent(event: StreamEvent): string {
  let text = ''
  for (const field of fields) {
    const value = event[field]
    if (value !== undefined) text += `${field}: ${value}\n`
  }
  return `${text}\n`
}

/** Clients ignore a comment, but it keeps a proxy from closing an idle stream. */
export const emptyComment = ':\n\n'
