/** A message for an incoming webhook of Mattermost. It has only `text`: a `type` would have to start with `custom_`. */
import { spelled, type NotificationPhrase } from '../phrase.js'
import { linesOf, linkText, type NotificationMessage } from './message.js'

export function mattermostBody(message: NotificationMessage): object {
  const { notice, link, mentioned } = message
  const ours = [
    ...(link === null ? [] : [`[${linkText(message)}](${link})`]),
    ...mentioned.map(({ handle }) => `@${handle.replace(/^@/, '')}`),
  ]
  const lines = [notice.sentence, ...linesOf(message)].map(markdownOf)
  return { text: [...lines, ours.join(' ')].join('\n').trimEnd() }
}

/**
 * Users' text goes into a code span, where Markdown, mentions and addresses stay text. The server rewrites `<!channel>`
 * and `<address|name>` before it reads the Markdown, so `<` is spelled out there too.
 */
function markdownOf(phrase: NotificationPhrase): string {
  return phrase
    .map((part) =>
      typeof part === 'string'
        ? part.replace(/[\\`*_~[\]]/g, '\\$&')
        : `\` ${part.text.replace(/[`<]/g, spelled)} \``,
    )
    .join('')
}
