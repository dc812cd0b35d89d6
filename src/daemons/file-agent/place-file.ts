/** Gives a file new content, and changes nothing else about it. That is atomic where possible. */
import type { Stats } from 'node:fs'
import { chmod, open, readFile, stat, type FileHandle } from 'node:fs/promises'
import { messageOf, systemCodeOf, type CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { followLinks, newFileMode, replaceFile, replaceWithDraft } from '../../base/replace-file.js'
import { copyAttributes, hasAccessList } from './file-attributes.js'

/**
 * Replaces the file, or overwrites it in place if a new file cannot take its place: it is a mount point in the agent's
 * container, it has further hard links or attributes that cannot be copied, its folder belongs to another user, or the
 * disk is full.
 */
export async function placeFile(file: string, content: Uint8Array, mode?: number): Promise<void> {
  const target = await followLinks(file)
  const before = await statFile(target)
  if (before === null) return create(target, content, mode)
  const after = (before.mode & 0o7000) | (mode ?? before.mode & 0o777)
  if (before.nlink > 1) return overwrite(target, content, after)
  try {
    await replaceWithDraft(target, async (draft) => {
      if (!(await copyAttributes(target, draft, [before.mode, after]))) throw new AttributesLost()
      await draft.writeFile(content)
      await draft.chown(before.uid, before.gid)
      await draft.chmod(after)
    })
  } catch (thrown) {
    if (!mayOverwriteAfter(thrown)) throw thrown
    await overwrite(target, content, after)
  }
}

/** Writes a file of the agent itself, which only its owner can read. It has no attributes worth a process to copy them. */
export async function placeOwnFile(file: string, content: Uint8Array): Promise<void> {
  const before = await statFile(file)
  try {
    await replaceFile(file, content, 0o600)
  } catch (thrown) {
    if (before === null || !mayOverwriteAfter(thrown)) throw thrown
    await overwrite(file, content, 0o600)
  }
}

/** Returns null if there is no such file. Throws for a device or a pipe, which must be neither read nor replaced. */
export async function statFile(file: string): Promise<Stats | null> {
  const found = await stat(file).catch((thrown: unknown) => {
    if (systemCodeOf(thrown) === 'ENOENT') return null
    throw thrown
  })
  if (found?.isFile() === false) throw new Error('it is not a regular file')
  return found
}

function create(target: string, content: Uint8Array, mode: number | undefined): Promise<void> {
  return replaceWithDraft(target, async (draft, folder) => {
    await draft.writeFile(content)
    // The folder's default access list may narrow the usual mode. The agent's umask may not.
    const isUsual = ((await draft.stat()).mode & 0o777) === newFileMode
    if (mode === undefined && (isUsual || (await hasAccessList(folder)))) return
    await draft.chmod(mode ?? newFileMode)
  })
}

class AttributesLost extends Error {}

/**
 * A mount point, another file system, a folder or file of another user, or an owner that the container does not know. A
 * full disk may lack room for a second file but not for overwriting this one.
 */
const cannotReplace = ['EBUSY', 'EXDEV', 'EACCES', 'EPERM', 'EINVAL', 'EROFS', 'ENOSPC', 'EDQUOT']

function mayOverwriteAfter(thrown: unknown): boolean {
  return thrown instanceof AttributesLost || cannotReplace.includes(systemCodeOf(thrown) ?? '')
}

/** Restores the old content after a failed write. */
async function overwrite(file: string, content: Uint8Array, mode: number): Promise<void> {
  const modeBefore = (await stat(file)).mode & 0o7777
  const handle = await openToWrite(file, modeBefore)
  try {
    const before = await readFile(handle)
    // The old or the new content may be secret, so meanwhile only those can read who may read both.
    const meanwhile = modeBefore & mode
    if (meanwhile !== modeBefore) await handle.chmod(meanwhile)
    try {
      await writeOver(handle, content, before.length)
    } catch (thrown) {
      await writeOver(handle, before, before.length)
      throw thrown
    }
    if (meanwhile !== mode) await handle.chmod(mode)
  } finally {
    await handle.close()
  }
}

/** Also opens a file of this user that has a mode such as 0440. */
async function openToWrite(file: string, mode: number): Promise<FileHandle> {
  try {
    return await open(file, 'r+')
  } catch (thrown) {
    if (systemCodeOf(thrown) !== 'EACCES' || (mode & 0o200) !== 0) throw thrown
    await chmod(file, mode | 0o200)
    return open(file, 'r+').finally(() => chmod(file, mode))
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
  // The random name of a draft would make each attempt look like a new problem.
  // eslint-disable-next-line local/no-sentence-matching -- Node wrote it.
  const why = messageOf(thrown).replace(/, \w+ '.*\.countersign-.*/, '')
  return badInput(
    `${file} ${what}: ${why}`,
    isFull ? 'Free space on its disk.' : 'Check the path and the permissions.',
  )
}
