import type { WebhookFormat } from '../../config/index.js'
import type { Notification } from '../notification.js'
import { jsonBody } from './json.js'
import { mattermostBody } from './mattermost.js'
import { messageOf, type NotificationAudience, type NotificationMessage } from './message.js'
import { slackBody } from './slack.js'
import { teamsBody } from './teams.js'

interface Format {
  readonly body: (message: NotificationMessage) => object
  /** The form of a person's handle, and its description for an error. Absent if the format mentions nobody. */
  readonly handle?: { readonly form: RegExp; readonly words: string }
}

export const formats: Readonly<Record<WebhookFormat, Format>> = {
  json: { body: jsonBody },
  slack: {
    body: slackBody,
    handle: { form: /^[UW][A-Z0-9]{2,20}$/, words: 'a member ID, such as U024BE7LH' },
  },
  mattermost: {
    body: mattermostBody,
    handle: { form: /^@?[a-z0-9][a-z0-9._-]{0,63}$/, words: 'a username, such as alice.meyer' },
  },
  teams: {
    body: teamsBody,
    handle: {
      form: /^(?:[\w.'#+-]{1,128}@[\w.-]{1,128}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})$/i,
      words: 'a user principal name, such as alice@example.com, or an Entra object ID',
    },
  },
}

export function bodyOf(
  notification: Notification,
  format: WebhookFormat,
  audience: NotificationAudience,
): string {
  return JSON.stringify(formats[format].body(messageOf(notification, audience)))
}
