/** Reads the context of a request. */
import { badInput } from '../../base/failures.js'
import { parseRequest } from '../../base/parse-request.js'
import { isObject } from '../../base/unknown-json.js'

const example = 'Send JSON such as {"context":{"targetingKey":"user-1"}}.'

/** Providers leave out a context that has no attributes. Throws INPUT_INVALID or TOO_LARGE. */
export function contextIn(body: unknown): Readonly<Record<string, unknown>> {
  const request = typeof body === 'string' && body !== '' ? parseWithIds(body) : {}
  const context = isObject(request) ? (request['context'] ?? {}) : undefined
  if (!isObject(context)) throw badInput(`The request has no valid context. ${example}`)
  const key = context['targetingKey'] ?? ''
  if (typeof key !== 'string' && !Number.isSafeInteger(key))
    throw badInput(`The targetingKey must be a string or a whole number. ${example}`)
  return context
}

const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g

/** A whole number that would lose digits becomes its text, which rules take for the same. */
function parseWithIds(text: string): unknown {
  const request = parseRequest(text)
  // Only in valid JSON does the search for strings take linear time.
  if (request === undefined || !/\d{16}/.test(text)) return request
  const isLong = (token: string): boolean =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token))
  return parseRequest(text.replace(stringOrNumber, (one) => (isLong(one) ? `"${one}"` : one)))
}
