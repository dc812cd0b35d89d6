/** A message for a webhook of Teams Workflows: an Adaptive Card. Users' text is only in a `TextRun`, which has no Markdown. */
import { plainText, spelled, withUsersText, type NotificationPhrase } from '../phrase.js'
import { linesOf, linkText, type NotificationMessage } from './message.js'

export function teamsBody(message: NotificationMessage): object {
  const { notice, link, mentioned } = message
  const entities = mentioned.map(({ person, handle }) => ({
    type: 'mention',
    text: `<at>${person}</at>`,
    mentioned: { id: handle, name: person },
  }))
  const mentions = entities.map(({ text }) => text).join(' ')
  const content = {
    type: 'AdaptiveCard',
    version: '1.2',
    body: [
      textBlock(notice.sentence, 'Bolder'),
      ...linesOf(message).map((line) => textBlock(line, 'Default')),
      ...(mentions === '' ? [] : [{ type: 'TextBlock', text: mentions, wrap: true }]),
    ],
    actions: link === null ? [] : [{ type: 'Action.OpenUrl', title: linkText(message), url: link }],
    msteams: { width: 'Full', entities },
  }
  const contentType = 'application/vnd.microsoft.card.adaptive'
  return { type: 'message', attachments: [{ contentType, contentUrl: null, content }] }
}

/** A `TextRun` still reads `<at>` as a mention, and `{{DATE(...)}}` as a function. */
function textBlock(phrase: NotificationPhrase, weight: 'Bolder' | 'Default'): object {
  const text = plainText(withUsersText(phrase, (one) => one.replace(/<|\{(?=\{)/g, spelled)))
  return { type: 'RichTextBlock', spacing: 'Small', inlines: [{ type: 'TextRun', text, weight }] }
}
