/**
 * Handles a node whose state has diverged from the cluster's. The data directory then has:
 *
 * - `diverged.json`: the evidence, while the data that it describes is still in place
 * - `diverged/`: the state, snapshots and audit log that were set aside, and finally `evidence.json`
 *
 * A process that is known to be wrong repairs nothing. It exits, and the next start rebuilds. The Raft log and the
 * votes have their own checksums and stay, so the node keeps its id. It rebuilds everything else from them, using a
 * peer's snapshot if the log is compacted. They are also copied to `diverged/`, which is thus a complete data directory
 * from which a cluster can be restored. This happens only once: a node that diverges twice on the same entries runs a
 * different program, and needs an operator.
 *
 * Nothing is changed if the other nodes may be running on older copies of their disks. This node may then have the only
 * copy of what they lost, so an operator has to decide.
 */
import { join } from 'node:path'
import { CountersignError } from '../../base/errors.js'
import { guarded, openFailure, writeFailure } from './failure.js'
import { readWhole, systemFiles, type Files } from './files.js'
import { dataFiles } from './keys.js'
import { keepText } from './small-files.js'

const evidenceName = 'diverged.json'
const asideFolder = 'diverged'
const movedEvidenceName = 'evidence.json'

/** These are derived from the log, and are moved aside. */
const derivedFiles = [dataFiles.state, dataFiles.auditLog, dataFiles.snapshots] as const

/** These stay in use, and are copied. */
const copiedFiles = [
  dataFiles.raft,
  dataFiles.guard,
  dataFiles.identity,
  dataFiles.cosigned,
] as const

/** Durably writes the evidence and returns its path. Throws STORE_FAILED or DISK_FULL. */
export async function keepEvidence(
  directory: string,
  evidence: object,
  files: Files = systemFiles,
): Promise<string> {
  const path = join(directory, evidenceName)
  await keepText(path, `${JSON.stringify(evidence, null, 2)}\n`, files)
  return path
}

/**
 * Call this before the stores are opened. Returns the folder if data was set aside, and otherwise null. Throws DIVERGED
 * if the node has diverged a second time or may have the only copy of some data, and STORE_FAILED.
 */
export async function setDivergedAside(
  directory: string,
  files: Files = systemFiles,
): Promise<string | null> {
  const folder = join(directory, asideFolder)
  const names = await guarded(directory, files.list(directory))
  if (!names.includes(evidenceName)) return null
  const { mayBeOnlyCopy, setBack } = await readEvidence(join(directory, evidenceName), files)
  if (mayBeOnlyCopy === true) throw onlyCopy(directory, setBack)
  if ((await files.list(folder)).includes(movedEvidenceName)) throw divergedAgain(directory)
  try {
    await files.makeDirectory(folder)
    for (const name of copiedFiles) {
      if (names.includes(name)) await copy(join(directory, name), join(folder, name), files)
    }
    // If an earlier start was interrupted here, some of these have already been moved.
    for (const name of derivedFiles) {
      if (names.includes(name)) await files.rename(join(directory, name), join(folder, name))
    }
    await files.syncDirectory(folder)
    await files.rename(join(directory, evidenceName), join(folder, movedEvidenceName))
    await files.syncDirectory(folder)
    await files.syncDirectory(directory)
  } catch (thrown) {
    throw writeFailure(folder, thrown)
  }
  return folder
}

interface Evidence {
  readonly mayBeOnlyCopy?: unknown
  /** The members that were known to run on older copies of their disks. */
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

/** Copies a file or a folder, replacing anything that an interrupted start left at the destination. */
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
  const evidence = join(directory, evidenceName)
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

function divergedAgain(directory: string): CountersignError {
  const folder = join(directory, asideFolder)
  return new CountersignError(
    'DIVERGED',
    `This node rebuilt its state and has diverged from the cluster again. See ${join(directory, evidenceName)}. ` +
      `Install the build that the other nodes run, move ${folder} away and start the node. Or replace the node.`,
    { details: { directory, evidence: join(directory, evidenceName), before: folder } },
  )
}
