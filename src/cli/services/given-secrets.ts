/** A rename opens each secret with the service's identity, unless its author gives that secret again with `--seal`. */
import { isSealedJson, type Path } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import { tryParseJson } from '../../base/parse-json.js'
import type { Json } from '../../core/signing/index.js'
import type { Secret } from '../../tasks/service-lifecycle/index.js'
import { parseSealPlaces, readSecret } from '../sealing/seal-ops.js'
import type { Session } from '../session.js'

/** Returns the secrets by their old paths. One that was a number or a list stays one. */
export async function readGivenSecrets(
  session: Session,
  secrets: readonly Secret[],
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
    const bytes = await readSecret(session, path, from)
    const secret = isSealedJson(old.ciphertext)
      ? (tryParseJson(new TextDecoder().decode(bytes)) as Json | undefined)
      : bytes
    if (secret === undefined)
      throw badInput(`The secret at ${path} is a number, a list or a mapping.`, 'Give it as JSON.')
    given.set(path, secret)
  }
  return given
}
