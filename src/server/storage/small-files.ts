/** Reads and writes the small files that a data directory has beside its stores. */
import { dirname } from 'node:path'
import { writeFailure } from './failure.js'
import { readWhole, replaceFile, systemFiles, type Files } from './files.js'

const listBytesMax = 1024 * 1024

/** Returns the valid items of a JSON array. A missing or unreadable file counts as empty. */
export async function readList<Item>(
  path: string,
  isItem: (item: unknown) => item is Item,
  bytesMax: number = listBytesMax,
): Promise<readonly Item[]> {
  try {
    const bytes = await readWhole(path, bytesMax, systemFiles)
    const items: unknown = JSON.parse(bytes?.toString() ?? '[]')
    return Array.isArray(items) ? items.filter(isItem) : []
  } catch {
    return []
  }
}

/** Replaces a file atomically and durably. Throws STORE_FAILED or DISK_FULL. */
export async function keepText(
  path: string,
  text: string,
  files: Files = systemFiles,
): Promise<void> {
  try {
    await replaceFile(path, Buffer.from(text), files)
    await files.syncDirectory(dirname(path))
  } catch (thrown) {
    throw writeFailure(path, thrown)
  }
}
