/**
 * Records a data directory's feature level in a separate file. An older build reads it before it opens the stores,
 * where it would mistake unknown records for damage. The state has the level too, so a missing file is harmless.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { dataFiles } from './keys.js'
import { keepText } from './small-files.js'

/**
 * Returns 0 if the file is missing or damaged. The level is stored twice, so that a flipped bit cannot lock a node out.
 */
export async function notedFeatureLevel(directory: string): Promise<number> {
  const text = await readFile(join(directory, dataFiles.featureLevel), 'utf8').catch(() => '')
  return Number(/^(\d+) \1\n$/.exec(text)?.[1] ?? 0)
}

export async function noteFeatureLevel(directory: string, level: number): Promise<void> {
  if (level <= (await notedFeatureLevel(directory))) return
  await keepText(join(directory, dataFiles.featureLevel), `${level} ${level}\n`)
}
