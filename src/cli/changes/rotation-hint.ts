/** Tells the author of a new secret, before they sign, what becomes of the value that it replaces. */
import { hasFeature, type ProposeBody } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { readLevel, type CountersignClient, type Preview } from '../../client/api/index.js'
import type { DiffView } from '../../domain/queries/index.js'
import { namesOf } from '../present/diff.js'

/** The hint names `revise`, which also serves after a command that has no `--rollback`. */
export async function rotationLines(
  client: CountersignClient,
  body: ProposeBody,
  diff: readonly DiffView[],
  preview: Preview | undefined,
): Promise<readonly string[]> {
  const replaced = diff.filter(({ before, after }) => before && after?.kind === 'sealed')
  if (replaced.length === 0) return []
  const plain = replaced.flatMap(({ path, before }) => (before?.kind === 'sealed' ? [] : path))
  const history = `The old plain text of ${namesOf(plain)} stays readable in the history for ever. If it was a real secret, seal a new one, and revoke the old one.`
  const rollback = [
    'This replaces a secret, and a rollback would bring the old one back.',
    `  If the old one will stop working, run this right after proposing: countersign revise ${shortId(body.changeId)} --rollback none`,
  ]
  return [
    ...(plain.length > 0 ? [history] : []),
    ...((await canDropRollback(client, body, preview)) ? rollback : []),
  ]
}

async function canDropRollback(
  client: CountersignClient,
  body: ProposeBody,
  preview: Preview | undefined,
): Promise<boolean> {
  if (body.kind !== 'config' || body.rollback !== undefined) return false
  if (preview !== undefined && preview.wayBack?.state !== 'planned') return false
  return body.stages === undefined || hasFeature(await readLevel(client), 'rotations')
}
