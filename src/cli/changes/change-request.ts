/** What a person wants to change, gathered from options and files, before it meets the cluster. */
import type { Hex16, Ms, ProposeBody } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { CountersignClient, OpenedRevision, ProposedOp } from '../../client/index.js'
import { canonicalText, type Json } from '../../signing/index.js'
import type { ChangeView, HistoryView } from '../../state-machine/index.js'
import type { Deployment } from '../deployment.js'
import { badInput, usage } from '../failures.js'

export interface ChangeRequest {
  readonly ops: readonly ProposedOp[]
  readonly title?: string
  /** The whole reason; its first line is the title when none is given. */
  readonly reason?: string
  /** Paths that were read; the revision is looked up when it is not given. */
  readonly asserts: readonly { readonly path: string; readonly modRevision?: number }[]
  readonly dependsOn: readonly Hex16[]
  readonly deployment?: Deployment
  readonly notBefore?: Ms
  /** Whom it reaches when; absent: everybody at once. */
  readonly stages?: NonNullable<ProposeBody['stages']>
  readonly activate?: 'auto' | 'manual'
  readonly open?: string
  readonly use?: string
  readonly rollback?: ProposeBody['rollback']
  /** Break glass: checked by the emergency rules, and to be ratified. */
  readonly emergency?: true
  /** The change that it rolls back. */
  readonly target?: ProposeBody['target']
  readonly sponsor?: string
  readonly provenance?: Partial<NonNullable<ProposeBody['provenance']>>
}

/** The second request's fields hold where both say something; ops and lists are joined. */
export function mergeRequests(first: ChangeRequest, second: ChangeRequest): ChangeRequest {
  const provenance = { ...first.provenance, ...second.provenance }
  return {
    ...first,
    ...second,
    ops: [...first.ops, ...second.ops],
    asserts: [...first.asserts, ...second.asserts],
    dependsOn: [...first.dependsOn, ...second.dependsOn],
    ...(Object.keys(provenance).length === 0 ? {} : { provenance }),
  }
}

/** At most 200 bytes of UTF-8, as a title may have, cut between words where that is possible. */
export function titleOf(request: Pick<ChangeRequest, 'title' | 'reason'>): string | undefined {
  if (request.title !== undefined) return request.title
  const line = request.reason
    ?.split('\n')
    .map((each) => each.trim())
    .find((each) => each !== '')
  if (line === undefined || Buffer.byteLength(line) <= titleBytesMax) return line
  let kept = ''
  for (const character of line) {
    if (Buffer.byteLength(`${kept}${character}…`) > titleBytesMax) break
    kept += character
  }
  return `${kept.replace(/\s+\S*$/, '')}…`
}

const titleBytesMax = 200

/** A revision that exists as a request: what a next revision, or a new change like it, starts from. */
export function requestOf(opened: OpenedRevision, opsAreReplaced: boolean): ChangeRequest {
  const { body, values, rationale } = opened
  return {
    ops: opsAreReplaced ? [] : opsOfRevision(body, values),
    title: body.title,
    ...(rationale === undefined ? {} : { reason: rationale }),
    // Looked up again: a revision on the current base relies on the current state.
    asserts: (body.asserts ?? []).map(({ path }) => ({ path })),
    dependsOn: body.dependsOn ?? [],
    ...(body.deploy === undefined ? {} : { deployment: { body: body.deploy } }),
    ...(body.schedule === undefined ? {} : { notBefore: body.schedule.notBefore }),
    ...(body.stages === undefined ? {} : { stages: body.stages }),
    ...(body.activate === undefined ? {} : { activate: body.activate }),
    ...(body.open === undefined ? {} : { open: body.open }),
    ...(body.use === undefined ? {} : { use: body.use }),
    ...(body.rollback === undefined ? {} : { rollback: body.rollback }),
    ...(body.target === undefined ? {} : { target: body.target }),
    ...(body.sponsor === undefined ? {} : { sponsor: body.sponsor }),
    ...(body.provenance === undefined ? {} : { provenance: body.provenance }),
  }
}

function opsOfRevision(body: ProposeBody, values: ReadonlyMap<string, Json>): ProposedOp[] {
  return body.ops.map((op): ProposedOp => {
    if (op.action === 'delete') return { action: 'delete', path: op.path }
    if ('sealed' in op) return { action: 'put', path: op.path, sealed: op.sealed }
    if ('value' in op) return { action: 'put', path: op.path, value: op.value }
    const value = values.get(op.detached.digest)
    if (value === undefined) {
      throw badInput(
        `The large value of ${op.path} is no longer stored.`,
        'Set it again with --set-file.',
      )
    }
    return { action: 'put', path: op.path, value, detach: true }
  })
}

/** How far back in the history of a path a rollback looks. */
const writesMax = 1000

/** A request that restores the previous values, read from the history. */
export async function requestOfInverse(
  client: CountersignClient,
  change: ChangeView,
): Promise<ChangeRequest> {
  const { activation, changeId, contentDigest, title } = change
  if (activation === undefined) {
    throw new CountersignError(
      'NOT_ACTIVE',
      `The change is ${change.state}, so there is nothing to roll back.`,
      {
        details: { changeId },
      },
    )
  }
  if (change.state === 'ROLLED_BACK') {
    throw new CountersignError('GRANT_USED', 'The change has already been rolled back.', {
      details: { changeId },
    })
  }
  const named = titleOf({ reason: `Roll back: ${title}` })
  const stays = new Set(change.wayBack?.stays)
  const ops: ProposedOp[] = []
  for (const { path, previousModRevision } of activation.written) {
    if (stays.has(path)) continue
    const { value: writes } = await client.history(path, { limit: writesMax })
    const before = contentAt(writes, previousModRevision)
    if (!isSame(before, writes[0]?.content)) ops.push(opOf(path, before))
  }
  if (ops.length === 0) {
    throw usage(
      stays.size === 0
        ? 'Nothing to roll back: every path already has its previous value.'
        : 'Nothing to roll back: the remaining paths are one-way, or were changed again since.',
      `See \`countersign show ${changeId.slice(0, 8)}\`.`,
    )
  }
  return {
    ops,
    ...(named === undefined ? {} : { title: named }),
    asserts: [],
    dependsOn: [],
    target: { changeId, contentDigest },
  }
}

type Content = HistoryView['content']

function contentAt(writes: readonly HistoryView[], revision: number): Content {
  if (revision === 0) return { kind: 'deleted' }
  const found = writes.find(({ modRevision }) => modRevision === revision)
  if (found !== undefined) return found.content
  throw new CountersignError('UNKNOWN_PATH', `Revision ${String(revision)} is not in the history.`)
}

function opOf(path: string, content: Content): ProposedOp {
  switch (content.kind) {
    case 'deleted':
      return { action: 'delete', path }
    case 'sealed': {
      const { ciphertext, keyReference } = content
      return { action: 'put', path, sealed: { ciphertext, keyReference } }
    }
    case 'value':
    case 'detached':
      return { action: 'put', path, value: content.value, detach: content.kind === 'detached' }
  }
}

function isSame(a: Content, b: Content | undefined): boolean {
  return canonicalText(a) === canonicalText(b ?? null)
}
