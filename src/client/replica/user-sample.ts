/** The recent users for whom a replica has evaluated flags. They stay in memory: nothing may log or store them. */
import { createHash } from 'node:crypto'
import { deserialize, serialize } from 'node:v8'
import {
  sampledContextBytesMax,
  sampledUsersMax,
  sampledUsersMin,
  User,
  type UserContext,
  type Sampled,
} from '../../domain/flags/index.js'

const roundMs = 60_000
const keptRounds = 60
/** What may be copied in one round, so that a busy service pays for only a few of its evaluations. */
const perRound = { copies: 2 * sampledUsersMax, bytes: 4 * 1024 * 1024 }

/** Entries in the order of their copying, with what is left of this round's allowance. */
class Recent<Value> {
  readonly byKey = new Map<string, { readonly round: number; readonly value: Value }>()
  #left = { ...perRound }

  get mayCopy(): boolean {
    return this.#left.copies > 0 && this.#left.bytes > 0
  }

  /** Returns undefined for a context that is too large or cannot be copied. */
  copy(context: UserContext): Buffer | undefined {
    this.#left.copies -= 1
    try {
      const bytes = serialize(context)
      this.#left.bytes -= bytes.length
      return bytes.length > sampledContextBytesMax ? undefined : bytes
    } catch {
      // A function or a proxy in it must not fail the evaluation.
      return undefined
    }
  }

  put(key: string, round: number, value: Value): void {
    this.byKey.delete(key)
    this.byKey.set(key, { round, value })
    if (this.byKey.size <= sampledUsersMax) return
    const [earliest = ''] = this.byKey.keys()
    this.byKey.delete(earliest)
  }

  beginRound(round: number): void {
    this.#left = { ...perRound }
    for (const [key, entry] of this.byKey)
      if (entry.round + keptRounds <= round) this.byKey.delete(key)
  }
}

export class UserSample {
  readonly #users = new Recent<Buffer>()
  readonly #keyless = new Recent<null>()
  #round = 0
  #isClosed = false
  /** Evaluations read no clock. This timer counts the rounds, and runs only while there is something to forget. */
  #timer: NodeJS.Timeout | undefined

  /** True if it is large enough to say anything. */
  get isUseful(): boolean {
    return this.#size >= sampledUsersMin
  }

  /** Call it for each evaluation. It never throws, and keeps a copy, because the program may change the context. */
  readonly note = (context: UserContext): void => {
    const { targetingKey: key } = new User(context)
    const recent = key === undefined ? this.#keyless : this.#users
    if (this.#isClosed || !recent.mayCopy) return
    if (key !== undefined && this.#users.byKey.get(key)?.round === this.#round) return
    this.#timer ??= this.#newTimer()
    const bytes = recent.copy(context)
    if (bytes === undefined) return
    if (key !== undefined) this.#users.put(ownCopyOf(key), this.#round, bytes)
    else this.#keyless.put(createHash('sha256').update(bytes).digest('base64'), this.#round, null)
  }

  /** Later evaluations do not change what this returns. */
  take(): Sampled {
    const copies = Array.from(this.#users.byKey.values(), ({ value }) => value)
    function* contexts(): Generator<UserContext> {
      for (const bytes of copies) yield deserialize(bytes) as UserContext
    }
    return { contexts: contexts(), users: copies.length, keyless: this.#keyless.byKey.size }
  }

  /** Forgets all users, and takes no more. */
  close(): void {
    this.#isClosed = true
    this.#users.byKey.clear()
    this.#keyless.byKey.clear()
    clearTimeout(this.#timer)
  }

  #beginRound(): void {
    this.#round += 1
    this.#users.beginRound(this.#round)
    this.#keyless.beginRound(this.#round)
    this.#timer = this.#size > 0 ? this.#newTimer() : undefined
  }

  #newTimer(): NodeJS.Timeout {
    return setTimeout(() => this.#beginRound(), roundMs).unref()
  }

  get #size(): number {
    return this.#users.byKey.size + this.#keyless.byKey.size
  }
}

/** A key that was cut out of a request would keep all of that request in memory. */
const ownCopyOf = (key: string): string => structuredClone(key)
