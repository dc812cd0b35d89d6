/** Begins an edit with the value that a path has, or had. */
import { CountersignError } from '../../base/errors.js'
import { readCurrent } from '../../client/api/in-browser.js'
import type { EntryView } from '../../domain/queries/index.js'
import { nodeClient } from '../node-client.js'
import type { Query } from '../routes.js'
import { editOf, newEdit, putOf, withPresentReaders, type ValueEdit } from './edits.js'

export async function editAt(path: string, query: Query = {}): Promise<ValueEdit> {
  return editOfEntry(path, (await readCurrent(nodeClient, [path])).entries.get(path), query)
}

/** `entry` is the latest write that the user has seen there. */
export async function editOfEntry(
  path: string,
  entry: EntryView | undefined,
  { from, json, delete: isDeletion }: Query = {},
): Promise<ValueEdit> {
  const content = from === undefined ? entry?.content : await contentAt(path, Number(from))
  const edit =
    content === undefined ? { ...newEdit(path), isNew: false } : editOf(putOf(path, content))
  const flag = json === undefined ? edit.flag : undefined
  const seen = { ...edit, flag, seenRevision: entry?.modRevision ?? 0 }
  if (from !== undefined) return seen
  // Drop the old ciphertext, since writing it again would change nothing.
  const { sealed, ...rest } = seen
  if (isDeletion !== undefined) return { ...rest, form: 'delete' }
  return sealed === undefined ? rest : withPresentReaders({ ...rest, form: 'secret' })
}

async function contentAt(path: string, revision: number) {
  const [write] = (await nodeClient.history(path, { limit: 1, before: revision + 1 })).value
  if (write?.modRevision === revision && write.content.kind !== 'deleted') return write.content
  throw new CountersignError(
    'UNKNOWN_PATH',
    `No value was written to this path at index ${revision}.`,
  )
}
