/**
 * The layout of a backup folder. The audit log holds every signed command that had an effect, so replaying it rebuilds
 * the state, whereas a snapshot would have to be trusted.
 *
 * - genesis.json, cluster.json, ca.pem: the files that a client needs.
 * - log/: a mirror of the audit log (log-mirror.ts).
 * - log-1/: the log of epoch 1, if the cluster was restored.
 * - lock/: held by the run that writes the folder. It has no data.
 *
 * Only a log whose first leaves the cluster had pruned starts with a snapshot (backup-start.ts). A backup has no
 * private keys, and no secrets except those in the configuration itself.
 */
import { mkdir, readdir } from 'node:fs/promises'
import path from 'node:path'
import { isDrillName } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { readClusterDirectory, type ClusterDirectory } from '../../client/api/index.js'
import { CountersignError } from '../../base/errors.js'
import { badInput, failure } from '../../base/failures.js'
import { maxOf } from '../../base/lists.js'
import { lockFolder, systemDisk } from '../../server/storage/index.js'
import { clusterFileText } from '../provisioning/index.js'
import { replaceFile } from '../../base/replace-file.js'

export const logFolder = (backup: string, epoch: number): string =>
  path.join(backup, epoch === 0 ? 'log' : `log-${epoch}`)

/** A backup that began after a restore lacks the earlier epochs. */
export async function latestLog(backup: string): Promise<string> {
  const names = await readdir(backup).catch(() => [])
  const epochs = names.map((name) => Number(/^log-([1-9]\d{0,3})$/.exec(name)?.[1] ?? 0))
  return logFolder(backup, maxOf([0, ...epochs]))
}

/** The usual advice for damaged tiles is about mirrors, so this one replaces it. */
export function rethrowAboutBackup(thrown: unknown): never {
  if (!(thrown instanceof CountersignError && thrown.code === 'TILES_DAMAGED')) throw thrown
  const next = 'Keep this folder, and back up into a new one. To restore, use another backup.'
  throw failure(thrown.code, thrown.message, next, thrown.details)
}

/** Keeps a second run from replacing files that this one still builds or verifies. Throws STORE_LOCKED. */
export async function lockBackup(backup: string): Promise<{ close(): Promise<void> }> {
  await mkdir(backup, { recursive: true, mode: 0o700 })
  return lockFolder(backup, systemDisk).catch((thrown: unknown) => {
    const { code, details } = CountersignError.from(thrown)
    if (code !== 'STORE_LOCKED') throw thrown
    throw failure(
      code,
      `Another backup into ${backup} is still running.`,
      'Let it finish. This run has changed nothing.',
      details,
    )
  })
}

/** Copies the cluster's public files into the backup. Throws INPUT_INVALID if the backup belongs to another cluster. */
export async function writeClusterFiles(backup: string, cluster: ClusterDirectory): Promise<void> {
  await mkdir(backup, { recursive: true })
  const before = await readClusterDirectory(backup).catch(() => null)
  if (before !== null && before.clusterId !== cluster.clusterId) {
    throw badInput(
      `${backup} is a backup of another cluster, ${before.name} (${shortId(before.clusterId)}).`,
      'Use a separate folder for each cluster.',
    )
  }
  if (before !== null && drillsOf(before) !== drillsOf(cluster)) {
    throw badInput(
      `${backup} cannot hold both a cluster and a restore drill of it.`,
      'Use a separate folder for the drill.',
    )
  }
  await replaceFile(path.join(backup, 'genesis.json'), cluster.genesisBytes)
  await replaceFile(path.join(backup, 'ca.pem'), cluster.ca)
  await replaceFile(path.join(backup, 'cluster.json'), clusterFileText(cluster))
}

function drillsOf({ restores }: ClusterDirectory): string {
  return restores.filter(isDrillName).join()
}
