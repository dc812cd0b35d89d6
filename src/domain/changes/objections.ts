/** Rejections, withdrawals and revocations of a deployment. `countersign gate` stops when it finds one. */
import type { Hex16, Hex32, Path } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import type { ActionView, ChangeView, DecisionView, HistoryView } from '../queries/index.js'
import { openComment, openRevision } from './open-messages.js'

export interface Objection {
  readonly kind: 'rejected' | 'withdrawn' | 'revoked'
  readonly changeId: Hex16
  /** A sentence that says who did what. It is not escaped. */
  readonly text: string
}

/** A rejection that was no veto is reported too. Otherwise proposing again would hide it from the approvers. */
export function objectionIn(change: ChangeView): Objection | null {
  const { changeId, decisions, actions, activation } = change
  if (activation !== undefined) return null
  const id = shortId(changeId)
  const latest = new Map(decisions.map((decision) => [decision.person, decision]))
  const rejections = [...latest.values()].filter(({ decision }) => decision === 'reject')
  if (isClosedAsTwin(change)) {
    const text = `Change ${id} is closed. ${change.closed?.reason?.message ?? ''}`
    return { kind: 'rejected', changeId, text }
  }
  if (rejections.length > 0 || change.state === 'REJECTED') {
    const named = rejections.slice(-peopleMax).map(withComment).join(', ')
    const more = rejections.length > peopleMax ? ' and others' : ''
    const text = `Change ${id} was rejected by ${named}${more}.`
    return { kind: 'rejected', changeId, text }
  }
  if (change.state !== 'WITHDRAWN') return null
  const by = actions.filter(({ action }) => action === 'withdraw').map(withComment)
  return { kind: 'withdrawn', changeId, text: `Change ${id} was withdrawn by ${by.join(', ')}.` }
}

/** Reports whether this change was closed because another change for the same deployment was vetoed. */
export function isClosedAsTwin({ closed }: ChangeView): boolean {
  return closed?.reason?.details?.['rejectedIn'] !== undefined
}

/** Limits for the summary. `countersign show` has all people and the full comments. */
const peopleMax = 5
const commentCharactersMax = 300

function withComment(view: DecisionView | ActionView): string {
  const comment = commentLine(view)
  return comment === undefined ? view.person : `${view.person} ("${comment}")`
}

export function commentLine(view: DecisionView | ActionView): string | undefined {
  const comment = openComment(view)
  return comment === undefined ? undefined : reasonLine(comment)
}

export function withReason(sentence: string, reason: string | undefined): string {
  return reason === undefined ? sentence : `${sentence} Reason: "${reasonLine(reason)}"`
}

/** Shortens a reason to one line. It is not escaped. */
export function reasonLine(reason: string): string {
  const line = reason.replace(/\s+/g, ' ').trim()
  if (line.length <= commentCharactersMax) return line
  // Do not split a surrogate pair: the text could not be signed.
  return `${line.slice(0, commentCharactersMax).replace(/\p{Cs}$/u, '')}…`
}

export function revocationIn({
  changeId,
  author,
  approvers,
  content,
  isEnd,
}: HistoryView): Objection {
  const id = shortId(changeId)
  if (isEnd) return { kind: 'revoked', changeId, text: `The temporary change ${id} has ended.` }
  const people = approvers.join(', ')
  const how =
    author === ''
      ? `Change ${id} was rolled back${people === '' ? '' : ` by ${people}`}`
      : `Change ${id} by ${author} ${content.kind === 'deleted' ? 'revoked the approval' : 'wrote a value that is not an approval'}`
  return { kind: 'revoked', changeId, text: `${how}.` }
}

/** Reports whether a change sets the path to any value, so that another name or commit does not evade a rejection. */
export function setsPath(change: ChangeView, clusterId: Hex32, path: Path): boolean {
  const { ops } = openRevision(change, { clusterId }).body
  return ops.some((op) => op.path === path && op.action === 'put')
}

/** Returns undefined for a comment that fails verification. No decision depends on a comment. */
export function verifiedComment(view: Parameters<typeof openComment>[0]): string | undefined {
  try {
    return openComment(view)
  } catch {
    return undefined
  }
}
