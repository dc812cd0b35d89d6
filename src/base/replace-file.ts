/** A file that is there whole: as it was, or as it is to be. Durable when the promise resolves. */
import { open, realpath, rename, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { syncFolder } from './durable-files.js'

/**
 * Written beside and renamed into place. Owner stays, and the mode unless it is given; where a link
 * stands, the file behind it is replaced.
 */
export async function replaceFile(
  file: string,
  content: string | Uint8Array,
  mode?: number,
): Promise<void> {
  const target = await realpath(file).catch(() => file)
  const before = await stat(target).catch(() => null)
  const draft = `${target}.new`
  // What a killed process left may have another mode.
  await rm(draft, { force: true })
  const handle = await open(draft, 'wx', 0o600)
  try {
    try {
      await handle.writeFile(content)
      if (before !== null) await handle.chown(before.uid, before.gid)
      await handle.chmod(mode ?? (before === null ? 0o644 : before.mode & 0o777))
      await handle.sync()
    } finally {
      await handle.close()
    }
    await rename(draft, target)
  } catch (thrown) {
    // On a full disk it would take the room that the next attempt needs.
    await rm(draft, { force: true })
    throw thrown
  }
  await syncFolder(path.dirname(target))
}
