/** Stores which notices were delivered. An unreadable file counts as empty, because that only repeats notices. */
import { join } from 'node:path'
import { dataFiles } from './keys.js'
import { keepText, readList } from './small-files.js'

interface Mark {
  readonly key: string
  readonly atMs: number
}

export function readDelivered(directory: string): Promise<readonly Mark[]> {
  return readList(join(directory, dataFiles.delivered), isMark)
}

export function keepDelivered(directory: string, marks: readonly Mark[]): Promise<void> {
  return keepText(join(directory, dataFiles.delivered), JSON.stringify(marks))
}

function isMark(mark: unknown): mark is Mark {
  const { key, atMs } = (mark ?? {}) as Partial<Mark>
  return typeof key === 'string' && Number.isSafeInteger(atMs)
}
