import { shortId } from '../../base/short-id.js'
import { rotationWarnings } from '../../client/changes/index.js'

/** The hint names `revise`, which also serves after a command that has no `--rollback`. */
export async function rotationLines(
  ...[client, body, diff, preview]: Parameters<typeof rotationWarnings>
): Promise<readonly string[]> {
  const { history, rollback } = await rotationWarnings(client, body, diff, preview)
  const hint = `  If the old one will stop working, run this right after proposing: countersign revise ${shortId(body.changeId)} --rollback none`
  return [history ?? [], rollback === undefined ? [] : [rollback, hint]].flat()
}
