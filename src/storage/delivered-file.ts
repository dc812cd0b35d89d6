/** Stores which notices were delivered. An unreadable file counts as empty, because that only repeats notices. */
import { join } from 'node:path'
import { writeFailure } from './failure.js'
import { replaceFile, systemFiles } from './files.js'
import { dataFiles } from './keys.js'
import { readList } from './small-files.js'

interface Mark {
  readonly key: string
  readonly atMs: number
}

export function readDelivered(directory: string): Promise<readonly Mark[]> {
  return readList(join(directory, dataFiles.delivered), isMark)
}

export async function keepDelivered(directory: string, marks: readonly Mark[]): Promise<void> {
  const path = join(directory, dataFiles.delivered)
  try {
    await replaceFile(path, Buffer.from(JSON.stringify(marks)), systemFiles)
  } catch (thrown) {
    throw writeFailure(path, thrown)
  }
}

function isMark(mark: unknown): mark is Mark {
  const { key, atMs } = (mark ?? {}) as Partial<Mark>
  return typeof key === 'string' && Number.isSafeInteger(atMs)
}
