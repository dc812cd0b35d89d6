/** Replaces one file atomically and durably, and touches no other file in its folder. */
import { createHash } from 'node:crypto'
import {
  lstat,
  mkdtemp,
  open,
  readdir,
  readlink,
  realpath,
  rename,
  rm,
  rmdir,
  stat,
  type FileHandle,
} from 'node:fs/promises'
import path from 'node:path'
import { syncFolder } from './durable-files.js'
import { systemCodeOf } from './errors.js'

export const newFileMode = 0o644

/** The file keeps its owner, and its mode unless `mode` is given. If `file` is a symbolic link, its target is replaced. */
export async function replaceFile(
  file: string,
  content: string | Uint8Array,
  mode?: number,
): Promise<void> {
  const target = await followLinks(file)
  const before = await stat(target).catch(() => null)
  await replaceWithDraft(target, async (draft) => {
    await draft.writeFile(content)
    if (before !== null) await draft.chown(before.uid, before.gid)
    await draft.chmod(mode ?? (before === null ? newFileMode : before.mode & 0o777))
  })
}

/** Returns the file that a path leads to, also if that file does not exist yet. */
export async function followLinks(file: string): Promise<string> {
  try {
    return await realpath(file)
  } catch (thrown) {
    if (systemCodeOf(thrown) !== 'ENOENT') throw thrown
  }
  const link = await readlink(file).catch(() => undefined)
  if (link === undefined) return file
  // Not normalised, or `missing/../self` would lead back here for ever.
  return followLinks(path.isAbsolute(link) ? link : `${path.dirname(file)}${path.sep}${link}`)
}

/**
 * Lets `fill` write a new file, and renames that to `target`. The draft is in a private folder, so nobody can open it
 * before it has its permissions. That folder is hidden, so a pattern such as `include conf.d/*` does not match it.
 */
export async function replaceWithDraft(
  target: string,
  fill: (draft: FileHandle, folder: string) => Promise<void>,
  mode = newFileMode,
): Promise<void> {
  const parent = await realpath(path.dirname(target))
  await removeDrafts(target, Date.now() - draftAgeMsMax)
  const folder = await mkdtemp(path.join(parent, draftPrefixOf(target)))
  try {
    const draft = await open(path.join(folder, draftName), 'wx', mode)
    try {
      await fill(draft, folder)
      await draft.sync()
    } finally {
      await draft.close()
    }
    await rename(path.join(folder, draftName), target)
  } finally {
    await removeDraft(folder)
  }
  await syncFolder(parent)
}

/** Removes the drafts of this file that killed processes have left. */
export async function removeDrafts(target: string, madeBeforeMs = Infinity): Promise<void> {
  const parent = path.dirname(target)
  const prefix = draftPrefixOf(target)
  for (const name of await readdir(parent).catch(() => [])) {
    if (!name.startsWith(prefix)) continue
    const folder = path.join(parent, name)
    const found = await lstat(folder).catch(() => null)
    if (found?.isDirectory() === true && found.mtimeMs < madeBeforeMs) await removeDraft(folder)
  }
}

/** A younger draft may belong to a replica that shares the folder. */
const draftAgeMsMax = 60_000

export const isDraftFolder = (folder: string): boolean =>
  /^\.countersign-[\da-f]{12}-/.test(path.basename(folder))

const draftName = '.draft~'

/** It has a digest of the name, because the name itself may be as long as a name can be. */
function draftPrefixOf(target: string): string {
  return `.countersign-${createHash('sha256').update(path.basename(target)).digest('hex').slice(0, 12)}-`
}

async function removeDraft(folder: string): Promise<void> {
  try {
    await rm(path.join(folder, draftName), { force: true })
    await rmdir(folder)
  } catch {
    // A later write tries again.
  }
}
