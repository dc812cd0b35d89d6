import { isPath, isSystemPath } from '../../core/approval/index.js'
import type { ChangeRequest } from '../../client/changes/index.js'
import { readCurrent, type ProposedOp } from '../../client/api/index.js'
import { gapsIn } from '../../domain/formats/index.js'
import type { Session } from '../session.js'

/** Deletes the secrets of a list together with it. They are paths of their own, and would otherwise stay active unused. */
export async function withDeletedParts(
  session: Session,
  request: ChangeRequest,
): Promise<ChangeRequest> {
  const deleted = request.ops.flatMap(({ action, path }) =>
    action === 'delete' && isPath(path) && !isSystemPath(path) ? path : [],
  )
  if (deleted.length === 0) return request
  const client = await session.client()
  const named = new Set(request.ops.map(({ path }) => path))
  const { entries } = await readCurrent(client, deleted)
  const parts = [...entries.values()]
    .flatMap(({ path, content }) => (content.kind === 'sealed' ? [] : gapsIn(path, content.value)))
    .flatMap(({ path }) => (named.has(path) || !isPath(path) ? [] : path))
  if (parts.length === 0) return request
  const { entries: active } = await readCurrent(client, parts)
  const ops = parts.flatMap((path): ProposedOp[] =>
    active.has(path) ? [{ action: 'delete', path }] : [],
  )
  return { ...request, ops: [...request.ops, ...ops] }
}
