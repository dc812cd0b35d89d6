/** The parts of a cluster folder that the library and the commands of a joined service share. */
import { access, constants, mkdir, readdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { isId } from '../../core/approval/index.js'
import { exists } from '../../base/durable-files.js'

export async function listJoinedServices(folder: string): Promise<readonly string[]> {
  const services = path.join(folder, 'services')
  const names = (await exists(services)) ? await readdir(services) : []
  const ids = names.flatMap((name) => (name.endsWith('.json') ? path.basename(name, '.json') : []))
  return ids.filter(isId).sort()
}

export const cacheFolderOf = (folder: string, id: string): string => path.join(folder, 'cache', id)

/** Returns false if it cannot be written. A cluster folder is often committed, so git is told to leave the values out. */
export async function makeCacheFolder(folder: string): Promise<boolean> {
  try {
    const isNew = (await mkdir(folder, { recursive: true, mode: 0o700 })) !== undefined
    if (isNew) await writeFile(path.join(folder, '.gitignore'), '*\n')
    await access(folder, constants.W_OK)
    return true
  } catch {
    return false
  }
}
