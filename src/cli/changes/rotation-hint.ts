/** Tells the author of a new secret that a rollback would bring the old one back. */
import { hasFeature, type ProposeBody } from '../../approval/index.js'
import { shortId } from '../../base/short-id.js'
import { readLevel, type CountersignClient } from '../../client/index.js'

/** It names `revise`, which also serves after a command that has no `--rollback`. */
export async function rotationLines(
  client: CountersignClient,
  body: ProposeBody,
): Promise<readonly string[]> {
  const replacesSecret = body.ops.some(
    (op, at) => 'sealed' in op && body.base[at]?.modRevision !== 0,
  )
  if (!replacesSecret || body.kind !== 'config' || body.rollback !== undefined) return []
  // The change is proposed already, so a failed read must not fail the command.
  const [change, level = 0] = await Promise.all([
    client.getChange(body.changeId),
    readLevel(client),
  ]).catch(() => [] as const)
  if (change?.value.wayBack?.state !== 'planned') return []
  if (body.stages !== undefined && !hasFeature(level, 'rotations')) return []
  return [
    'This replaces a secret, and a rollback would bring the old one back.',
    `  If the old one will stop working: countersign revise ${shortId(body.changeId)} --rollback none`,
  ]
}
