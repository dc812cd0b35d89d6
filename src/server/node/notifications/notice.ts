/** A notice before it gets the format of a webhook, and how an event becomes one. */
import type { Id } from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import { truncate } from '../../../base/wording.js'
import type { Adoption } from '../../../domain/rollouts/index.js'
import type { OngoingIncident } from '../../../domain/queries/index.js'
import { escapeLine } from '../../../domain/wording/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { WebhookEvent } from '../config/index.js'
import type { ConfigReads } from '../ports/index.js'
import { factsOf, type ChangeFacts, type NoticeSources, type Subject } from './change-facts.js'
import { noticeLifeMs, quoteLengthMax, usersTextLengthMax } from './limits.js'
import { quotedTitle, say, withUsersText, type Phrase } from './phrase.js'

export type NoticeType = WebhookEvent
type Data = Readonly<Record<string, Json>>

/** Apart from `data`, its texts have no control or invisible characters. */
export interface Notice {
  /** Derived from the event, so it is the same on every node and in every attempt. */
  readonly id: string
  readonly type: NoticeType
  /** Log time. */
  readonly at: number
  readonly clusterName: string
  readonly sentence: Phrase
  /** For programs. It never holds a value. */
  readonly data: Data
  /** Absent in a notice about a node. */
  readonly change?: ChangeFacts
  /** The people who should act on it. */
  readonly to: readonly Id[]
  /** The start of a comment, or of the reason for a rejection. It may quote values. */
  readonly quote?: string
  /** The writer of a comment, whose share of notices it uses. */
  readonly commenter?: Id
}

/** What the leader hears of the other nodes. */
export interface NodeContact {
  readonly silent: readonly { readonly node: string; readonly since: number }[]
  readonly voters: readonly string[]
  /** The index of the entry that set the members. */
  readonly configurationIndex: number
}

export interface NoticeScan {
  readonly reads: ConfigReads
  readonly sources: NoticeSources
  readonly nowMs: number
  /** What this node has heard of the units of the changes in `overdueChanges`. */
  readonly adoptions?: ReadonlyMap<string, Adoption | undefined>
  /** The changes whose units have been unwell for long enough to tell people. */
  readonly unwell?: readonly OngoingIncident[]
  readonly contact?: NodeContact
  /** True while the request for approval of a change should wait for its trial. */
  readonly awaitsTrial?: (changeId: string) => boolean
  /** True if the notice still has to be sent. Other notices are not built. */
  readonly isNew: (id: string, type: NoticeType) => boolean
}

export interface NoticeEvent {
  readonly type: NoticeType
  /** Index of the entry that caused the event, or that opened the change. */
  readonly index: number
  /** Distinguishes the events of one entry. */
  readonly key: string
  /** Log time. */
  readonly at: number
}

/** What a notice says about its change. */
export interface Wording {
  readonly sentence: Phrase
  readonly data?: Data
  readonly to?: readonly Id[]
  readonly quote?: string | undefined
  readonly commenter?: Id
}

/** `name` is the subject of a sentence, such as `The change 5c1f09aa "More results"`. */
export type Word = (name: Phrase, subject: Subject) => Wording

export function nodeNotice(
  scan: NoticeScan,
  event: NoticeEvent,
  { sentence, data }: Pick<Wording, 'sentence' | 'data'>,
): readonly Notice[] {
  const head = headOf(scan, event)
  return head === null ? [] : [{ ...head, sentence, data: { ...head.data, ...data }, to: [] }]
}

export function changeNotice(
  scan: NoticeScan,
  event: NoticeEvent & { readonly changeId: string },
  word: Word,
): readonly Notice[] {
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

/** Returns null if the event is too old, or needs no notice any more. */
function headOf(
  { reads, nowMs, isNew }: NoticeScan,
  event: NoticeEvent,
): Pick<Notice, 'id' | 'type' | 'at' | 'clusterName' | 'data'> | null {
  const { type, index, at } = event
  if (at < nowMs - noticeLifeMs) return null
  const { clusterId, clusterName } = reads.status()
  const id = noticeIdOf(reads, event)
  if (!isNew(id, type)) return null
  const data = { clusterId, clusterName, index }
  return { id, type, at, clusterName: escapeLine(clusterName), data }
}

/** Dots separate the parts of the signed text, so the id must have none. */
export function noticeIdOf(reads: ConfigReads, { type, index, key }: NoticeEvent): string {
  return [reads.status().clusterId.slice(0, 16), index, key, type.replace('.', '-')].join('-')
}
