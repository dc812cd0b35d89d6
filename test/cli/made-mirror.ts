/** Writes a mirror of a log whose entries are `entry 0`, `entry 1`, ... */
import { parseCheckpoint } from '../../src/core/audit/index.js'
import type { Note } from '../../src/core/signing/index.js'
import { LogMirror } from '../../src/server/storage/index.js'
import { utf8 } from '../support/example-log.js'

export async function madeMirror(directory: string, note: Note, size: number): Promise<void> {
  const checkpoint = parseCheckpoint(note.text)
  if (checkpoint.kind === 'refused') throw new Error(checkpoint.why)
  const mirror = await LogMirror.open(directory)
  const store = await mirror.openStore()
  await store.append(Array.from({ length: size }, (_, i) => utf8(`entry ${i}`)))
  await mirror.commit(store, { note, checkpoint: checkpoint.value })
  await mirror.close()
}
