import { open, realpath, rename, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { syncFolder } from './durable-files.js'

/**
 * Replaces a file atomically and durably. The file keeps its owner, and its mode unless `mode` is given. If `file` is a
 * symbolic link, its target is replaced.
 */
export async function replaceFile(
  file: string,
  content: string | Uint8Array,
  mode?: number,
): Promise<void> {
  const target = await realpath(file).catch(() => file)
  const before = await stat(target).catch(() => null)
  const draft = `${target}.new`
  // A draft left by a killed process may have a different mode.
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
    // On a full disk, a leftover draft would use the space that the next attempt needs.
    await rm(draft, { force: true })
    throw thrown
  }
  await syncFolder(path.dirname(target))
}
