/** A notification before it gets the format of a webhook, and how an event becomes one. */
import type { Id } from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import { truncate } from '../../../base/wording.js'
import type { Adoption } from '../../../domain/rollouts/index.js'
import type { OngoingIncident } from '../../../domain/queries/index.js'
import { escapeLine } from '../../../domain/wording/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { WebhookEvent } from '../config/index.js'
import type { ConfigReads } from '../ports/index.js'
import {
  factsOf,
  type ChangeFacts,
  type NotificationSources,
  type NotificationSubject,
} from './change-facts.js'
import { notificationLifeMs, quoteLengthMax, usersTextLengthMax } from './limits.js'
import { quotedTitle, say, withUsersText, type NotificationPhrase } from './phrase.js'

export type NotificationType = WebhookEvent
type Data = Readonly<Record<string, Json>>

/** Apart from `data`, its texts have no control or invisible characters. */
export interface Notification {
  /** Derived from the event, so it is the same on every node and in every attempt. */
  readonly id: string
  readonly type: NotificationType
  /** Log time. */
  readonly at: number
  readonly clusterName: string
  readonly sentence: NotificationPhrase
  /** For programs. It never holds a value. */
  readonly data: Data
  /** Absent in a notification about a node. */
  readonly change?: ChangeFacts
  /** The people who should act on it. */
  readonly to: readonly Id[]
  /** The start of a comment, or of the reason for a rejection. It may quote values. */
  readonly quote?: string
  /** The writer of a comment, whose share of notifications it uses. */
  readonly commenter?: Id
}

/** What the leader hears of the other nodes. */
export interface NodeContact {
  readonly silent: readonly { readonly node: string; readonly since: number }[]
  readonly voters: readonly string[]
  /** The index of the entry that set the members. */
  readonly configurationIndex: number
}

export interface NotificationScan {
  readonly reads: ConfigReads
  readonly sources: NotificationSources
  readonly nowMs: number
  /** What this node has heard of the replicas of the changes in `overdueChanges`. */
  readonly adoptions?: ReadonlyMap<string, Adoption | undefined>
  /** The changes whose replicas have been unwell for long enough to tell people. */
  readonly unwell?: readonly OngoingIncident[]
  readonly contact?: NodeContact
  /** True while the request for approval of a change should wait for its trial. */
  readonly awaitsTrial?: (changeId: string) => boolean
  /** True if the notification still has to be sent. Other notices are not built. */
  readonly isNew: (id: string, type: NotificationType) => boolean
}

export interface NotificationEvent {
  readonly type: NotificationType
  /** Index of the entry that caused the event, or that opened the change. */
  readonly index: number
  /** Distinguishes the events of one entry. */
  readonly key: string
  /** Log time. */
  readonly at: number
}

/** What a notification says about its change. */
export interface NotificationWording {
  readonly sentence: NotificationPhrase
  readonly data?: Data
  readonly to?: readonly Id[]
  readonly quote?: string | undefined
  readonly commenter?: Id
}

/** `name` is the subject of a sentence, such as `The change 5c1f09aa "More results"`. */
export type NotificationWord = (
  name: NotificationPhrase,
  subject: NotificationSubject,
) => NotificationWording

export function nodeNotification(
  scan: NotificationScan,
  event: NotificationEvent,
  { sentence, data }: Pick<NotificationWording, 'sentence' | 'data'>,
): readonly Notification[] {
  const head = headOf(scan, event)
  return head === null ? [] : [{ ...head, sentence, data: { ...head.data, ...data }, to: [] }]
}

export function changeNotification(
  scan: NotificationScan,
  event: NotificationEvent & { readonly changeId: string },
  word: NotificationWord,
): readonly Notification[] {
  const { reads, sources } = scan
  const { changeId } = event
  const head = headOf(scan, event)
  const subject = head === null ? undefined : factsOf(reads, sources, changeId)
  if (head === null || subject === undefined) return []
  const { facts, view } = subject
  const name = facts.isRestricted
    ? say`The restricted change ${shortId(changeId)}`
    : say`The change ${shortId(changeId)} ${quotedTitle(view.title)}`
  const { sentence, data, to = [], quote, commenter } = word(name, subject)
  const title = facts.isRestricted ? '(restricted)' : view.title
  return [
    {
      ...head,
      sentence: withUsersText(sentence, (text) => printable(text, usersTextLengthMax)),
      data: { ...head.data, changeId, title, ...data },
      change: facts,
      to: [...new Set(to)],
      ...(quote !== undefined &&
        !facts.isRestricted && { quote: printable(quote, quoteLengthMax) }),
      ...(commenter !== undefined && { commenter }),
    },
  ]
}

/** The text is also cut before it is escaped, to bound the work. */
function printable(text: string, lengthMax: number): string {
  return truncate(escapeLine(truncate(text, lengthMax)), lengthMax)
}

/** Returns null if the event is too old, or needs no notification any more. */
function headOf(
  { reads, nowMs, isNew }: NotificationScan,
  event: NotificationEvent,
): Pick<Notification, 'id' | 'type' | 'at' | 'clusterName' | 'data'> | null {
  const { type, index, at } = event
  if (at < nowMs - notificationLifeMs) return null
  const { clusterId, clusterName } = reads.status()
  const id = notificationIdOf(reads, event)
  if (!isNew(id, type)) return null
  const data = { clusterId, clusterName, index }
  return { id, type, at, clusterName: escapeLine(clusterName), data }
}

/** Dots separate the parts of the signed text, so the id must have none. */
export function notificationIdOf(
  reads: ConfigReads,
  { type, index, key }: NotificationEvent,
): string {
  return [reads.status().clusterId.slice(0, 16), index, key, type.replace('.', '-')].join('-')
}
