/** Updates a backup's log from the first source that can supply it. */
import { mkdir, rename, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { TrustPolicy } from '../../core/audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { LogMirror, systemDisk } from '../../server/storage/index.js'
import { followOnce, LogClient, type LogAccess, type FollowRound } from '../verify-log/index.js'
import { syncFolder } from '../../base/durable-files.js'
import { rethrowAboutBackup } from './backup-folder.js'
import { entriesFromIn, fetchStart } from './backup-start.js'
import { checkLog } from './ended-cluster.js'
import type { ClusterDirectory, CountersignClient } from '../../client/api/index.js'

export interface LogCopy {
  readonly folder: string
  readonly policy: TrustPolicy
  readonly urls: readonly string[]
  /** The log size that a majority of the nodes has confirmed, if any. */
  readonly reached: bigint | undefined
  /** The client address of the most up-to-date node. */
  readonly newestNode: string | undefined
  readonly signal: AbortSignal
  readonly cluster: ClusterDirectory
  /** If set, the timeout for one request, which is then not retried. The default is long and has retries. */
  readonly timeoutMs: number | undefined
  /** Connects to one node with a client that verifies what it reads. */
  readonly dial: (address: string) => Promise<CountersignClient>
  readonly access?: LogAccess
  readonly wallMs: () => number
  readonly onProgress: (entries: bigint | number, size: bigint) => void
}

export interface CopiedLog extends FollowRound {
  readonly url: string
  readonly lastLeaf: Uint8Array
  readonly entriesFrom: bigint
}

/** After these errors, the next source is tried. An alarm or a failure of the backup's own disk ends the backup. */
const failuresOfOneSource: readonly string[] = [
  'LOG_UNAVAILABLE',
  'UNKNOWN_TILE',
  'FETCHED_DAMAGED',
  'REPLAY_DIFFERS',
  'STORE_DAMAGED',
  'CHECKPOINT_MALFORMED',
  'CHECKPOINT_INVALID',
  'CHECKPOINT_UNDECIDED',
]

export async function copyLog(copy: LogCopy): Promise<CopiedLog> {
  const { folder, urls, newestNode } = copy
  const removed = new Map<string, number>()
  const failures: CountersignError[] = []
  const tried = async (url: string, work: Promise<CopiedLog>): Promise<CopiedLog | null> => {
    try {
      return await work
    } catch (thrown) {
      if (!(thrown instanceof CountersignError) || !failuresOfOneSource.includes(thrown.code))
        rethrowAboutBackup(thrown)
      const { entriesFrom } = thrown.details as { readonly entriesFrom?: number }
      if (entriesFrom !== undefined && !removed.has(url)) removed.set(url, entriesFrom)
      failures.push(thrown)
      return null
    }
  }
  for (const url of urls) {
    const copied = await tried(url, follow(copy, url))
    if (copied !== null) return copied
  }
  if (removed.size > 0 && (await stat(path.join(folder, 'checkpoint')).catch(() => null))) {
    const message = `The cluster has removed entries that ${folder} does not have yet (/sys/cluster/auditFrom).`
    const next =
      'Keep this folder as it is, and back up into a new one. Or add --from with a mirror that has them.'
    const [entriesFrom] = removed.values()
    throw new CountersignError('UNKNOWN_TILE', message, { details: { entriesFrom, next } })
  }
  if (newestNode !== undefined) {
    for (const [url, entriesFrom] of removed) {
      const copied = await tried(url, startFromSnapshot(copy, url, entriesFrom, newestNode))
      if (copied !== null) return copied
    }
  }
  // Report the first, preferred source, unless a start from a snapshot failed: that error is more useful.
  const failure = removed.size > 0 ? failures.at(-1) : failures[0]
  throw failure ?? new CountersignError('LOG_UNAVAILABLE', 'The cluster has no node to ask.')
}

const wait = (ms: number, signal: AbortSignal): Promise<void> => delay(ms, undefined, { signal })

function clientOf({ signal, timeoutMs, access }: LogCopy, url: string): LogClient {
  return new LogClient({
    url,
    signal,
    wait,
    access,
    ...(timeoutMs !== undefined && { timeoutMs, isImpatient: true }),
  })
}

async function follow(copy: LogCopy, url: string): Promise<CopiedLog> {
  const { folder, policy, signal } = copy
  await mkdir(folder, { recursive: true, mode: 0o700 })
  // If the owner has shared the folder, new files stay readable for others.
  const isShared = ((await stat(folder)).mode & 0o077) !== 0
  const entriesFrom = await entriesFromIn(folder)
  const mirror = await LogMirror.open(folder, isShared ? undefined : systemDisk, entriesFrom)
  try {
    const round = await followOnce({
      client: clientOf(copy, url),
      mirror,
      policy,
      url,
      signal,
      wait,
      reached: copy.reached ?? mirror.held?.checkpoint.size ?? 0n,
      wallMs: copy.wallMs,
      onFetched: copy.onProgress,
    })
    const lastLeaf = await mirror.tiles.entry(round.checkpoint.size - 1n)
    return { ...round, url, lastLeaf, entriesFrom }
  } finally {
    await mirror.close()
  }
}

/** Starts a log from a snapshot. The log is built in a draft folder, which replaces the real one after verification. */
async function startFromSnapshot(
  copy: LogCopy,
  url: string,
  entriesFrom: number,
  address: string,
): Promise<CopiedLog> {
  const { cluster } = copy
  const folder = `${copy.folder}.new`
  const client = await copy.dial(address)
  try {
    await rm(folder, { recursive: true, force: true })
    await mkdir(folder, { mode: 0o700 })
    const log = clientOf(copy, url)
    await fetchStart(folder, { log, client, clusterId: cluster.clusterId, entriesFrom })
    const copied = await follow({ ...copy, folder }, url)
    await checkLog(folder, cluster, copy.onProgress)
    await rm(copy.folder, { recursive: true })
    await rename(folder, copy.folder)
    await syncFolder(path.dirname(folder))
    return copied
  } catch (thrown) {
    // Keep the evidence of an alarm.
    if (CountersignError.from(thrown).code !== 'LOG_CONTRADICTED')
      await rm(folder, { recursive: true, force: true })
    throw thrown
  } finally {
    client.close()
  }
}
