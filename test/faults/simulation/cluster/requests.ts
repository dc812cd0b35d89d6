/**
 * Sends requests as the client library does: to the presumed leader, with a timeout, and again with the same bytes
 * after an unknown outcome. If the process dies, the outcome becomes unknown immediately.
 */
import { CountersignError } from '../../../../src/base/errors.js'
import type { SignedMessage } from '../../../../src/client/api/index.js'
import { outcomeOfRejection, type SubmitOutcome } from '../../../../src/client/api/client.js'
import type { ServingNode } from '../../../../src/server/node/cluster-node.js'
import type { CommandResult } from '../../../../src/core/state-machine/index.js'
import type { NodeId } from '../../../../src/core/raft/index.js'
import { messageDigest } from '../../../../src/core/signing/index.js'
import { OracleViolation } from '../oracles.js'
import type { SeededRandom } from '../../../support/random.js'
import type { Schedule } from '../schedule.js'
import type { Ledger } from './ledger.js'
import type { Server } from './server.js'

const timeoutMs = 3_000
/** A client gives up after this many tries, without knowing whether the message took effect. */
const triesMax = 12

/** Retryable error codes. Each means that the request had no effect, or an unknown one. */
const retryable: ReadonlySet<string> = new Set([
  'NOT_LEADER',
  'BUSY',
  'NO_QUORUM',
  'UNKNOWN_OUTCOME',
  'NODE_STOPPING',
  'NODE_STARTING',
  'UNREACHABLE',
])

export class Requests {
  readonly codes = new Map<string, number>()
  private readonly schedule: Schedule
  private readonly random: SeededRandom
  private readonly servers: readonly Server[]
  private readonly ledger: Ledger
  private hint: NodeId | null = null

  constructor(
    schedule: Schedule,
    random: SeededRandom,
    servers: readonly Server[],
    ledger: Ledger,
  ) {
    this.schedule = schedule
    this.random = random
    this.servers = servers
    this.ledger = ledger
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.schedule.after(ms, resolve)
    })
  }

  /** Returns null if the outcome is still unknown after all tries. */
  async submit(message: SignedMessage): Promise<CommandResult | null> {
    const { envelope, detached } = message
    const digest = messageDigest(envelope.type, envelope.body)
    for (let attempt = 0; attempt < triesMax; attempt += 1) {
      this.ledger.sending(digest)
      const result = await this.call(
        (node) => node.submit({ kind: 'submit', envelope, detached }),
        (outcome) => {
          this.ledger.recordOutcome(digest, outcome)
        },
      )
      if (result !== null) {
        // Index 0 means that the message was refused before it reached the log.
        this.ledger.recordOutcome(digest, result.index === 0 ? 'refused' : 'committed')
        if (result.kind === 'accepted') this.ledger.acknowledged(digest, result.index)
        return result
      }
      await this.sleep(this.random.between(10, 300))
    }
    return null
  }

  /**
   * Makes one call to one node. On a timeout or a retryable error it returns null, and passes `failed` the outcome that
   * this implies for a command.
   */
  async call<T>(
    request: (node: ServingNode) => Promise<T>,
    failed: (outcome: SubmitOutcome) => void = () => undefined,
  ): Promise<T | null> {
    const server = this.choose()
    const { node, process } = server
    if (node === null || process === null) {
      failed('refused')
      return null
    }
    try {
      return await this.withTimeout(process, request(node))
    } catch (thrown) {
      if (!(thrown instanceof CountersignError)) throw thrown
      this.codes.set(thrown.code, (this.codes.get(thrown.code) ?? 0) + 1)
      if (!retryable.has(thrown.code)) {
        throw new OracleViolation('a request fails only with a code that says to ask again', {
          code: thrown.code,
          message: thrown.message,
        })
      }
      if (thrown.code === 'NOT_LEADER') {
        const leader = thrown.details['leaderId']
        this.hint = typeof leader === 'string' ? leader : null
      }
      // Here UNREACHABLE means that the client gave up while the request was in flight.
      failed(thrown.code === 'UNREACHABLE' ? 'unknown' : outcomeOfRejection(thrown))
      return null
    }
  }

  private choose(): Server {
    const hinted = this.servers.find(({ id }) => id === this.hint)
    if (hinted !== undefined && this.random.chance(0.8)) return hinted
    // Clients mostly prefer ready nodes to those that were removed or never admitted.
    const ready = this.servers.filter(({ node }) => node?.isReady() === true)
    const isOnList = ready.length > 0 && this.random.chance(0.7)
    return this.random.pick(isOnList ? ready : this.servers)
  }

  private withTimeout<T>(
    process: { onDeath(call: () => void): void },
    answer: Promise<T>,
  ): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      let isOpen = true
      const giveUp = (): void => {
        if (!isOpen) return
        this.hint = null
        reject(new CountersignError('UNREACHABLE', 'No answer.'))
      }
      this.schedule.after(timeoutMs, giveUp)
      process.onDeath(giveUp)
      answer.then(resolve, reject).finally(() => {
        isOpen = false
      })
    })
  }
}
