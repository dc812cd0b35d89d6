/** Writes a service's file atomically where possible, and otherwise restores its old content after a failed write. */
import { open, readFile, realpath, type FileHandle } from 'node:fs/promises'
import { messageOf, systemCodeOf, type CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { replaceFile } from '../../base/replace-file.js'

/**
 * Replaces the file, or overwrites it in place if it cannot be replaced: it is mounted on its own into a container, its
 * folder belongs to another user, or the disk is full.
 */
export async function placeFile(file: string, content: Uint8Array, mode?: number): Promise<void> {
  try {
    await replaceFile(file, content, mode)
  } catch (thrown) {
    if (!cannotReplace.has(systemCodeOf(thrown) ?? '')) throw thrown
    // If the file cannot be opened either, report the original error.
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
 * Errors that allow overwriting in place: a mount point, another file system, a folder or file of another user, or a
 * folder named like the temporary file. A full disk may lack room for a second file but not for overwriting this one.
 */
const cannotReplace: ReadonlySet<string> = new Set([
  'EBUSY',
  'EXDEV',
  'EACCES',
  'EPERM',
  'EROFS',
  'EISDIR',
  'ERR_FS_EISDIR',
  'ENOSPC',
  'EDQUOT',
])

async function overwrite(handle: FileHandle, content: Uint8Array, mode?: number): Promise<void> {
  const before = await readFile(handle)
  const { mode: modeBefore } = await handle.stat()
  // Change the mode first, so that a secret is never readable under the old mode.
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

export function writeFailure(
  file: string,
  thrown: unknown,
  what = 'cannot be written',
): CountersignError {
  const isFull = ['ENOSPC', 'EDQUOT'].includes(systemCodeOf(thrown) ?? '')
  return badInput(
    `${file} ${what}: ${messageOf(thrown)}`,
    isFull ? 'Free space on its disk.' : 'Check the path and the permissions.',
  )
}
