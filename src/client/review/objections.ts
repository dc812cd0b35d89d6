/** What people have said against a deployment. The gate stops at it, and approvers of the same digest read it. */
import type { Hex16, Hex32, Path, ProposeBody } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { ActionView, ChangeView, DecisionView, HistoryView } from '../../state-machine/index.js'
import { approvedBy, deploymentAt, shortDigest } from '../deployments/index.js'
import { openComment, openRevision } from '../raw.js'
import type { ChangesQuery, CountersignClient, ReadOptions } from '../types.js'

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
  const id = changeId.slice(0, 8)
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

/** Of a write that approves nothing. */
export function revocationIn({ changeId, author, approvers, content }: HistoryView): Objection {
  const id = changeId.slice(0, 8)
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

/** What gRPC and HTTP both say of a change in a list. */
interface Listed {
  readonly changeId: Hex16
  readonly activatedIndex?: number | null
}

export interface ObjectionSource extends Pick<CountersignClient, 'getChange' | 'history'> {
  listChanges(
    query: ChangesQuery,
  ): Promise<{ readonly value: readonly Listed[] }>
}

/** Of each deployment, so many vetoes, other changes and writes are read, the newest of each. */
const readMax = 10
/** A node bounds what one caller may ask at a time. */
const pathsAtOnce = 4

/**
 * Rejections and revocations of the deployments that this proposal would approve, on the word of the node. The reason
 * of a change cannot stand in for them, because its author writes it. None once nobody has to approve or ratify it.
 */
export async function earlierObjections(
  source: ObjectionSource,
  change: Pick<ChangeView, 'state' | 'review'>,
  body: Pick<ProposeBody, 'ops' | 'changeId' | 'clusterId'>,
  read: Pick<ReadOptions, 'local'> = {},
): Promise<readonly Objection[]> {
  const isOpen = change.state === 'OPEN' || change.state === 'APPROVED'
  if (!isOpen && (change.review?.seats.length ?? 0) === 0) return []
  const wanted = body.ops.flatMap(({ action, path }) => {
    const key = action === 'put' ? deploymentAt(path) : null
    return key === null ? [] : [{ path, name: `${shortDigest(key.digest)} for ${key.target}` }]
  })
  const found: Objection[] = []
  for (let from = 0; from < wanted.length; from += pathsAtOnce) {
    const some = wanted.slice(from, from + pathsAtOnce).map(async ({ path, name }) => {
      const objections = await objectionsAt(source, path, body, read)
      return objections.map((each) => ({ ...each, text: `${name}: ${each.text}` }))
    })
    found.push(...(await Promise.all(some)).flat())
  }
  return found
}

async function objectionsAt(
  source: ObjectionSource,
  path: Path,
  own: Pick<ProposeBody, 'changeId' | 'clusterId'>,
  read: Pick<ReadOptions, 'local'>,
): Promise<readonly Objection[]> {
  const query = { ...read, prefix: path, limit: readMax }
  // Vetoes are asked for by themselves, so that a heap of newer proposals does not hide them.
  const { value: vetoed } = await source.listChanges({ ...query, states: ['REJECTED'] })
  const { value: latest } = await source.listChanges(query)
  const { value: writes } = await source.history(path, { ...read, limit: readMax })
  const others = [...vetoed, ...latest].filter(
    ({ changeId, activatedIndex }) => changeId !== own.changeId && activatedIndex == null,
  )
  const objections = writes.filter((write) => approvedBy(write) === null).map(revocationIn)
  for (const changeId of new Set(others.map((each) => each.changeId))) {
    const found = await source.getChange(changeId, read).catch((thrown: unknown) => {
      // One person can bloat a change below feature level 11. That must not keep others from approving.
      if (thrown instanceof CountersignError && thrown.code === 'TOO_LARGE') return null
      throw thrown
    })
    if (found === null) {
      const text = `Change ${changeId.slice(0, 8)} is too large to read. It may have been rejected.`
      objections.push({ kind: 'rejected', changeId, text })
      continue
    }
    const { value: change } = found
    const objection = objectionIn(change)
    if (objection?.kind === 'rejected' && setsPath(change, own.clusterId, path)) {
      objections.push(objection)
    }
  }
  return objections
}
