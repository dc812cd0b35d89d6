/** Port: files and LevelDB stores together, and the real ones. */
import { Level } from 'level'
import { systemFiles, type Files } from './files.js'

/** On Node, Level is classic-level; its declarations leave out what only that one has. */
export type BinaryLevel = Level<Buffer, Buffer> & {
  /** Writes what is in memory into a table, and waits for it. */
  compactRange(from: Buffer, to: Buffer): Promise<void>
}

export type BatchOperation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer }

export interface Disk {
  readonly files: Files
  openLevel(
    path: string,
    options: { readonly createIfMissing: boolean; readonly maxOpenFiles?: number },
  ): Promise<BinaryLevel>
}

export const systemDisk: Disk = {
  files: systemFiles,
  openLevel: async (path, options) => {
    const db = new Level<Buffer, Buffer>(path, {
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
      ...options,
    }) as BinaryLevel
    await db.open()
    return db
  },
}
