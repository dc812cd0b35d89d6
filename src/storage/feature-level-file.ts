/**
 * The feature level of a data directory, in a file of its own. An older build reads it before it opens a store, where
 * it would take unknown records for damage. The state has the level too, so a missing file is no fault.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile, systemFiles } from './files.js'
import { dataFiles } from './keys.js'

/** 0 when the file is missing or damaged. The level stands in it twice, so that a flipped bit locks no node out. */
export async function notedFeatureLevel(directory: string): Promise<number> {
  const text = await readFile(join(directory, dataFiles.featureLevel), 'utf8').catch(() => '')
  return Number(/^(\d+) \1\n$/.exec(text)?.[1] ?? 0)
}

export async function noteFeatureLevel(directory: string, level: number): Promise<void> {
  if (level <= (await notedFeatureLevel(directory))) return
  const bytes = new TextEncoder().encode(`${level} ${level}\n`)
  await replaceFile(join(directory, dataFiles.featureLevel), bytes, systemFiles)
  await systemFiles.syncDirectory(directory)
}
