/**
 * Records for which service the file agent writes a file, so that no trial or check of another service reads it.
 *
 * The mark lies beside the file, because all users and containers that see the file share only that place. It is two
 * hidden folders: one says that the file has a service, and the other says which. Programs that include a whole folder
 * skip them, as they skip a draft. They are empty, so that anybody who may delete the file may delete them too.
 */
import { createHash } from 'node:crypto'
import { mkdir, open, rmdir, constants } from 'node:fs/promises'
import path from 'node:path'
import { listFolder, realPathOf, statsOf } from './host-files.js'

const markPrefix = '.countersign-for-'
const searchedFoldersMax = 2000

/** A name may be too long for a prefix, or end in a way that a program looks for. */
const digestOf = (name: string): string =>
  createHash('sha256').update(name).digest('hex').slice(0, 16)

const markOf = (file: string): string =>
  path.join(path.dirname(file), markPrefix + digestOf(path.basename(file)))

const ownerMarkOf = (file: string, service: string): string =>
  `${markOf(file)}-${digestOf(service)}`

export const isMark = (file: string): boolean => path.basename(file).startsWith(markPrefix)

/** `file` must not be a link. It need not exist yet. */
export async function markFile(file: string, service: string): Promise<void> {
  const folder = path.dirname(file)
  const mark = markOf(file)
  const own = ownerMarkOf(file, service)
  await makePublicFolder(mark)
  if (statsOf(own) !== undefined) return
  for (const other of listFolder(folder).map(({ name }) => path.join(folder, name)))
    if (other.startsWith(`${mark}-`)) await rmdir(other)
  await makePublicFolder(own)
}

/** A program that descends into every folder would fail at one that the agent's umask has closed. */
async function makePublicFolder(folder: string): Promise<void> {
  if (statsOf(folder)?.isDirectory() === true) return
  await mkdir(folder, { recursive: true })
  // Anybody who may write beside the file could have put a link here.
  const handle = await open(folder, constants.O_DIRECTORY | constants.O_NOFOLLOW)
  await handle.chmod(0o755).finally(() => handle.close())
}

/** Whether an agent writes this file for another service. `file` must not be a link. */
export function isForeign(file: string, service: string): boolean {
  return statsOf(markOf(file)) !== undefined && statsOf(ownerMarkOf(file, service)) === undefined
}

/** A result may be wrong without such a file. The text names none, because a proposal could then list a folder. */
export const withheldText =
  'It ran without the files of other services in the folders that it uses. If the program reads one, name that file in "copy".'

/** Searches the upper levels of folders that are too large to be searched whole. A depth of 0 skips their subfolders. */
export function findForeignFiles(
  service: string,
  tops: readonly string[],
  depthMax: number,
): string[] {
  const found = new Set<string>()
  for (const top of new Set(tops.map(realPathOf))) {
    const queue = [{ folder: top, depth: 0 }]
    for (const { folder, depth } of queue) {
      const listed = listFolder(folder)
      const hasMarks = listed.some(({ name }) => name.startsWith(markPrefix))
      for (const one of listed) {
        if (one.isDirectory() && depth < depthMax && queue.length < searchedFoldersMax)
          queue.push({ folder: path.join(folder, one.name), depth: depth + 1 })
        else if (hasMarks && one.isFile() && isForeign(path.join(folder, one.name), service))
          found.add(path.join(folder, one.name))
      }
    }
  }
  return [...found]
}

/** Searches the folders that the absolute paths in these texts lead to, however deep they lie. */
export function findNamedForeignFiles(service: string, texts: readonly string[]): string[] {
  const named = new Set(texts.flatMap((text) => text.match(/\/[\p{L}\d_./@+~-]{1,255}/gu) ?? []))
  const places = [...named].slice(0, searchedFoldersMax).map(realPathOf)
  return findForeignFiles(service, [...places, ...places.map((one) => path.dirname(one))], 0)
}
