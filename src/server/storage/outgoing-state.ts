/**
 * A copy of the state store, from which a node serves reads while it installs a snapshot. A LevelDB snapshot would be
 * cheaper, but none may be held (see disk.ts). The copy is temporary: it is never synced or reopened.
 */
import { basename, dirname, join } from 'node:path'
import { fewMappedTables, type BatchOperation, type BinaryLevel, type Disk } from './disk.js'
import type { PageFiles } from './pages/page-files.js'

const portionBytes = 1024 * 1024
const infix = '.outgoing-'

export class OutgoingState {
  readonly db: BinaryLevel
  /** The store's page files, closed with the copy. They are not copied: an open file stays readable after removal. */
  pages: PageFiles | null = null
  readonly #remove: () => Promise<void>
  #removal: Promise<void> | undefined

  private constructor(db: BinaryLevel, remove: () => Promise<void>) {
    this.db = db
    this.#remove = remove
  }

  /** Creates the copy beside `file`, the folder of `source`. The source must not be written meanwhile. */
  static async copyOf(
    source: BinaryLevel,
    disk: Disk,
    file: string,
    number: number,
  ): Promise<OutgoingState> {
    const folder = `${file}${infix}${number}`
    await disk.files.remove(folder)
    const db = await disk.openLevel(folder, { createIfMissing: true, ...fewMappedTables })
    const copy = new OutgoingState(db, () => disk.files.remove(folder))
    try {
      await copyAll(source, db)
      return copy
    } catch (thrown) {
      await copy.remove()
      throw thrown
    }
  }

  /** Removes the copies that a process left when it exited while installing a snapshot. */
  static async removeLeftovers({ files }: Disk, file: string): Promise<void> {
    const names = await files.list(dirname(file)).catch(() => [])
    for (const name of names.filter((each) => each.startsWith(basename(file) + infix))) {
      await files.remove(join(dirname(file), name)).catch(() => undefined)
    }
  }

  /** Never rejects. Anything left over is removed at the next start. */
  remove(): Promise<void> {
    return (this.#removal ??= this.db
      .close()
      .then(() => this.pages?.close())
      .then(this.#remove)
      .catch(() => undefined))
  }
}

async function copyAll(source: BinaryLevel, target: BinaryLevel): Promise<void> {
  let portion: BatchOperation[] = []
  let bytes = 0
  const options = { fillCache: false, highWaterMarkBytes: portionBytes }
  for await (const [key, value] of source.iterator(options)) {
    portion.push({ type: 'put', key, value })
    bytes += key.length + value.length
    if (bytes < portionBytes) continue
    await target.batch(portion)
    portion = []
    bytes = 0
  }
  await target.batch(portion)
}
