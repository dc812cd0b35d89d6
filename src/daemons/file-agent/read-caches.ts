/** Reads what agents and other replicas have stored, from copies of their files. */
import { readdir, readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import { badInput } from '../../base/failures.js'
import { covers } from '../../base/prefixes.js'
import { isCacheFileName, recordInCache } from '../../client/library/cache-file.js'
import { recordOf } from '../../client/replica/index.js'
import type { HeldValues } from '../../tasks/backups/index.js'
import { recordInMemory } from './memory.js'

const advice =
  "Name a copy of a service's key folder or cache folder, of a file agent's memory file, or of an edge's data folder."

/** Throws INPUT_INVALID if the place has no values or a damaged file, since that must not look as if nothing were lost. */
export async function readCaches(place: string): Promise<readonly HeldValues[]> {
  const files = (await stat(place)).isDirectory() ? await filesUnder(place) : [place]
  if (files.length === 0) throw badInput(`${place} holds no values of a replica.`, advice)
  const all: HeldValues[] = []
  for (const file of files) {
    const text = await readFile(file, 'utf8')
    const stored = recordInCache(text) ?? recordInMemory(text)
    const { running } = recordOf(stored, 0)
    if (running === undefined)
      throw badInput(`${file} is damaged, or holds no values of a replica.`, advice)
    const { prefixes: reads = [], skipped = [] } = stored ?? {}
    const hasAll = running.isWhole && skipped.length === 0
    const isDeleted = (one: string): boolean => hasAll && covers(reads, one)
    all.push({ place: file, values: running.values, reads, isDeleted })
  }
  return all
}

async function filesUnder(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder, { recursive: true })
  return names
    .filter((name) => isCacheFileName(path.basename(name)) || name.endsWith('.memory'))
    .map((name) => path.join(folder, name))
}
