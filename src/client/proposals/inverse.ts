/** Builds a rollback as a new change, for a change that has no approved rollback plan or whose plan has expired. */
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { canonicalText } from '../../signing/index.js'
import type { ChangeView, HistoryView } from '../../queries/index.js'
import type { ProposedOp } from '../messages.js'
import type { CountersignClient } from '../types.js'
import { titleOf, type ProposalRequest } from './request.js'
import { mapInGroups } from '../../base/map-in-groups.js'

export async function requestOfInverse(
  client: Pick<CountersignClient, 'history'>,
  change: ChangeView,
): Promise<ProposalRequest> {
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
  const found = await mapInGroups(activation.written, async ({ path, previousModRevision }) => {
    if (stays.has(path)) return []
    const [before, { value: latest }] = await Promise.all([
      contentAt(client, path, previousModRevision),
      client.history(path, { limit: 1 }),
    ])
    return isSame(before, latest[0]?.content) ? [] : [opOf(path, before)]
  })
  const ops = found.flat()
  if (ops.length === 0) {
    throw new CountersignError(
      'USAGE',
      stays.size === 0
        ? 'Nothing to roll back: every path already has its previous value.'
        : 'Nothing to roll back: the remaining paths are one-way, or were changed again since.',
      { details: { next: `See \`countersign show ${shortId(changeId)}\`.` } },
    )
  }
  return {
    ops,
    ...definedFields({ title: named }),
    asserts: [],
    dependsOn: [],
    target: { changeId, contentDigest },
  }
}

type Content = HistoryView['content']

async function contentAt(
  client: Pick<CountersignClient, 'history'>,
  path: string,
  revision: number,
): Promise<Content> {
  if (revision === 0) return { kind: 'deleted' }
  const { value: writes } = await client.history(path, { limit: 1, before: revision + 1 })
  const found = writes.find(({ modRevision }) => modRevision === revision)
  if (found !== undefined) return found.content
  throw new CountersignError('UNKNOWN_PATH', `Index ${revision} is not in the history.`)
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
