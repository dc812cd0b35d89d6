/** Where a joined service keeps what it needs for a start without the cluster. Its own folder may be read-only. */
import { access, constants, copyFile, readdir } from 'node:fs/promises'
import path from 'node:path'
import { exists } from '../../base/durable-files.js'
import { cacheFolderOf, makeCacheFolder } from '../../client/api/joined-folder.js'
import { sha256OfText } from '../../core/signing/index.js'
import { readScope, scopeFileOf, writeScope, type CachedScope } from '../joined-services.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { stateFolderOf } from '../state-folder.js'

/** Returns the cluster folder, and then the user's state folder for that cluster, which has the same layout. */
async function foldersOf(session: Session): Promise<readonly string[]> {
  const { directory } = await session.cluster()
  const state = await stateFolderOf(session)
  return state === undefined ? [directory] : [directory, state]
}

export async function cacheFoldersOf(session: Session, id: string): Promise<readonly string[]> {
  return (await foldersOf(session)).map((folder) => cacheFolderOf(folder, id))
}

export async function readNewestScope(session: Session, id: string): Promise<CachedScope> {
  const cluster = await session.cluster()
  const files = (await foldersOf(session)).map((folder) => scopeFileOf(folder, id))
  const copies = await Promise.all(files.map((file) => readScope(file, cluster)))
  return copies.reduce((newest, copy) => (copy.revision > newest.revision ? copy : newest))
}

export async function keepScope(session: Session, id: string, scope: CachedScope): Promise<void> {
  for (const folder of await foldersOf(session)) {
    try {
      await writeScope(scopeFileOf(folder, id), await session.cluster(), scope)
      return
    } catch {
      // If no folder takes it, the next start verifies it again.
    }
  }
}

/** A cache that came with a read-only folder still serves a start without the cluster. */
export async function openDefaultCache(session: Session, id: string): Promise<string | undefined> {
  const [own = '', spare] = await cacheFoldersOf(session, id)
  if (await makeCacheFolder(own)) return own
  if (spare !== undefined && (await makeCacheFolder(spare))) {
    for (const name of await readdir(own).catch(() => [])) {
      await copyFile(path.join(own, name), path.join(spare, name), constants.COPYFILE_EXCL).catch(
        () => undefined,
      )
    }
    return spare
  }
  if (await exists(own)) return own
  session.output.note(
    `countersign: ${escapeLine(own)} cannot be written, so ${id} cannot start while the cluster is down. Name another folder with --cache.`,
  )
  return undefined
}

/** Returns the agent's memory file, or one in the service's cache if it cannot be made, as beside a plan in a ConfigMap. */
export async function findMemoryFile(session: Session, id: string, usual: string): Promise<string> {
  if (await exists(usual)) return usual
  try {
    await access(path.dirname(usual), constants.W_OK)
    return usual
  } catch {
    const name = `${sha256OfText(usual).slice(0, 12)}-${path.basename(usual)}`
    for (const folder of await cacheFoldersOf(session, id)) {
      if (await makeCacheFolder(folder)) return path.join(folder, name)
    }
    return usual
  }
}
