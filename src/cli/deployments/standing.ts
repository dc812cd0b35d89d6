/**
 * Where a deployment stands: approved, asked for, refused, or none of these. All of it is read from the cluster, so
 * the gate keeps no state, and every attempt of a job comes to the same answer.
 */
import type { Hex16, Hex32, Path, Revision } from '../../approval/index.js'
import {
  deploymentPath,
  deploymentValue,
  judgeEntry,
  type Deployment,
} from '../../client/deployments/index.js'
import { openComment, openRevision, type CountersignClient } from '../../client/index.js'
import { canonicalText } from '../../signing/index.js'
import type {
  ActionView,
  ChangeView,
  DecisionView,
  HistoryView,
} from '../../state-machine/index.js'
import { isOpenState } from '../present/state.js'

/** People have said no. It holds until somebody asks again on purpose, by naming this change. */
export interface Objection {
  readonly kind: 'rejected' | 'withdrawn' | 'revoked'
  readonly changeId: Hex16
  /** Who did what, as a sentence. Not escaped. */
  readonly text: string
}

export type Standing =
  | { readonly kind: 'approved'; readonly changeId: Hex16 }
  | { readonly kind: 'asked'; readonly change: ChangeView }
  | Unasked

export interface Unasked {
  readonly kind: 'unasked'
  /** The latest one. */
  readonly objection: Objection | null
  /** The newest change of the path, whatever it says. */
  readonly newest: Hex16 | null
  /** Of the path; 0 when it is not set. */
  readonly modRevision: Revision
}

export async function standingOf(
  client: CountersignClient,
  clusterId: Hex32,
  deployment: Deployment,
): Promise<Standing> {
  const path = deploymentPath(deployment)
  // The changes first: one that becomes active between the two reads then shows in the write.
  const { value: listed } = await client.listChanges({ prefix: path })
  const [write] = (await client.history(path, { limit: 1 })).value
  if (write !== undefined && judgeEntry(write, deployment).kind === 'approved') {
    return { kind: 'approved', changeId: write.changeId }
  }
  const summaries = listed.filter(({ paths }) => paths.includes(path))
  const changes: ChangeView[] = []
  // The oldest first, so that all jobs wait for the same one.
  for (const { changeId, updatedIndex, state } of summaries.toReversed()) {
    const isOpen = isOpenState(state)
    // The last write of the path has settled all that was said before it.
    if (!isOpen && updatedIndex <= (write?.modRevision ?? 0)) continue
    const { value: change } = await client.getChange(changeId)
    if (isOpen && asksExactly(change, clusterId, deployment)) return { kind: 'asked', change }
    changes.unshift(change)
  }
  const [said] = changes
    .filter((change) => setsPath(change, clusterId, path))
    .flatMap((change) => objectionIn(change) ?? [])
  return {
    kind: 'unasked',
    objection: said ?? (write === undefined ? null : revocationIn(write)),
    newest: summaries[0]?.changeId ?? null,
    modRevision: write === undefined || write.content.kind === 'deleted' ? 0 : write.modRevision,
  }
}

/** By its signed bytes: this value and nothing else, so that nothing rides along with a deployment. */
export function asksExactly(change: ChangeView, clusterId: Hex32, deployment: Deployment): boolean {
  const { body, values } = openRevision(change, { clusterId })
  const [op, ...others] = body.ops
  if (op?.action !== 'put' || others.length > 0 || 'sealed' in op) return false
  const value = 'value' in op ? op.value : values.get(op.detached.digest)
  return (
    op.path === deploymentPath(deployment) &&
    value !== undefined &&
    canonicalText(value) === canonicalText(deploymentValue(deployment))
  )
}

/** Whatever value: another name or commit for the same digest does not get around a rejection. */
function setsPath(change: ChangeView, clusterId: Hex32, path: Path): boolean {
  const { ops } = openRevision(change, { clusterId }).body
  return ops.some((op) => op.path === path && op.action === 'put')
}

/** Also a rejection that was no veto: a new change would reach approvers without it. */
export function objectionIn(change: ChangeView): Objection | null {
  const { changeId, decisions, actions, activation } = change
  if (activation !== undefined) return null
  const id = changeId.slice(0, 8)
  const latest = new Map(decisions.map((decision) => [decision.person, decision]))
  const rejections = [...latest.values()].filter(({ decision }) => decision === 'reject')
  if (rejections.length > 0 || change.state === 'REJECTED') {
    const text = `Change ${id} was rejected by ${rejections.map(withComment).join(', ')}.`
    return { kind: 'rejected', changeId, text }
  }
  if (change.state !== 'WITHDRAWN') return null
  const by = actions.filter(({ action }) => action === 'withdraw').map(withComment)
  return { kind: 'withdrawn', changeId, text: `Change ${id} was withdrawn by ${by.join(', ')}.` }
}

function withComment(said: DecisionView | ActionView): string {
  const comment = commentLine(said)
  return comment === undefined ? said.person : `${said.person} ("${comment}")`
}

/** `show` has all of it. */
const commentCharactersMax = 300

export function commentLine(said: DecisionView | ActionView): string | undefined {
  const line = openComment(said)?.replace(/\s+/g, ' ').trim()
  if (line === undefined || line.length <= commentCharactersMax) return line
  // Half of a surrogate pair could not be signed.
  return `${line.slice(0, commentCharactersMax).replace(/\p{Cs}$/u, '')}…`
}

/** The last write of a path that approves nothing now. */
function revocationIn({ changeId, author, approvers, content }: HistoryView): Objection {
  const id = changeId.slice(0, 8)
  const people = approvers.join(', ')
  const how =
    author === ''
      ? `Change ${id} was rolled back${people === '' ? '' : ` by ${people}`}`
      : `Change ${id} by ${author} ${content.kind === 'deleted' ? 'revoked the approval' : 'wrote a value that is not an approval'}`
  return { kind: 'revoked', changeId, text: `${how}.` }
}
