/** The input of an import, without a command line. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { AuthorAccess } from '../../../src/client/changes/index.js'
import {
  KnownSecrets,
  LocalState,
  readSettings,
  type ImportReporter,
  type ImportTask,
} from '../../../src/tasks/file-sync/index.js'
import { unexpected } from '../team.js'

export const source = 'app.env'

export const quietReporter: ImportReporter = {
  onProgress: () => undefined,
  warn: unexpected,
  onTouch: unexpected,
  onConflict: unexpected,
  explain: ({ message }) => ({ message, next: '' }),
}

/** Writes `text` to a file in `folder`, and reads it as a pipeline does, which remembers no earlier import. */
export async function taskOf(
  access: AuthorAccess,
  folder: string,
  below: string,
  text: string,
): Promise<ImportTask> {
  const file = path.join(folder, source)
  await writeFile(file, text)
  const { clusterId } = await access.cluster()
  const state = await LocalState.open(undefined)
  return {
    request: {
      settings: await readSettings(file, { below, levels: Infinity }),
      leftOut: [],
      author: await access.author(),
      prune: false,
      keepOrder: false,
      origin: { below, source },
      sealFor: () => Promise.resolve([]),
      sealedFor: unexpected,
      retry: [],
      copy: { clusterId, below, place: undefined, state, secrets: new KnownSecrets(state) },
      choosing: { sidesAmong: () => () => 'file', ask: unexpected },
    },
    terms: { title: 'Import' },
    asked: { requestedBy: [], people: [], caveats: [] },
  }
}
