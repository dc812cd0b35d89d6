/** Posts a notification according to the Standard Webhooks specification, version 1.0.0. */
import { createHmac } from 'node:crypto'
import http from 'node:http'
import https from 'node:https'
import { fetchThrough, type OutgoingRequest } from '../../../base/proxy-fetch.js'
import { chooseProxy } from '../../../base/proxy.js'

export interface Post {
  readonly id: string
  readonly body: string
}

export interface Webhook {
  /** The host of the URL, for logs and metrics. The rest of the URL may be secret. */
  readonly name: string
  /** Rejects if delivery fails: with {@link DeliveryRefused} for an HTTP error, or with the signal's reason as the cause. */
  send(notification: Post, sentMs: number, signal: AbortSignal): Promise<void>
}

export class DeliveryRefused extends Error {
  /** The receiver wants no more notices (HTTP 410). */
  readonly isGone: boolean
  /** The receiver is overloaded, so other notices must wait too. */
  readonly isOverloaded: boolean
  /** The delay from Retry-After; null if there is none. */
  readonly waitMs: number | null

  constructor(status: number, retryAfter: string | null, nowMs: number) {
    const isRedirect = status >= 300 && status < 400
    const advice = isRedirect ? ': redirects are not followed, so configure the new address' : ''
    super(`it answers HTTP ${status}${advice}`)
    this.isGone = status === 410
    this.waitMs = waitOf(retryAfter, nowMs)
    this.isOverloaded = this.waitMs !== null || [429, 502, 503, 504].includes(status)
  }
}

/** Parses Retry-After: seconds, or an HTTP date. */
function waitOf(retryAfter: string | null, nowMs: number): number | null {
  const text = retryAfter?.trim() ?? ''
  const ms = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - nowMs
  return Number.isNaN(ms) ? null : Math.max(0, ms)
}

/** Without a key, requests are not signed: a chat trusts the secret in its URL. */
export function webhookAt(name: string, url: string, key: Uint8Array | null): Webhook {
  return {
    name,
    async send(notification, sentMs, signal) {
      const own =
        key === null ? { 'webhook-id': notification.id } : signedHeaders(notification, sentMs, key)
      const headers = { 'content-type': 'application/json', 'user-agent': 'node', ...own }
      const { status, retryAfter } = await post(url, { headers, signal, body: notification.body })
      if (status < 200 || status >= 300) throw new DeliveryRefused(status, retryAfter, sentMs)
    },
  }
}

/** Only the head of an answer counts, and a receiver could send a body without end. */
interface AnswerHead {
  readonly status: number
  readonly retryAfter: string | null
}

/** Follows no redirects, because the operator has not configured their target. */
async function post(url: string, request: OutgoingRequest): Promise<AnswerHead> {
  const proxy = chooseProxy(new URL(url), process.env)
  if (proxy === undefined) return postDirectly(url, request)
  const response = await fetchThrough(proxy, url, {
    ...request,
    method: 'POST',
    redirect: 'manual',
  })
  await response.body?.cancel().catch(() => undefined)
  return { status: response.status, retryAfter: response.headers.get('retry-after') }
}

/** `fetch` would compile its parser at the first use, and stall a leader for tens of milliseconds. */
async function postDirectly(
  url: string,
  { body, ...options }: OutgoingRequest,
): Promise<AnswerHead> {
  const { request } = url.startsWith('https:') ? https : http
  const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
    request(url, { ...options, method: 'POST' }, resolve)
      .on('error', reject)
      .end(body)
  })
  if (response.complete) response.resume()
  else response.destroy()
  return { status: response.statusCode ?? 0, retryAfter: response.headers['retry-after'] ?? null }
}

/** Signs the time of the attempt, so that a receiver can refuse a later replay. */
export function signedHeaders(
  { id, body }: Post,
  sentMs: number,
  key: Uint8Array,
): Readonly<Record<'webhook-id' | 'webhook-timestamp' | 'webhook-signature', string>> {
  const timestamp = String(Math.floor(sentMs / 1000))
  const signature = createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest('base64')
  return {
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    'webhook-signature': `v1,${signature}`,
  }
}
