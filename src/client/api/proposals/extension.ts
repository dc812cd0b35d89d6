/** Builds the change that gives a temporary change a new end. */
import type { Duration } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { badInput } from '../../../base/failures.js'
import { shortId } from '../../../base/short-id.js'
import type { ChangeView, DiffView } from '../../../domain/queries/index.js'
import { detachedDigest } from '../../../core/signing/index.js'
import { entriesAt } from '../current-entries.js'
import { diffOps, type OpenedRevision } from '../../../domain/changes/index.js'
import { isSameWritten } from '../../../domain/differences/index.js'
import type { CountersignClient } from '../types.js'
import { requestOf, type ProposalRequest } from './request.js'

/** `lasts` counts from when the extension takes effect. By default it is as long as the change itself. */
export async function requestOfExtension(
  client: Pick<CountersignClient, 'get'>,
  { change, opened }: { readonly change: ChangeView; readonly opened: OpenedRevision },
  lasts: Duration | undefined = opened.body.lasts,
): Promise<ProposalRequest & { readonly title: string }> {
  const { body, values } = opened
  const entries = await entriesAt(
    client,
    body.ops.map(({ path }) => path),
  )
  // A path that a later change has written keeps its newer value.
  const temporary = new Set(
    diffOps({ ops: body.ops, values }, { entries })
      .filter(leavesAsItIs)
      .map(({ path }) => path),
  )
  if (temporary.size === 0) {
    throw badInput(
      'Later changes have replaced all its values, so there is nothing to extend.',
      `To set its values again: countersign propose --like ${shortId(body.changeId)}`,
    )
  }
  const earlier = requestOf(opened, false)
  const parts = new Map(
    change.revisions.at(-1)?.detached.map((part) => [detachedDigest(part), part]),
  )
  // The nodes compare a large value by its digest, so it keeps its bytes and their salt.
  const ops = earlier.ops.map((op, at) => {
    const signed = body.ops[at]
    const part = signed && 'detached' in signed ? parts.get(signed.detached.digest) : undefined
    return { ...op, ...definedFields({ part }) }
  })
  return {
    ...definedFields(earlier, ['reason', 'notSecret', 'ticket']),
    ...definedFields({ lasts }),
    ops: ops.filter(({ path }) => temporary.has(path)),
    title: body.title,
    asserts: [],
    dependsOn: [],
    isUnstaged: true,
  }
}

export function leavesAsItIs({ before, after }: DiffView): boolean {
  return (before ?? after) === undefined || isSameWritten(before, after)
}
