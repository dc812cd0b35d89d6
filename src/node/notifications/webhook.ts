/** Posts a notice according to the Standard Webhooks specification, version 1.0.0. */
import { createHmac } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { textIn } from '../../base/text.js'
import { fromBase64 } from '../../signing/index.js'
import type { NodeConfig } from '../config/index.js'
import type { Notice, NoticeType } from './notices.js'

export interface Webhook {
  /** The host of the URL, for logs and metrics. The rest of the URL may be secret. */
  readonly name: string
  /** Rejects if delivery fails: with {@link DeliveryRefused} for an HTTP error, or with the signal's reason on abort. */
  send(notice: Pick<Notice, 'id' | 'body'>, sentMs: number, signal: AbortSignal): Promise<void>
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

export function webhookAt(name: string, url: string, key: Uint8Array): Webhook {
  return {
    name,
    async send(notice, sentMs, signal) {
      const headers = { 'content-type': 'application/json', ...signedHeaders(notice, sentMs, key) }
      const request = { method: 'POST', headers, body: notice.body, signal } as const
      // Do not follow redirects: the operator has not configured their target.
      const response = await fetch(url, { ...request, redirect: 'manual' })
      await response.body?.cancel()
      if (response.ok) return
      throw new DeliveryRefused(response.status, response.headers.get('retry-after'), sentMs)
    },
  }
}

/** Signs the time of the attempt, so that a receiver can refuse a later replay. */
export function signedHeaders(
  { id, body }: Pick<Notice, 'id' | 'body'>,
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

export interface ConfiguredWebhook {
  readonly webhook: Webhook
  /** Null means all types. */
  readonly types: ReadonlySet<NoticeType> | null
}

/** Throws CONFIG_INVALID. */
export async function configuredWebhooks({
  webhooks,
}: Pick<NodeConfig, 'webhooks'>): Promise<readonly ConfiguredWebhook[]> {
  const hosts: string[] = []
  return Promise.all(
    webhooks.map(async ({ url, secretFile, events }) => {
      const host = hostOf(url)
      hosts.push(host)
      const number = hosts.filter((other) => other === host).length
      const name = number === 1 ? host : `${host} (${number})`
      const types = events === undefined ? null : new Set<NoticeType>(events)
      return { webhook: webhookAt(name, url, await readSecret(name, secretFile)), types }
    }),
  )
}

/** Returns the configuration with webhook URLs cut to their origin, because the path is often a secret. */
export function shownConfiguration(config: NodeConfig): Readonly<Record<string, unknown>> {
  const webhooks = config.webhooks.map((one) => ({ ...one, url: new URL(one.url).origin }))
  return { ...config, webhooks }
}

function hostOf(url: string): string {
  if (URL.canParse(url)) return new URL(url).host
  throw invalid('one entry', 'its url is not a valid URL')
}

/** Reads a secret in the specification's form: `whsec_` and 24 to 64 bytes in base64. */
async function readSecret(name: string, file: string): Promise<Uint8Array> {
  let text: string
  try {
    text = textIn(await readFile(file)).trim()
  } catch (cause) {
    throw invalid(name, `${file} cannot be read: ${(cause as Error).message}`, cause)
  }
  const [, base64 = ''] = /^whsec_(\S+)$/.exec(text) ?? []
  const key = fromBase64(base64)
  if (key !== null && key.length >= 24 && key.length <= 64) return key
  throw invalid(name, `${file} must contain \`whsec_\` followed by 24 to 64 bytes in base64`)
}

function invalid(name: string, why: string, cause?: unknown): CountersignError {
  return new CountersignError('CONFIG_INVALID', `\`webhooks\`, ${name}: ${why}.`, {
    details: { key: 'webhooks' },
    ...definedFields({ cause }),
  })
}
