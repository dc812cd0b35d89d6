/**
 * Limits the bytes that each key can add to the log through this leader. The log is kept forever, so without a budget
 * one key could fill every disk. Budgets refill evenly over a day and are kept in memory only.
 */
import { CountersignError } from '../../../base/errors.js'
import { RateLimit } from '../../../base/rate-limit.js'
import { shortId } from '../../../base/short-id.js'
import type { Command, CommandResult } from '../../../core/state-machine/index.js'
import { keyBytesPerDayDefault, refusedBytesPerDay } from '../limits.js'

type Submit = Extract<Command, { kind: 'submit' }>

const daySeconds = 24 * 60 * 60

interface Log {
  /** Returns the refusal that the command would get now, without appending it; null if it would be accepted. */
  readonly dryRun: () => CommandResult | null
  readonly append: () => Promise<CommandResult>
}

export class KeyBudgets {
  readonly #accepted: RateLimit
  readonly #refused: RateLimit
  /** For each key, a promise that settles when all its commands so far are answered. */
  readonly #answered = new Map<string, Promise<unknown>>()

  constructor(nowMs: () => number, bytesPerDay = keyBytesPerDayDefault) {
    const perDay = (bytes: number): RateLimit =>
      new RateLimit({ burst: bytes, perSecond: bytes / daySeconds }, nowMs)
    this.#accepted = perDay(bytesPerDay)
    this.#refused = perDay(refusedBytesPerDay)
  }

  /**
   * Appends a command whose signature is verified. Throws RATE_LIMITED when its key has written too much.
   *
   * Refused commands have a small budget of their own. Beyond it they get the same answer but no entry, and valid
   * commands still pass. So replaying a key's refused messages cannot lock its owner out.
   */
  spend(command: Submit, log: Log): Promise<CommandResult> {
    const { keyId, body, signature } = command.envelope
    const bytes = command.detached.reduce(
      (sum, part) => sum + part.length,
      body.length + signature.length,
    )
    const earlier = this.#answered.get(keyId)
    const mayBeRefused = this.#refused.waitMs(keyId, bytes) === 0
    // A dry run sees only what is applied, so it waits for the key's earlier commands.
    const result = mayBeRefused
      ? this.#append(keyId, bytes, log, true)
      : Promise.resolve(earlier).then(() => log.dryRun() ?? this.#append(keyId, bytes, log, false))
    const answered = Promise.allSettled([earlier, result]).then(() => {
      if (this.#answered.get(keyId) === answered) this.#answered.delete(keyId)
    })
    this.#answered.set(keyId, answered)
    return result
  }

  /** Charges before the answer and refunds after it, so that many commands at once cannot overdraw. */
  async #append(
    keyId: string,
    bytes: number,
    log: Log,
    mayBeRefused: boolean,
  ): Promise<CommandResult> {
    const waitMs = this.#accepted.waitMs(keyId, bytes)
    if (waitMs > 0) throw usedUp(keyId, waitMs)
    this.#accepted.charge(keyId, bytes)
    if (mayBeRefused) this.#refused.charge(keyId, bytes)
    let result: CommandResult | undefined
    try {
      result = await log.append()
      return result
    } finally {
      if (result?.kind !== 'accepted') this.#accepted.refund(keyId, bytes)
      if (mayBeRefused && result?.kind !== 'refused') this.#refused.refund(keyId, bytes)
    }
  }
}

function usedUp(keyId: string, retryAfterMs: number): CountersignError {
  return new CountersignError(
    'RATE_LIMITED',
    `The key ${shortId(keyId)} has used up its budget of bytes. This message fits in ${Math.ceil(retryAfterMs / 1000)} s.`,
    {
      details: {
        retryAfterMs,
        next: 'Wait, or raise `limits.keyBytesPerDay` on the nodes.',
      },
    },
  )
}
