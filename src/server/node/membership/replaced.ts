/**
 * Stops the old nodes after a cluster was restored without them. An old node accepts a restore notice from any sender
 * if enough people whom it knows have signed it, and then stops permanently.
 */
import type { Logger } from 'pino'
import { readOldCluster, type RecoverBody } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { RestoreOutcome, RestoreNotice } from '../../../wire/index.js'
import type { Clock } from '../ports/index.js'

export class Replaced extends CountersignError {
  readonly epoch: number
  /** The nodes of the restored cluster, according to the signed notice. */
  readonly nodes: readonly string[]

  constructor({ epoch, nodes }: RecoverBody) {
    const places = nodes.map(({ id, address }) => `${id} at ${address}`)
    super(
      'EPOCH_ENDED',
      `This node was replaced: the cluster was restored and now runs on ${places.join(', ')}.`,
      { details: { epoch, nodes: places } },
    )
    this.epoch = epoch
    this.nodes = places
  }
}

interface ReplacementParts {
  readonly machine: Pick<Machine, 'laterEpoch'>
  /** This node's start time, by the current estimate of the majority's clock. */
  readonly startedAt: () => number
  readonly knowsLeader: () => boolean
  readonly clock: Clock
  readonly log: Pick<Logger, 'error' | 'warn'>
  readonly end: (why: Replaced) => void
}

/** Delay before stopping, so that the reply is sent. */
const exitDelayMs = 200

export class Replacement {
  readonly #parts: ReplacementParts
  #isEnding = false
  /** The last logged message, to avoid repeats. */
  #logged = ''

  constructor(parts: ReplacementParts) {
    this.#parts = parts
  }

  shown({ restore, asks }: RestoreNotice): RestoreOutcome {
    const { machine, clock, end } = this.#parts
    const body = machine.laterEpoch(restore)
    const old = body && readOldCluster(body.reason).old
    // Ignore a drill, and a notice in the older form that does not say whether the old cluster is gone.
    if (body === null || old === null || old === 'lives') {
      this.#logOnce('warn', 'restore notice ignored: it does not prove that this node was replaced')
      return 'unproven'
    }
    if (old === 'silent' && this.#wasThere(body)) {
      this.#logOnce('error', 'a restored copy of this cluster is running too: stop one of the two')
      return 'lives'
    }
    if (asks || this.#isEnding) return 'ends'
    this.#isEnding = true
    clock.after(exitDelayMs, () => {
      end(new Replaced(body))
    })
    return 'ends'
  }

  /**
   * True if this node has run since before the restore and has a leader. The old nodes were unreachable at the restore,
   * but not gone: it was a drill, or the operator was cut off from them.
   */
  #wasThere({ at }: RecoverBody): boolean {
    const { startedAt, knowsLeader } = this.#parts
    return startedAt() < at && knowsLeader()
  }

  #logOnce(level: 'error' | 'warn', message: string): void {
    if (this.#logged === message) return
    this.#logged = message
    this.#parts.log[level]({ code: 'OLD_CLUSTER_ANSWERS' }, message)
  }
}

interface NodeAddress {
  readonly id: string
  readonly address: string
}

interface ReplacedNodesParts {
  readonly machine: Pick<Machine, 'restore' | 'membership'>
  readonly leads: () => boolean
  /** Rejects if that node does not answer. */
  readonly show: (to: NodeAddress, shown: RestoreNotice) => Promise<RestoreOutcome>
  readonly clock: Clock
  readonly log: Pick<Logger, 'error' | 'warn'>
}

const everyMs = 10_000

/**
 * While this node leads, sends the signed restore notice to the nodes from before a restore. They may come back at any
 * time without knowing of it, and stop when they get it ({@link Replacement}).
 */
export class ReplacedNodes {
  readonly #parts: ReplacedNodesParts
  #cancel: (() => void) | null = null
  #isStopped = false
  #isWarned = false

  constructor(parts: ReplacedNodesParts) {
    this.#parts = parts
  }

  start(): void {
    this.#cancel = this.#parts.clock.after(everyMs, () => {
      void this.round().finally(() => {
        if (!this.#isStopped) this.start()
      })
    })
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel?.()
  }

  async round(): Promise<void> {
    const { machine, leads, log } = this.#parts
    const restore = leads() ? machine.restore() : null
    const old = restore && readOldCluster(restore.body.reason).old
    if (restore === null || old === null || old === 'lives') return
    const { signed, replaced } = restore
    // Skip addresses that new nodes have taken over.
    const taken = new Set(machine.membership().nodes.map(({ address }) => address))
    const places = replaced.filter(({ address }) => !taken.has(address))
    const asked = await this.#show(places, { restore: signed, asks: true })
    const living = asked.filter(({ outcome }) => outcome === 'lives')
    // If one node says that the old cluster is alive, stop none: those that have just started cannot know it.
    if (living.length > 0) {
      const nodes = living.map(({ id, address }) => `${id} at ${address}`)
      const code = 'OLD_CLUSTER_ANSWERS'
      if (!this.#isWarned)
        log.error({ code, nodes }, 'the old cluster is still running: stop one of the two')
      this.#isWarned = true
      return
    }
    const back = asked.filter(({ outcome }) => outcome === 'ends')
    for (const { id, address } of await this.#show(back, { restore: signed, asks: false })) {
      log.warn({ peer: id, address }, 'an old node came back: notified it that it was replaced')
    }
  }

  async #show(places: readonly NodeAddress[], shown: RestoreNotice) {
    const { show } = this.#parts
    const answers = await Promise.all(
      places.map(async ({ id, address }) => {
        const outcome = await show({ id, address }, shown).catch(() => null)
        return outcome === null ? [] : [{ id, address, outcome }]
      }),
    )
    return answers.flat()
  }
}
