/** Turns the `webhooks` of the configuration into what the notifier needs. */
import { readFile } from 'node:fs/promises'
import { isId } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { CountersignError } from '../../../base/errors.js'
import { decodeLeniently } from '../../../base/text.js'
import { fromBase64 } from '../../../core/signing/index.js'
import { pageUrlOf, type NodeConfig } from '../config/index.js'
import { bodyOf, formats } from './formats/formats.js'
import type { Notification, NotificationType } from './notification.js'
import { webhookAt, type Webhook } from './webhook.js'

export interface ConfiguredWebhook {
  readonly webhook: Webhook
  /** The same on every node that has this webhook, wherever it is in the list. It holds the secret URL. */
  readonly identity: string
  /** Null means all types. */
  readonly types: ReadonlySet<NotificationType> | null
  /** Null means every notification. Otherwise only those about changes whose rules name this channel. */
  readonly channel: string | null
  readonly bodyOf: (notification: Notification) => string
}

type WebhooksConfig = Pick<NodeConfig, 'webhooks' | 'advertise' | 'listen'>
type Entry = NodeConfig['webhooks'][number]

/** Throws CONFIG_INVALID. */
export async function configuredWebhooks(
  config: WebhooksConfig,
): Promise<readonly ConfiguredWebhook[]> {
  return Promise.all(
    config.webhooks.map(async (entry, at) => {
      const { url, secretFile, events, format = 'json', channel = null } = entry
      const host = hostOf(url)
      const before = config.webhooks.slice(0, at)
      const number = before.filter((other) => hostOf(other.url) === host).length + 1
      const name = number === 1 ? host : `${host} (${number})`
      check(name, entry)
      const audience = {
        page: pageFor(config, new URL(url)),
        showsValues: entry.values === true,
        mentions: new Map(Object.entries(entry.mentions ?? {})),
      }
      const key = secretFile === undefined ? null : await readSecret(name, secretFile)
      const twins = before.filter((other) => other.url === url).length
      return {
        webhook: webhookAt(name, url, key),
        identity: JSON.stringify([url, format, channel, twins]),
        types: events === undefined ? null : new Set<NotificationType>(events),
        channel,
        bodyOf: (notification: Notification) => bodyOf(notification, format, audience),
      }
    }),
  )
}

function check(name: string, { format = 'json', secretFile, channel, mentions = {} }: Entry): void {
  if (format === 'json' && secretFile === undefined) {
    throw invalid(name, 'add a `secretFile`, or a `format` for a chat: slack, mattermost or teams')
  }
  if (channel !== undefined && !isId(channel)) {
    const rule = "must be a name as in a rule's `notify`, such as payments"
    throw invalid(name, `\`channel\` ${rule}, not ${JSON.stringify(channel)}`)
  }
  const { handle } = formats[format]
  for (const [person, given] of Object.entries(mentions)) {
    if (handle === undefined) throw invalid(name, '`mentions` needs the `format` of a chat')
    if (!isId(person)) {
      throw invalid(name, `${JSON.stringify(person)} in \`mentions\` is not the id of a person`)
    }
    if (handle.form.test(given)) continue
    const rule = `must be ${handle.words}, not ${JSON.stringify(given)}`
    throw invalid(name, `\`mentions.${person}\` ${rule}`)
  }
}

/** Without `advertise.page`, an address that works only on this machine is given only to a receiver on it. */
function pageFor(config: WebhooksConfig, receiver: URL): string | null {
  const given = pageUrlOf(config)
  if (given === undefined || !URL.canParse(given)) return null
  const page = new URL(given)
  const isUsable =
    !['0.0.0.0', '[::]'].includes(page.hostname) && (!isLoopback(page) || isLoopback(receiver))
  if (config.advertise.page === undefined && !isUsable) return null
  // These characters would end the link in Slack or Markdown.
  return page.href.replace(/[()|]/g, (one) => `%${one.charCodeAt(0).toString(16)}`)
}

function isLoopback({ hostname }: URL): boolean {
  return /^(?:127(?:\.\d+){3}|localhost|\[::1\])$/.test(hostname)
}

/** Returns the configuration without the paths of webhook URLs, which are often secrets, and without chat handles. */
export function shownConfiguration(config: NodeConfig): Readonly<Record<string, unknown>> {
  const webhooks = config.webhooks.map((one) => ({
    ...one,
    url: new URL(one.url).origin,
    ...(one.mentions && { mentions: Object.keys(one.mentions) }),
  }))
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
    text = decodeLeniently(await readFile(file)).trim()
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
