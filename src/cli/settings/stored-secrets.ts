/** Warns of the secrets under a prefix that are stored in plain text. The command goes on as it would without them. */
import { findStoredSecrets, type ImportRequest } from '../../tasks/file-sync/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import { namesOf } from '../present/diff.js'
import type { Session } from '../session.js'
import { shellWord } from '../terminal-text.js'

export async function warnOfStoredSecrets(
  session: Session,
  entries: readonly EntryView[],
  { copy, notSecret }: Pick<ImportRequest, 'copy' | 'notSecret'>,
): Promise<void> {
  const unmarked = entries.filter(({ path }) => notSecret?.has(path) !== true)
  const paths = await findStoredSecrets(await session.client(), copy.clusterId, unmarked)
  if (paths.length === 0) return
  session.output.warn(
    `these secrets are stored in plain text, and stay readable in the history: ${namesOf(paths)}`,
  )
  session.output.note(
    '  Rotate each: put a new secret into the file and import it, which seals it for the service of the prefix.',
    `  If there is none, invite it first: countersign invite SERVICE --reads ${shellWord(copy.below)}`,
    '  For the steps, or a false alarm, see docs/guides/secrets.md#fix-a-secret-that-is-stored-in-plain-text',
  )
}
