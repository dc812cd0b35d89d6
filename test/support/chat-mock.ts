/**
 * A stand-in for the incoming webhooks of Slack, Mattermost and Teams. It refuses what their documents refuse, and reads
 * a message as they describe: whom it mentions, where it links, and what people see.
 */
import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text as textOf } from 'node:stream/consumers'

export const chats = ['slack', 'mattermost', 'teams'] as const
export type Chat = (typeof chats)[number]

export interface Shown {
  readonly text: string
  /** Handles, and words such as `channel`. */
  readonly mentions: readonly string[]
  readonly links: readonly string[]
  /** The text that the chat reads as markup. */
  readonly markup: string
}

export interface Posted extends Shown {
  readonly chat: Chat
  /** The header `webhook-id`. */
  readonly id: string
}

export interface ChatMock {
  /** The `url` for a webhook of this format. */
  url(chat: Chat): string
  readonly posted: readonly Posted[]
  /** Why requests were answered with HTTP 400. */
  readonly refused: readonly string[]
  /** Resolves with the first message, earlier or later, whose text matches. */
  until(text: RegExp): Promise<Posted>
  close(): void
}

export async function chatMock(): Promise<ChatMock> {
  const posted = [] as Posted[]
  const refused = [] as string[]
  const events = new EventEmitter()
  const server = createServer((request, response) => {
    textOf(request)
      .then((body) => {
        const chat = chats.find((one) => request.url === `/${one}`)
        assert(chat !== undefined, 'no such webhook')
        posted.push({ chat, id: String(request.headers['webhook-id']), ...readChat(chat, body) })
        response.writeHead(chat === 'teams' ? 202 : 200).end()
        events.emit('posted')
      })
      .catch((thrown: unknown) => {
        refused.push(String(thrown))
        response.writeHead(400).end()
      })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: (chat) => `http://127.0.0.1:${(server.address() as AddressInfo).port}/${chat}`,
    posted,
    refused,
    async until(text) {
      for (;;) {
        const found = posted.find((one) => text.test(one.text))
        if (found !== undefined) return found
        await once(events, 'posted')
      }
    },
    close() {
      server.closeAllConnections()
      server.close()
    },
  }
}

/** Throws if the chat would refuse the body. */
export function readChat(chat: Chat, body: string): Shown {
  assert(Buffer.byteLength(body) < 28_000, 'too large for Teams, whose limit is the lowest')
  const read = { slack: readSlack, mattermost: readMattermost, teams: readTeams }[chat]
  return read(JSON.parse(body) as never)
}

const found = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, one = '']) => one)

interface SlackMessage {
  readonly text: string
  readonly blocks?: readonly { type: string; text: { type: string; text: string } }[]
}

function readSlack({ text: fallback, blocks = [] }: SlackMessage): Shown {
  for (const { type, text } of blocks) {
    assert.equal(type, 'section')
    assert(text.text.length >= 1 && text.text.length <= 3000, 'invalid_blocks')
  }
  const texts = blocks.length === 0 ? [fallback] : blocks.map(({ text }) => text.text)
  const all = [...new Set([fallback, ...texts])].join('\n')
  const entities: Record<string, string> = { amp: '&', lt: '<', gt: '>' }
  return {
    text: texts.join('\n').replace(/&(amp|lt|gt);/g, (_, name: string) => entities[name] ?? ''),
    mentions: found(all, /<[@!#]([^>|]*)/g),
    links: found(all, /<([^@!#][^>|]*)/g),
    markup: blocks.flatMap(({ text }) => (text.type === 'mrkdwn' ? [text.text] : [])).join('\n'),
  }
}

function readMattermost({ text, type }: { readonly text: string; readonly type?: string }): Shown {
  assert(type === undefined || type.startsWith('custom_'), 'invalid post type')
  assert(text.length >= 1 && text.length <= 16_383, 'not one post')
  // The server translates Slack's markup first, also inside code.
  const markdown = text.replace(/<([^<|>\n]+)\|([^|>\n]+)>/g, '[$2]($1)')
  const code = /(?<![`\\])(`+)(?!`) ?([^\n]*?[^`\n]) ?\1(?!`)/g
  const markup = markdown.replace(code, '')
  return {
    text: markdown.replace(code, (_all, _ticks, inner: string) => inner.replace(/ $/, '')),
    mentions: [...found(text, /<[!@]([^>]*)>/g), ...found(markup, /@([\w.-]+)/g)],
    links: found(markup, /((?:\w+:\/\/|www\.)[^\s)]+)/g),
    markup,
  }
}

interface Card {
  readonly type: string
  readonly body: readonly { type: string; text?: string; inlines?: readonly { text: string }[] }[]
  readonly actions?: readonly { type: string; url: string }[]
  readonly msteams?: { entities?: readonly { text: string; mentioned: { id: string } }[] }
}

function readTeams(message: {
  readonly type: string
  readonly attachments: readonly { contentType: string; content: Card }[]
}): Shown {
  const [attachment] = message.attachments
  assert.equal(message.type, 'message')
  assert(attachment?.contentType === 'application/vnd.microsoft.card.adaptive')
  const { type, body, actions = [], msteams } = attachment.content
  assert.equal(type, 'AdaptiveCard')
  for (const action of actions) assert.equal(action.type, 'Action.OpenUrl')
  const text = body
    .map((block) => block.text ?? block.inlines?.map((run) => run.text).join(''))
    .join('\n')
  const markup = [...body.flatMap((block) => block.text ?? []), ...found(text, /(\{\{.*)/g)]
  return {
    text,
    mentions: found(text, /(<at>.*?<\/at>)/g).map(
      (tag) => msteams?.entities?.find((entity) => entity.text === tag)?.mentioned.id ?? tag,
    ),
    links: [...found(markup.join('\n'), /\]\(([^)]*)/g), ...actions.map(({ url }) => url)],
    markup: markup.join('\n'),
  }
}
