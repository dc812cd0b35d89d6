/** Tells the author of a new secret, before they sign, what becomes of the value that it replaces. */
import { hasFeature, type ProposeBody } from '../../core/approval/index.js'
import type { DiffView } from '../../domain/queries/index.js'
import { readLevel, type Preview } from '../api/index.js'
import type { ClusterReads } from '../api/internal.js'
import { namesOf } from './path-names.js'

/** Sentences that are safe to print. `rollback` is set only if the change could do without one. */
type RotationWarnings = Readonly<Partial<Record<'history' | 'rollback', string>>>

export const replacesWithSecret = ({ before, after }: DiffView): boolean =>
  before !== undefined && after?.kind === 'sealed'

export async function rotationWarnings(
  client: Pick<ClusterReads, 'get'>,
  body: ProposeBody,
  diff: readonly DiffView[],
  preview: Pick<Preview, 'wayBack'> | undefined,
): Promise<RotationWarnings> {
  const replaced = diff.filter(replacesWithSecret)
  if (replaced.length === 0) return {}
  const plain = replaced.flatMap(({ path, before }) => (before?.kind === 'sealed' ? [] : path))
  const history = `The old plain text of ${namesOf(plain)} stays readable in the history for ever. If it was a real secret, seal a new one, and revoke the old one.`
  const rollback = 'This replaces a secret, and a rollback would bring the old one back.'
  return {
    ...(plain.length > 0 && { history }),
    ...((await canDropRollback(client, body, preview)) && { rollback }),
  }
}

async function canDropRollback(
  client: Pick<ClusterReads, 'get'>,
  body: ProposeBody,
  preview: Pick<Preview, 'wayBack'> | undefined,
): Promise<boolean> {
  if (body.kind !== 'config' || body.rollback !== undefined) return false
  if (preview !== undefined && preview.wayBack?.state !== 'planned') return false
  return body.stages === undefined || hasFeature(await readLevel(client), 'rotations')
}
