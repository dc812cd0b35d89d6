/** The sessions that were logged out, until they would have expired. Two such lists merge in any order. */
import { createHash } from 'node:crypto'
import type { ToldLogouts } from '../../node/ports/index.js'
import { clockSlackMs, logoutsOfReaderMax, logoutsToldMax, sessionLifeMs } from './limits.js'
import type { SessionBody } from './session-token.js'

export type Logout = ToldLogouts['logouts'][number]

const readerLength = 22

/** It names what was signed, because one cookie has many spellings in base64. */
export function logoutOf(session: Pick<SessionBody, 'email' | 'account' | 'notAfter'>): Logout {
  // Somebody who can choose their address must not end the sessions of its true holder.
  const { email, account = email, notAfter } = session
  const reader = createHash('sha256').update(account).digest('base64url').slice(0, readerLength)
  return { reader, notAfterMs: Math.floor(notAfter) }
}

export class EndedSessions {
  /** The expiry of each ended session of a reader, the latest first. */
  readonly #byReader = new Map<string, readonly number[]>()

  has({ reader, notAfterMs }: Logout): boolean {
    const ended = this.#byReader.get(reader) ?? []
    // So nobody can push a logout out of the list by logging in and out again.
    return ended.includes(notAfterMs) || notAfterMs < (ended[logoutsOfReaderMax - 1] ?? 0)
  }

  /** Returns false if all were known. */
  add(logouts: readonly Logout[], nowMs: number): boolean {
    let isAnyNew = false
    for (const logout of logouts) {
      const { reader, notAfterMs } = logout
      if (reader.length !== readerLength || !isInForce(notAfterMs, nowMs) || this.has(logout))
        continue
      const ended = [...(this.#byReader.get(reader) ?? []), notAfterMs].sort((a, b) => b - a)
      this.#byReader.set(reader, ended.slice(0, logoutsOfReaderMax))
      isAnyNew = true
    }
    return isAnyNew
  }

  get isFull(): boolean {
    return this.#byReader.size >= logoutsToldMax
  }

  /** Forgets the readers whose sessions have all expired, and returns the rest, the latest first. */
  list(nowMs: number): readonly Logout[] {
    for (const [reader, [latest = 0]] of this.#byReader)
      if (latest < nowMs - clockSlackMs) this.#byReader.delete(reader)
    return [...this.#byReader]
      .flatMap(([reader, ended]) => ended.map((notAfterMs) => ({ reader, notAfterMs })))
      .sort((a, b) => b.notAfterMs - a.notAfterMs)
  }
}

const isInForce = (notAfterMs: number, nowMs: number): boolean =>
  notAfterMs >= nowMs - clockSlackMs && notAfterMs <= nowMs + sessionLifeMs + clockSlackMs
