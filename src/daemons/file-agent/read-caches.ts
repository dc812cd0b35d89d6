/** Reads what agents and other replicas have stored, from copies of their files. */
import { readdir, readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import { badInput } from '../../base/failures.js'
import { isCacheFileName, recordInCache } from '../../client/library/cache-file.js'
import { recordOf, type Values } from '../../client/replica/index.js'
import { recordInMemory } from './memory.js'

const advice =
  "Name a copy of a service's key folder or cache folder, or the memory file of a file agent."

/** Throws INPUT_INVALID if the place has no values or a damaged file, since that must not look as if nothing were lost. */
export async function readCaches(place: string): Promise<readonly Values[]> {
  const files = (await stat(place)).isDirectory() ? await filesUnder(place) : [place]
  if (files.length === 0) throw badInput(`${place} holds no values of a replica.`, advice)
  const all: Values[] = []
  for (const file of files) {
    const text = await readFile(file, 'utf8')
    const { running } = recordOf(recordInCache(text) ?? recordInMemory(text), 0)
    if (running === undefined)
      throw badInput(`${file} is damaged, or holds no values of a replica.`, advice)
    all.push(running.values)
  }
  return all
}

async function filesUnder(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder, { recursive: true })
  return names
    .filter((name) => isCacheFileName(path.basename(name)) || name.endsWith('.memory'))
    .map((name) => path.join(folder, name))
}
