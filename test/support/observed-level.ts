/** The real LevelDB, with a list of the batches that reach it. */
import { systemDisk, type Disk } from '../../src/server/storage/disk.js'

export interface ObservedLevel {
  readonly disk: Disk
  /** The keys of each batch that was written. */
  readonly batches: (readonly string[])[]
  readonly failNext: () => void
}

export function observedLevel(): ObservedLevel {
  const batches: (readonly string[])[] = []
  let isFailing = false
  const openLevel: Disk['openLevel'] = async (path, options) => {
    const db = await systemDisk.openLevel(path, options)
    const batch = db.batch.bind(db)
    db.batch = (async (operations: { type: 'del'; key: Buffer }[], how: object): Promise<void> => {
      if (isFailing) {
        isFailing = false
        throw new Error('IO error: the disk has failed')
      }
      await batch(operations, how)
      batches.push(operations.map(({ key }) => key.toString()))
    }) as never
    return db
  }
  const failNext = (): void => {
    isFailing = true
  }
  return { disk: { ...systemDisk, openLevel }, batches, failNext }
}
