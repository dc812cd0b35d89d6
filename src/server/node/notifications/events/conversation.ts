/** What people say to each other on a change: a request for approval, a revision, an objection, a comment. */
import { isOpen, type Id } from '../../../../core/approval/index.js'
import { shortId } from '../../../../base/short-id.js'
import type { ChangeSummary, ChangeView } from '../../../../domain/queries/index.js'
import type { ConfigReads } from '../../ports/index.js'
import { approvalPatienceMs, commentNotificationsOfChangeMax, commentWindowMs } from '../limits.js'
import {
  changeNotification,
  type Notification,
  type NotificationScan,
  type NotificationWord,
} from '../notification.js'
import { quotedTitle, say, unquoted } from '../phrase.js'
import { candidatesOf, neededPeople, detachedText, withOrigin } from './changes.js'

interface Remark {
  readonly person: Id
  readonly index: number
  readonly at: number
}

/** The remarks that get a notification, without their texts. */
interface Conversation {
  /** The time of the latest revision. */
  readonly revisedAt: number
  readonly objections: readonly Remark[]
  readonly comments: readonly Remark[]
}

const cachedMax = 1000

/** A cache. Remarks are only in the whole view of a change, which is too costly to read in every scan. */
export class Conversations {
  readonly #known = new Map<string, Conversation & { readonly version: number }>()

  /** Returns undefined if the change has to be read and `mayRead` refuses. */
  of(reads: ConfigReads, change: ChangeSummary, mayRead: () => boolean): Conversation | undefined {
    const { changeId, openedAt, openedIndex, updatedIndex, commentedIndex = 0 } = change
    if (commentedIndex === 0 && (!isOpen(change) || updatedIndex === openedIndex)) {
      return { revisedAt: openedAt, objections: [], comments: [] }
    }
    const version = Math.max(updatedIndex, commentedIndex)
    const known = this.#known.get(changeId)
    if (known?.version === version) return known
    const view = mayRead() ? reads.change(changeId, undefined, 'latest') : undefined
    if (view === undefined) return undefined
    const conversation = { ...conversationIn(view), version }
    this.#known.delete(changeId)
    this.#known.set(changeId, conversation)
    const [oldest] = this.#known.keys()
    if (this.#known.size > cachedMax && oldest !== undefined) this.#known.delete(oldest)
    return conversation
  }
}

function conversationIn(view: ChangeView): Conversation {
  // A rejection that has closed the change has its own notice.
  const rejections = view.decisions.filter(({ decision }) => decision === 'reject' && isOpen(view))
  return {
    revisedAt: view.revisions.at(-1)?.at ?? view.openedAt,
    objections: firstOfEach(rejections, 1, ({ revision }) => revision),
    comments: firstOfEach(view.comments ?? [], commentNotificationsOfChangeMax, ({ at }) =>
      Math.floor(at / commentWindowMs),
    ),
  }
}

/** Keeps each person's first `most` remarks in each period. */
function firstOfEach<One extends Remark>(
  remarks: readonly One[],
  most: number,
  periodOf: (remark: One) => number,
): readonly Remark[] {
  const counts = new Map<string, number>()
  return remarks.flatMap((remark) => {
    const { person, index, at } = remark
    const key = `${person} ${periodOf(remark)}`
    const count = (counts.get(key) ?? 0) + 1
    counts.set(key, count)
    return count <= most ? [{ person, index, at }] : []
  })
}

export function ofConversation(
  scan: NotificationScan,
  { changeId, kind, state, revision, openedIndex }: ChangeSummary,
  conversation: Conversation | undefined,
): readonly Notification[] {
  if (conversation === undefined) return []
  const { revisedAt, objections, comments } = conversation
  const isWanted =
    state === 'OPEN' &&
    scan.nowMs >= revisedAt + approvalPatienceMs &&
    (kind === 'emergency' || scan.awaitsTrial?.(changeId) !== true)
  const wanted = { changeId, index: openedIndex, key: `${changeId}-${revision}`, at: revisedAt }
  const eventOf = ({ index, at }: Remark) => ({ changeId, index, at, key: changeId })
  return [
    ...(isWanted ? changeNotification(scan, { ...wanted, type: 'approval.wanted' }, request) : []),
    ...objections.flatMap((one) =>
      changeNotification(
        scan,
        { ...eventOf(one), type: 'change.objected' },
        withOrigin(objection(one)),
      ),
    ),
    ...comments.flatMap((one) =>
      changeNotification(
        scan,
        { ...eventOf(one), type: 'change.commented' },
        withOrigin(comment(one)),
      ),
    ),
  ]
}

const request: NotificationWord = (_name, subject) => {
  const { view, facts } = subject
  const { changeId, revision, author } = view
  const change = facts.isRestricted
    ? say`the restricted change ${shortId(changeId)}`
    : say`the change ${shortId(changeId)} ${quotedTitle(view.title)}`
  const reviser = view.revisions.at(-1)?.author ?? author
  return {
    sentence:
      revision === 1
        ? say`${author} asks for approval of ${change}.`
        : say`${reviser} has revised ${change}, and asks for approval of revision ${revision}.`,
    data: { revision, author, paths: facts.paths, people: candidatesOf(subject) },
    to: neededPeople(subject),
  }
}

function objection({ person, index }: Remark): NotificationWord {
  return (name, { view, authors }) => ({
    sentence: say`${name} was rejected by ${person}. It stays open: answer, revise or withdraw it.`,
    data: { by: person },
    to: authors,
    quote: detachedText(view.decisions.find((decision) => decision.index === index)),
  })
}

/** A comment goes to the authors. An author's comment also goes to those who have commented or objected before. */
function comment({ person, index }: Remark): NotificationWord {
  return (name, { view, facts, authors }) => {
    const { comments = [], decisions } = view
    const said = comments.find((one) => one.index === index)
    const path = facts.isRestricted ? undefined : said?.path
    const earlier = [...comments, ...decisions.filter(({ decision }) => decision === 'reject')]
      .filter((one) => one.index < index)
      .map((one) => one.person)
    const about = path === undefined ? [] : say` on ${unquoted(path)}`
    return {
      sentence: say`${name} has a comment from ${person}${about}.`,
      data: { by: person, path: path ?? null },
      to: [...authors, ...(authors.includes(person) ? earlier : [])].filter((to) => to !== person),
      quote: detachedText(said),
      commenter: person,
    }
  }
}
