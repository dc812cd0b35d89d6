/** Operating system errors that do not indicate damaged data, with advice for each. */
import { constants } from 'node:os'

interface SystemCause {
  readonly names: readonly string[]
  /** LevelDB passes on only the text of strerror(3), which differs between C libraries. */
  readonly text: RegExp
  readonly advice: string
}

const causes: readonly SystemCause[] = [
  {
    names: ['EACCES', 'EPERM'],
    text: /Permission denied|Operation not permitted/,
    advice:
      'The user of this process needs to read and write it. Check its owner and mode (`ls -ld`)',
  },
  {
    names: ['EROFS'],
    text: /Read-only file system/,
    advice: 'The file system is read-only. Find out why (`mount`, `dmesg`) and make it writable',
  },
  {
    names: ['EMFILE'],
    text: /Too many open files$|No file descriptors available/,
    advice: 'The open file limit is reached. Raise it (`ulimit -Hn`)',
  },
  {
    names: ['ENFILE'],
    text: /Too many open files in system/,
    advice: 'The whole machine has too many open files. Raise `fs.file-max`',
  },
  {
    names: ['ENOMEM'],
    text: /Cannot allocate memory|Out of memory/,
    advice: 'The system refused memory. Raise the memory limit or `vm.max_map_count`',
  },
  {
    names: ['EFBIG'],
    text: /File too large/,
    advice: 'A limit on the size of files is reached. Raise it (`ulimit -f`)',
  },
  {
    names: ['ESTALE', 'ENOTCONN', 'ETIMEDOUT', 'EHOSTDOWN', 'EHOSTUNREACH'],
    text: /Stale (NFS )?file handle|not connected|timed out|Host is (down|unreachable)|No route to host/,
    advice: 'The file system has lost its server. Mount it again, or use a local disk',
  },
  {
    names: ['ENOLCK', 'ENOSYS', 'ENOTSUP', 'EOPNOTSUPP', 'ENODEV'],
    text: /No locks available|Function not implemented|[Nn]ot supported|No such device$/,
    advice: 'The file system lacks locks, syncs or memory maps. Move the folder to a local disk',
  },
  {
    names: ['ENOTDIR', 'EEXIST', 'ELOOP', 'ENAMETOOLONG'],
    text: /Not a directory|symbolic links?\b|File ?name too long/i,
    advice: 'The path does not lead to a usable folder. Correct the path, or what is at it',
  },
]

/** Returns null for any other error, which may mean that the file is damaged. */
export function systemAdvice(thrown: unknown): string | null {
  return causes.find((cause) => isCausedBy(thrown, cause))?.advice ?? null
}

export function isDiskFull(thrown: unknown): boolean {
  const text = /No space left on device|[Qq]uota exceeded/
  return isCausedBy(thrown, { names: ['ENOSPC', 'EDQUOT'], text })
}

/** True if LevelDB itself has found damage in one of its files. */
export function isCorruption(thrown: unknown): boolean {
  return codesOf(thrown).includes('LEVEL_CORRUPTION')
}

/** LevelDB reports every failure to lock as "locked", even on a file system without locks. */
export function isLockedByAnother(thrown: unknown): boolean {
  const locked = /temporarily unavailable|Permission denied|already held by process/
  return locked.test(reasonOf(thrown)) || thrownText(thrown).startsWith('IO error: LockFile ')
}

function isCausedBy(thrown: unknown, { names, text }: Omit<SystemCause, 'advice'>): boolean {
  return codesOf(thrown).some((code) => names.includes(code)) || text.test(reasonOf(thrown))
}

/** Collects the codes along the chain of causes, since LevelDB wraps its errors. Node reports some only as an errno. */
export function codesOf(thrown: unknown): readonly string[] {
  const codes: string[] = []
  for (let at: unknown = thrown; at instanceof Error; at = at.cause) {
    const { code, errno } = at as NodeJS.ErrnoException
    if (typeof code === 'string') codes.push(code)
    for (const [name, number] of Object.entries(constants.errno)) {
      if (errno === -number) codes.push(name)
    }
  }
  return codes
}

export function thrownText(thrown: unknown): string {
  let deepest = String(thrown)
  for (let at: unknown = thrown; at instanceof Error; at = at.cause) deepest = at.message
  return deepest
}

/**
 * Returns the last part of a LevelDB error message, because the path before it may contain any words. Corruption
 * messages and Node's own errors give the empty string.
 */
function reasonOf(thrown: unknown): string {
  const text = thrownText(thrown)
  return /^Corruption|^E[A-Z]+: /.test(text) ? '' : (text.split(': ').at(-1) ?? '')
}
