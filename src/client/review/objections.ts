/** What people have said against a deployment. The gate stops at it. */
import type { Hex16, Hex32, Path } from '../../approval/index.js'
import { shortId } from '../../base/short-id.js'
import type {
  ActionView,
  ChangeView,
  DecisionView,
  HistoryView,
} from '../../state-machine/index.js'
import { openComment, openRevision } from '../raw.js'

export interface Objection {
  readonly kind: 'rejected' | 'withdrawn' | 'revoked'
  readonly changeId: Hex16
  /** Who did what, as a sentence. Not escaped. */
  readonly text: string
}

/** Also a rejection that was no veto: a new change would reach approvers without it. */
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

/** The veto of another change for the same deployment closed this one. That other change has the reasons. */
export function isClosedAsTwin({ closed }: ChangeView): boolean {
  return closed?.reason?.details?.['rejectedIn'] !== undefined
}

/** `show` has the others, and all of each comment. */
const peopleMax = 5
const commentCharactersMax = 300

function withComment(said: DecisionView | ActionView): string {
  const comment = commentLine(said)
  return comment === undefined ? said.person : `${said.person} ("${comment}")`
}

export function commentLine(said: DecisionView | ActionView): string | undefined {
  const line = openComment(said)?.replace(/\s+/g, ' ').trim()
  if (line === undefined || line.length <= commentCharactersMax) return line
  // Half of a surrogate pair could not be signed.
  return `${line.slice(0, commentCharactersMax).replace(/\p{Cs}$/u, '')}…`
}

/** Describes a write that approves nothing as a revocation. */
export function revocationIn({ changeId, author, approvers, content }: HistoryView): Objection {
  const id = shortId(changeId)
  const people = approvers.join(', ')
  const how =
    author === ''
      ? `Change ${id} was rolled back${people === '' ? '' : ` by ${people}`}`
      : `Change ${id} by ${author} ${content.kind === 'deleted' ? 'revoked the approval' : 'wrote a value that is not an approval'}`
  return { kind: 'revoked', changeId, text: `${how}.` }
}

/** Whatever the value: another name or commit for the same digest does not get around a rejection. */
export function setsPath(change: ChangeView, clusterId: Hex32, path: Path): boolean {
  const { ops } = openRevision(change, { clusterId }).body
  return ops.some((op) => op.path === path && op.action === 'put')
}
