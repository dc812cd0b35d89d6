/**
 * What a node has computed differently from the cluster, in its data directory:
 *
 *   diverged.json            the evidence; the data that it describes is still in place
 *   diverged/                set aside: state, snapshots, audit log, and last of all evidence.json
 *
 * Nothing is repaired inside a process that is known to be wrong: it exits, and the next start rebuilds. The Raft
 * log and the votes have checks of their own and stay, so the node keeps its id. It rebuilds everything else from
 * them, with a peer's snapshot where the log is compacted. Copies of them are set aside too, so that `diverged/` is a
 * complete data directory from which a cluster can be restored. This happens once. A node that diverges twice on the
 * same entries runs a different program and needs a person.
 *
 * Nothing at all is changed if the others may run on older disks. This node may then have the only copy of what they
 * lost, and a person decides.
 */
import { join } from 'node:path'
import { CountersignError } from '../base/errors.js'
import { guarded, openFailure, writeFailure } from './failure.js'
import { readWhole, replaceFile, systemFiles, type Files } from './files.js'
import { dataFiles } from './keys.js'

const fresh = 'diverged.json'
const aside = 'diverged'
const kept = 'evidence.json'

/** Everything that is made out of entries. */
const made = [dataFiles.state, dataFiles.auditLog, dataFiles.snapshots] as const

/** Stays in use, and is copied. */
const used = [dataFiles.raft, dataFiles.guard, dataFiles.identity, dataFiles.cosigned] as const

/** Durable when it resolves, to the path of the file. Throws STORE_FAILED, DISK_FULL. */
export async function keepEvidence(
  directory: string,
  evidence: object,
  files: Files = systemFiles,
): Promise<string> {
  const path = join(directory, fresh)
  try {
    await replaceFile(path, Buffer.from(`${JSON.stringify(evidence, null, 2)}\n`), files)
    await files.syncDirectory(directory)
  } catch (thrown) {
    throw writeFailure(path, thrown)
  }
  return path
}

/**
 * Before the stores are opened. Resolves to the folder when something was set aside, else to null. Throws
 * DIVERGED when the node has differed again or may have the only copy of something, STORE_FAILED.
 */
export async function setDivergedAside(
  directory: string,
  files: Files = systemFiles,
): Promise<string | null> {
  const folder = join(directory, aside)
  const names = await guarded(directory, files.list(directory))
  if (!names.includes(fresh)) return null
  const { mayBeOnlyCopy, setBack } = await readEvidence(join(directory, fresh), files)
  if (mayBeOnlyCopy === true) throw onlyCopy(directory, setBack)
  if ((await files.list(folder)).includes(kept)) throw again(directory)
  try {
    await files.makeDirectory(folder)
    for (const name of used) {
      if (names.includes(name)) await copy(join(directory, name), join(folder, name), files)
    }
    // An earlier start may have been ended in between: what is gone lies there already.
    for (const name of made) {
      if (names.includes(name)) await files.rename(join(directory, name), join(folder, name))
    }
    await files.syncDirectory(folder)
    await files.rename(join(directory, fresh), join(folder, kept))
    await files.syncDirectory(folder)
    await files.syncDirectory(directory)
  } catch (thrown) {
    throw writeFailure(folder, thrown)
  }
  return folder
}

interface Evidence {
  readonly mayBeOnlyCopy?: unknown
  /** Members that were known to run on older disks. */
  readonly setBack?: unknown
}

async function readEvidence(path: string, files: Files): Promise<Evidence> {
  try {
    const bytes = await readWhole(path, Number.POSITIVE_INFINITY, files)
    return { ...(JSON.parse(bytes?.toString() ?? '{}') as Evidence) }
  } catch (thrown) {
    throw openFailure(path, thrown)
  }
}

/** Of a file, or a folder of files. What an interrupted start has left there is replaced. */
async function copy(from: string, to: string, files: Files): Promise<void> {
  const names = await files.list(from).catch(() => null)
  await files.remove(to)
  if (names === null) {
    const bytes = await readWhole(from, Number.POSITIVE_INFINITY, files)
    const file = await files.open(to, 'create')
    try {
      await file.write(bytes ?? new Uint8Array(), 0)
      await file.sync()
    } finally {
      await file.close()
    }
    return
  }
  await files.makeDirectory(to)
  for (const name of names) await copy(join(from, name), join(to, name), files)
  await files.syncDirectory(to)
}

function onlyCopy(directory: string, setBack: unknown): CountersignError {
  const evidence = join(directory, fresh)
  const why =
    Array.isArray(setBack) && setBack.length > 0
      ? `Set back to an older disk: ${setBack.join(', ')}. This node may have the only copy of its history.`
      : 'Either it was altered, or the others run on older copies of their disks and only this node has what they lost.'
  return new CountersignError(
    'DIVERGED',
    `This node has a different history from the others. ${why} It will not start or change any file until you ` +
      `have found out which history is right. See ${evidence}.`,
    { details: { directory, evidence } },
  )
}

function again(directory: string): CountersignError {
  const folder = join(directory, aside)
  return new CountersignError(
    'DIVERGED',
    `This node rebuilt its state and has diverged from the cluster again. See ${join(directory, fresh)}. ` +
      `Install the build that the other nodes run, move ${folder} away and start the node. Or replace the node.`,
    { details: { directory, evidence: join(directory, fresh), before: folder } },
  )
}
