/** Builds the new change that undoes an earlier change, or its rollback. */
import { isLayoutPath } from '../../../core/approval/index.js'
import { CountersignError, type Refusal } from '../../../base/errors.js'
import { failure } from '../../../base/failures.js'
import { machineText, blockedText } from '../../../base/refusals/machine-texts.js'
import { isText } from '../../../base/refusals/read-texts.js'
import { shortId } from '../../../base/short-id.js'
import { canonicalText } from '../../../core/signing/index.js'
import type { ChangeView, HistoryView } from '../../../domain/queries/index.js'
import type { ProposedOp } from '../messages.js'
import type { CountersignClient } from '../types.js'
import type { ProposalRequest } from './request.js'
import { mapInGroups } from '../../../base/map-in-groups.js'

export async function requestOfInverse(
  client: Pick<CountersignClient, 'history'>,
  change: ChangeView,
): Promise<ProposalRequest> {
  const { activation, changeId, contentDigest } = change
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
    const what = change.end === undefined ? 'been rolled back' : 'ended'
    throw new CountersignError('GRANT_USED', `The change has already ${what}.`, {
      details: { changeId },
    })
  }
  const stays = new Set(change.wayBack?.stays)
  const hasSettings = activation.written.some(({ path }) => !isLayoutPath(path))
  const found = await mapInGroups(
    activation.written,
    async ({ path, modRevision, previousModRevision }) => {
      if (stays.has(path)) return []
      const [before, { value: latest }] = await Promise.all([
        contentAt(client, path, previousModRevision),
        client.history(path, { limit: 1 }),
      ])
      // A later import has written the layout that all settings of the file share.
      if (
        hasSettings &&
        isLayoutPath(path) &&
        !isSame(await contentAt(client, path, modRevision), latest[0]?.content)
      )
        return []
      return isSame(before, latest[0]?.content) ? [] : [opOf(path, before)]
    },
  )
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
    // A copy of the change's title would outlast its redaction.
    title: `Roll back change ${shortId(changeId)}`,
    asserts: [],
    dependsOn: [],
    target: { changeId, contentDigest },
  }
}

/** Returns the change that brings back what a rollback took away. It has no rollback, which would repeat that one. */
export async function requestOfUndoneRollback(
  client: Pick<CountersignClient, 'history'>,
  { changeId, state, closed, activation, end }: ChangeView,
): Promise<ProposalRequest> {
  const id = shortId(changeId)
  if (end?.state === 'ended') {
    const next = `To set its values again: countersign propose --like ${id}`
    throw failure(
      'TRANSITION_NOT_ALLOWED',
      `Change ${id} has ended, and was not rolled back.`,
      next,
      { changeId },
    )
  }
  if (state !== 'ROLLED_BACK' || closed === undefined || activation === undefined) {
    const next = 'Name the change that was rolled back: `countersign changes --state rolled_back`.'
    throw failure('TRANSITION_NOT_ALLOWED', `Change ${id} was not rolled back.`, next, { changeId })
  }
  const found = await mapInGroups(activation.written, async ({ path }) => {
    const [
      {
        value: [back],
      },
      {
        value: [latest],
      },
    ] = await Promise.all([
      client.history(path, { limit: 1, before: closed.index + 1 }),
      client.history(path, { limit: 1 }),
    ])
    if (back?.modRevision !== closed.index) return []
    if (latest?.modRevision !== closed.index) {
      const next = `See \`countersign history ${path}\`, and propose the values that you want.`
      throw failure('ROLLBACK_CONFLICT', `${path} was written after the rollback.`, next, {
        changeId,
      })
    }
    return [opOf(path, await contentAt(client, path, back.previousModRevision))]
  })
  return {
    ops: found.flat(),
    title: `Undo the rollback of change ${id}`,
    asserts: [],
    dependsOn: [],
    isUnstaged: true,
    rollback: { plan: 'none' },
  }
}

export const ordinaryInsteadText =
  'These values cannot go back at once. They are proposed as an ordinary change, with the stages and the promotion that the rules require.'

/** Returns the same values as an ordinary change, if the nodes refuse only that they go back at once. */
export function ordinaryInstead(
  request: ProposalRequest,
  { code, message, details }: Refusal,
): ProposalRequest | undefined {
  const { target, isUnstaged, rollback: _rollback, ...ordinary } = request
  if (target === undefined && isUnstaged !== true) return undefined
  const path = details?.['path']
  const lacksLayout = code === 'BODY_INVALID' && typeof path === 'string' && isLayoutPath(path)
  const wasPartial = isText(machineText.templates.previousNotRolledOut, message)
  const hasLapsed = isText(blockedText.templates.restoresUnratified, message)
  // The lowest feature levels know no change of kind `rollback`.
  const isUnknown = code === 'FEATURE_LEVEL'
  return code === 'STAGES_REQUIRED' || isUnknown || lacksLayout || wasPartial || hasLapsed
    ? ordinary
    : undefined
}

type Content = HistoryView['content']

export async function contentAt(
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
  // Each write of a detached value has its own salt, and so its own digest.
  if ('value' in a && b !== undefined && 'value' in b)
    return canonicalText(a.value) === canonicalText(b.value)
  return canonicalText(a) === canonicalText(b ?? null)
}
