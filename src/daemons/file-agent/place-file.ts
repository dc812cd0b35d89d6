/** A file of a service, whole where it can be replaced, and with its old content where that fails half way. */
import { open, readFile, realpath, type FileHandle } from 'node:fs/promises'
import type { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { replaceFile } from '../../base/replace-file.js'

/**
 * Replaced as a whole. Where only the file itself may be written (it is mounted alone into a container, or its
 * folder belongs to somebody else, or the disk is full), it is written in place.
 */
export async function placeFile(file: string, content: Uint8Array, mode?: number): Promise<void> {
  try {
    await replaceFile(file, content, mode)
  } catch (thrown) {
    if (!cannotReplace.has(codeOf(thrown) ?? '')) throw thrown
    // Nothing to write in place: the folder is what is wrong.
    const handle = await open(await realpath(file).catch(() => file), 'r+').catch(() => null)
    if (handle === null) throw thrown
    try {
      await overwrite(handle, content, mode)
    } finally {
      await handle.close()
    }
  }
}

/**
 * A mount, another file system behind the name, a folder or an owner that is not ours, a folder at the draft's place.
 * On a full disk there may be no room for a second file, but enough to write the previous content over the new one.
 */
const cannotReplace: ReadonlySet<string> = new Set([
  ...['EBUSY', 'EXDEV', 'EACCES', 'EPERM', 'EROFS', 'EISDIR', 'ERR_FS_EISDIR', 'ENOSPC', 'EDQUOT'],
])

async function overwrite(handle: FileHandle, content: Uint8Array, mode?: number): Promise<void> {
  const before = await readFile(handle)
  const { mode: modeBefore } = await handle.stat()
  // First: a secret must never be readable under the old mode.
  if (mode !== undefined && (modeBefore & 0o777) !== mode) await handle.chmod(mode)
  try {
    await writeOver(handle, content, before.length)
  } catch (thrown) {
    await writeOver(handle, before, before.length)
    throw thrown
  }
}

/** Writes the part that extends the file first: if the disk is full, the old content is still intact. */
async function writeOver(
  handle: FileHandle,
  content: Uint8Array,
  oldLength: number,
): Promise<void> {
  await writeAt(handle, content, oldLength, content.length)
  await writeAt(handle, content, 0, Math.min(oldLength, content.length))
  await handle.truncate(content.length)
  await handle.sync()
}

async function writeAt(
  handle: FileHandle,
  content: Uint8Array,
  from: number,
  to: number,
): Promise<void> {
  for (let at = from; at < to;) {
    const { bytesWritten } = await handle.write(content, at, to - at, at)
    at += bytesWritten
  }
}

export function codeOf(thrown: unknown): string | undefined {
  const code: unknown = thrown instanceof Error && 'code' in thrown ? thrown.code : undefined
  return typeof code === 'string' ? code : undefined
}

export function writeFailure(
  file: string,
  thrown: unknown,
  what = 'cannot be written',
): CountersignError {
  const reason = thrown instanceof Error ? thrown.message : String(thrown)
  const isFull = ['ENOSPC', 'EDQUOT'].includes(codeOf(thrown) ?? '')
  return badInput(
    `${file} ${what}: ${reason}`,
    isFull ? 'Free space on its disk.' : 'Check the path and the permissions.',
  )
}
