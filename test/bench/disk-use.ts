import { readdir, stat } from 'node:fs/promises'
import path from 'node:path'

/** Returns the disk use of a directory. It counts allocated blocks, so preallocated space is included. */
export async function diskMiB(directory: string): Promise<number> {
  const names = await readdir(directory, { recursive: true })
  const sizes = await Promise.all(
    names.map((name) =>
      stat(path.join(directory, name)).then(
        ({ blocks }) => blocks * 512,
        // The database has removed the file since the listing.
        () => 0,
      ),
    ),
  )
  return sizes.reduce((sum, size) => sum + size, 0) / 2 ** 20
}
