/** Records that a node was removed from its cluster. Its log does not say so if it was down at the time. */
import { join } from 'node:path'
import { dataFiles } from './keys.js'
import { keepText, readList } from './small-files.js'

export async function readRemoved(directory: string, nodeId: string): Promise<boolean> {
  const isOwn = (id: unknown): id is string => id === nodeId
  return (await readList(join(directory, dataFiles.removed), isOwn)).length > 0
}

export function keepRemoved(directory: string, nodeId: string): Promise<void> {
  return keepText(join(directory, dataFiles.removed), `${JSON.stringify([nodeId])}\n`)
}
