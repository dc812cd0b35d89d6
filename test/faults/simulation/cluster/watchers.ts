/** Clients that keep watching a prefix across crashes of the node that serves them. */
import type { WatchBatch } from '../../../../src/server/node/ports/index.js'
import { OracleViolation } from '../oracles.js'
import type { SeededRandom } from '../../../support/random.js'
import type { Schedule } from '../schedule.js'
import { watchedPrefix, type Ledger } from './ledger.js'
import type { ClusterMutant } from './options.js'
import type { Server } from './server.js'

/** Keeps resuming on a random live node, after the last revision that it saw. */
export class Watcher {
  batches = 0
  private readonly name: string
  private readonly schedule: Schedule
  private readonly random: SeededRandom
  private readonly servers: readonly Server[]
  private readonly ledger: Ledger
  private readonly mutant: ClusterMutant | null
  private readonly violated: (thrown: unknown) => void
  /** The number of activations delivered, which is the position of the next expected one in the ledger. */
  private seen = 0
  private lastRevision = 0

  constructor(
    name: string,
    context: {
      readonly schedule: Schedule
      readonly servers: readonly Server[]
      readonly ledger: Ledger
      readonly mutant: ClusterMutant | null
      readonly violated: (thrown: unknown) => void
    },
    random: SeededRandom,
  ) {
    this.name = name
    this.schedule = context.schedule
    this.servers = context.servers
    this.ledger = context.ledger
    this.mutant = context.mutant
    this.violated = context.violated
    this.random = random
  }

  follow(): void {
    const server = this.random.pick(this.servers)
    const { node, process } = server
    // Like the API, this skips a node that is not ready: one that was removed or has no leader may be stale.
    if (node === null || process === null || !node.isReady()) {
      this.later()
      return
    }
    let isHere = true
    const subscription = node.watch(
      { prefix: watchedPrefix, afterRevision: this.lastRevision },
      (batch) => {
        if (isHere) this.take(batch)
      },
    )
    const leave = (): void => {
      if (!isHere) return
      isHere = false
      subscription.close()
      this.later()
    }
    process.onDeath(leave)
    // Also switches nodes voluntarily, to check that resuming misses nothing.
    this.schedule.after(this.random.between(500, 10_000), leave)
  }

  /** True if every watched activation in the ledger has been delivered. */
  get isUpToDate(): boolean {
    return this.seen === this.ledger.watched.length
  }

  private later(): void {
    this.schedule.after(this.random.between(1, 300), () => {
      this.follow()
    })
  }

  private take(batch: WatchBatch): void {
    this.batches += 1
    const expected = this.ledger.watched[this.seen]
    if (batch.revision !== expected?.index || batch.changeId !== expected.changeId) {
      // Reports instead of throwing, because the node catches a subscriber's error and only ends the watch.
      const facts = {
        watcher: this.name,
        revision: batch.revision,
        changeId: batch.changeId,
        expected,
      }
      this.violated(
        new OracleViolation('a watch is in order, without a gap or a repetition', facts),
      )
      return
    }
    this.seen += 1
    this.lastRevision = batch.revision
    if (this.mutant === 'a watcher loses a batch' && this.random.chance(0.05)) this.seen += 1
  }
}
