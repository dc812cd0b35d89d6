/** The cookies of a request. The login and the guard of plain HTTP read them here, so that both see the same ones. */
import { parseCookie, type Cookies } from 'cookie'
import type { FastifyRequest } from 'fastify'

export const sessionCookiePrefix = 'countersign-'

/** The values are as they were sent. */
export function cookiesIn({ headers }: FastifyRequest): Cookies {
  return parseCookie(headers.cookie ?? '', { decode: (value) => value })
}
