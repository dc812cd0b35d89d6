/** A rename opens each secret with the service's identity, unless its author gives that secret again with `--seal`. */
import type { Path } from '../../core/approval/index.js'
import { usage } from '../../base/failures.js'
import type { Json } from '../../core/signing/index.js'
import { secretTypeOf } from '../../tasks/file-sync/index.js'
import type { CopiedSecret } from '../../tasks/service-lifecycle/index.js'
import { parseSealPlaces, readSecret } from '../sealing/seal-ops.js'
import type { Session } from '../session.js'

/** Returns the secrets by their old paths. One that was a number or a list stays one. */
export async function readGivenSecrets(
  session: Session,
  secrets: readonly CopiedSecret[],
  options: readonly string[],
): Promise<ReadonlyMap<Path, Uint8Array | Json>> {
  const given = new Map<Path, Uint8Array | Json>()
  for (const { path, from } of parseSealPlaces(options)) {
    const old = secrets.find(({ entry }) => entry.path === path)?.entry.content
    if (old === undefined) {
      throw usage(
        `${path} is no secret of this service.`,
        'Give its old path, as `countersign sealed list` shows it.',
      )
    }
    given.set(path, await readSecret(session, path, from, secretTypeOf({ ...old, kind: 'sealed' })))
  }
  return given
}
