/** One POST of one notice, as the Standard Webhooks specification describes it (version 1.0.0). */
import { createHmac } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { textIn } from '../../base/text.js'
import { fromBase64 } from '../../signing/index.js'
import type { NodeConfig } from '../config/index.js'
import type { Notice, NoticeType } from './news.js'

export interface Webhook {
  /** Host of its address, for logs and metrics: the rest of an address may be secret. */
  readonly name: string
  /**
   * Rejects when the receiver did not take it, with {@link NotTaken} when it said so, and with the reason of the
   * signal.
   */
  send(notice: Pick<Notice, 'id' | 'body'>, sentMs: number, signal: AbortSignal): Promise<void>
}

export class NotTaken extends Error {
  /** The receiver wants nothing more from here. */
  readonly isGone: boolean
  /** It is too much for the receiver: other notices have to wait too. */
  readonly isStrained: boolean
  /** What it asks to wait; null: it does not say. */
  readonly waitMs: number | null

  constructor(status: number, retryAfter: string | null, nowMs: number) {
    const isRedirect = status >= 300 && status < 400
    const advice = isRedirect ? ': redirects are not followed, so configure the new address' : ''
    super(`it answers HTTP ${status}${advice}`)
    this.isGone = status === 410
    this.waitMs = waitOf(retryAfter, nowMs)
    this.isStrained = this.waitMs !== null || [429, 502, 503, 504].includes(status)
  }
}

/** Seconds, or a date of HTTP. */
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
      // Wherever it would lead to, nobody has configured that.
      const response = await fetch(url, { ...request, redirect: 'manual' })
      await response.body?.cancel()
      if (response.ok) return
      throw new NotTaken(response.status, response.headers.get('retry-after'), sentMs)
    },
  }
}

/** The time is that of the attempt, so that a receiver can refuse what somebody repeats later. */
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

/** The webhooks that the configuration of this node names, with their secrets. */
export interface ConfiguredWebhook {
  readonly webhook: Webhook
  /** Null: all. */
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

/** As others may see the configuration: the path of such an address is often a secret. */
export function shownConfiguration(config: NodeConfig): Readonly<Record<string, unknown>> {
  const webhooks = config.webhooks.map((one) => ({ ...one, url: new URL(one.url).origin }))
  return { ...config, webhooks }
}

function hostOf(url: string): string {
  if (URL.canParse(url)) return new URL(url).host
  throw invalid('one entry', 'its url is not a valid URL')
}

/** `whsec_` and 24 to 64 bytes in base64: how the specification writes a secret. */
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
