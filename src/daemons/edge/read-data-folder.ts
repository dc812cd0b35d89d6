/** Reads the values in an edge's data folder, to compare them with a backup. */
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { exists } from '../../base/durable-files.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { valueOf, type ClusterDirectory } from '../../client/api/index.js'
import { Values } from '../../client/replica/index.js'
import { EdgeStore } from '../../server/storage/index.js'
import type { HeldValues } from '../../tasks/backups/index.js'
import { readView } from './edge-data.js'

/** LevelDB writes this file. */
export const isDataFolder = (folder: string): Promise<boolean> =>
  exists(path.join(folder, 'CURRENT'))

/** Opening a store locks it and writes to it, and the edge may be all that still serves. So this opens a copy. */
export async function readDataFolder(
  place: string,
  { genesis, clusterId }: Pick<ClusterDirectory, 'genesis' | 'clusterId'>,
): Promise<HeldValues> {
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-edge-'))
  const copy = path.join(folder, 'data')
  try {
    await cp(place, copy, { recursive: true, dereference: true })
    const store = await EdgeStore.open(copy, clusterId)
    const { view } = await readView({ store, genesis }).finally(() => store.close())
    if (view.latest === null) throw badInput(`${place} holds no values of an edge.`)
    const held = view.list('/', { limit: Infinity }, 'tree').flatMap((entry) => {
      const value = valueOf(entry.content)
      return value === undefined
        ? []
        : [[entry.path, { value, revision: entry.modRevision }] as const]
    })
    const values = new Values(view.revision, held)
    return { place, values, reads: ['/'], isDeleted: (one) => view.isDeleted(one) }
  } catch (thrown) {
    const { code } = CountersignError.from(thrown)
    if (code === 'INPUT_INVALID') throw thrown
    throw badInput(
      `${place} cannot be read as the data folder of an edge of this cluster (${code}).`,
      'Copy the whole folder again.',
    )
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
