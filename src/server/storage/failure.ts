import { CountersignError, type ErrorDetails } from '../../base/errors.js'
import { lockHolder } from './lock-holder.js'
import {
  codesOf,
  isDiskFull,
  isLockedByAnother,
  systemAdvice,
  thrownText,
} from './system-errors.js'

export function damaged(
  file: string,
  key: string,
  problem: string,
  details: ErrorDetails = {},
): CountersignError {
  return new CountersignError(
    'STORE_DAMAGED',
    `${file}: ${key} ${problem}. This node will not vote or lead until it is repaired. ` +
      'Keep the directory. The other nodes have the log.',
    { details: { file, key, problem, ...details } },
  )
}

/** The guard file holds this node's vote. No other node knows that, so its loss cannot be repaired. */
export function guardLost(
  file: string,
  problem: string,
  details: ErrorDetails = {},
): CountersignError {
  return new CountersignError(
    'GUARD_LOST',
    `${file}: the guard ${problem}, so this node no longer knows how it voted. ` +
      'It cannot rejoin under this id. Keep the directory, and replace the node with ' +
      '`countersign node replace`.',
    { details: { file, key: 'the guard', problem, ...details } },
  )
}

/**
 * Converts an error from opening or reading `file`. `remedy` is the advice for damage in a store that is not a node's.
 */
export function openFailure(file: string, thrown: unknown, remedy?: string): CountersignError {
  if (thrown instanceof CountersignError) return thrown
  if (codesOf(thrown).includes('LEVEL_LOCKED')) return lockFailure(file, thrown)
  // On a read-only disk, Node's recursive mkdir reports ENOENT, which elsewhere means a lost file.
  const isMkdir = thrown instanceof Error && 'syscall' in thrown && thrown.syscall === 'mkdir'
  if (isMkdir || isDiskFull(thrown) || systemAdvice(thrown) !== null)
    return writeFailure(file, thrown)
  const problem = `cannot be opened or read (${thrownText(thrown)})`
  const error = damaged(file, 'the store', problem, { cause: thrownText(thrown) })
  if (remedy === undefined) return error
  const details = { ...error.details, next: remedy }
  return new CountersignError('STORE_DAMAGED', `${file} ${problem}.`, { details })
}

function lockFailure(file: string, thrown: unknown): CountersignError {
  if (!isLockedByAnother(thrown)) {
    const next = 'Move the folder to a local disk, or start the lock service of NFS.'
    const message = `${file}: the file system cannot lock files (${thrownText(thrown)}). Without a lock, two processes could write there.`
    return new CountersignError('STORE_FAILED', message, { details: { file, next }, cause: thrown })
  }
  const pid = lockHolder(file)
  const who =
    pid === null
      ? 'another process, which may run as another user, in another container or on another machine'
      : `process ${pid}. If that is a node, \`kill ${pid}\` stops it cleanly`
  return new CountersignError('STORE_LOCKED', `${file} is locked by ${who}.`, {
    details: { file, ...(pid !== null && { pid }) },
    cause: thrown,
  })
}

/** Converts an error from a write or sync. The store is unusable after such an error. */
export function writeFailure(file: string, thrown: unknown): CountersignError {
  if (thrown instanceof CountersignError) return thrown
  if (isDiskFull(thrown)) return diskFull(file, thrown)
  const advice = systemAdvice(thrown) ?? 'Check the disk'
  const message = `${file}: ${thrownText(thrown)}. ${advice}, then start the process again.`
  return new CountersignError('STORE_FAILED', message, { details: { file }, cause: thrown })
}

export async function guarded<Result>(file: string, operation: Promise<Result>): Promise<Result> {
  try {
    return await operation
  } catch (thrown) {
    throw writeFailure(file, thrown)
  }
}

export function diskFull(file: string, cause: unknown): CountersignError {
  const isQuota = codesOf(cause).includes('EDQUOT') || /quota exceeded$/i.test(thrownText(cause))
  const what = isQuota ? 'the disk quota is used up' : 'the disk is full'
  return new CountersignError(
    'DISK_FULL',
    `${file}: ${what}. Free space, then start the process again.`,
    { details: { file }, cause },
  )
}
