/** A message for an incoming webhook of Slack, in Block Kit. Users' text is only in `plain_text`, which has no markup. */
import { truncate } from '../../../../base/wording.js'
import { plainText, type NotificationPhrase } from '../phrase.js'
import { inertText } from './json.js'
import { linesOf, linkText, type NotificationMessage } from './message.js'

/** Slack refuses a message if one of its texts is longer. */
const textLengthMax = 3000

export function slackBody(message: NotificationMessage): object {
  const { notice, link, mentioned } = message
  const ours = [
    ...(link === null ? [] : [`<${escaped(link)}|${linkText(message)}>`]),
    ...mentioned.map(({ handle }) => `<@${handle}>`),
  ]
  const marked = { type: 'mrkdwn', verbatim: true, text: ours.join(' ') }
  return {
    // Slack shows this text in notifications.
    text: escaped(inertText(notice.sentence)),
    mrkdwn: false,
    unfurl_links: false,
    unfurl_media: false,
    blocks: [
      plainSection([notice.sentence]),
      plainSection(linesOf(message)),
      ...(ours.length === 0 ? [] : [{ type: 'section', text: marked }]),
    ],
  }
}

function plainSection(lines: readonly NotificationPhrase[]): object {
  // Each line has its share, so that a long comment cannot push out the risk.
  const share = Math.floor(textLengthMax / lines.length) - 1
  const text = lines.map((line) => truncate(escaped(plainText(line)), share)).join('\n')
  return { type: 'section', text: { type: 'plain_text', emoji: false, text } }
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
