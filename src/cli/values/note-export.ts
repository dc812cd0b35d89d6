/** An exported file is often edited and imported. That import must know which of its secrets are unchanged. */
import { exists } from '../../base/durable-files.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { Session } from '../session.js'
import { importsFolderOf } from '../state-folder.js'

export async function noteExport(
  session: Session,
  prefix: string,
  format: string,
  { entries, revision }: { readonly entries: readonly EntryView[]; readonly revision: number },
  identity: string | undefined,
): Promise<void> {
  const atMs = Date.now()
  const folder = await importsFolderOf(session)
  if (folder === undefined || (identity === undefined && !(await exists(folder)))) return
  const { KnownSecrets, LocalState, notePrinted } = await import('../../tasks/file-sync/index.js')
  const state = await LocalState.open(folder)
  await notePrinted(state, prefix, { format, revision, atMs })
  const secrets = new KnownSecrets(state, { identity })
  for (const { path, content } of entries) {
    if (content.kind !== 'sealed') continue
    const value = await secrets.open(path, content)
    if (value !== undefined) await secrets.remember(content, value)
  }
}
