/** A mirror is made to be served, but not that of a log which only its readers may fetch. */
import { chmod, stat } from 'node:fs/promises'
import { CountersignError } from '../../base/errors.js'
import { shellWord } from '../../base/shell-word.js'
import type { LogMirror } from '../../server/storage/index.js'
import { LogClient } from '../../tasks/verify-log/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { anonymousLogAccess } from './trust.js'

export class MirrorGuard {
  readonly #session: Session
  readonly #mirror: LogMirror
  #hasWarned = false

  constructor(session: Session, mirror: LogMirror) {
    this.#session = session
    this.#mirror = mirror
  }

  /** Call it before each round, because a redaction closes a log at any time. A mirror in use may have readers, so it is only named. */
  async check(url: string, signal: AbortSignal): Promise<void> {
    const { directory, held } = this.#mirror
    const { mode } = await stat(directory)
    if (this.#hasWarned || process.platform === 'win32' || (mode & 0o001) === 0) return
    if (!(await isLogClosed(this.#session, url, signal))) return
    if (held === null) return chmod(directory, 0o700)
    this.#hasWarned = true
    this.#session.output.warn(
      escapeLine(
        `only its readers may fetch this log, but every user of this machine can read the mirror. Run: chmod o-rwx ${shellWord(directory)}`,
      ),
    )
  }
}

/** A node that guards its log refuses the request before it finds that there is no such part. */
export async function isLogClosed(
  session: Session,
  url: string,
  signal = new AbortController().signal,
): Promise<boolean> {
  const access = anonymousLogAccess(session)
  const client = new LogClient({ url, signal, access, wait: () => Promise.resolve() })
  return client.part('0'.repeat(64)).then(
    () => false,
    (thrown: unknown) => CountersignError.from(thrown).code === 'TOKEN_NEEDED',
  )
}
