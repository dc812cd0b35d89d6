import { decodeBody, featureLevelMax, type StampBody } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { minOf } from '../../../base/lists.js'
import { logIndex, type Raft } from '../../../core/raft/index.js'
import { verifyEnvelope, type Envelope } from '../../../core/signing/index.js'
import { decodeCommand } from '../../../wire/index.js'

interface StampRules {
  readonly clusterId: string
  /** Raw public node keys of the voters. */
  readonly nodeKeys: ReadonlyMap<string, Uint8Array>
  readonly featureLevel: number
  /** A stamp must be later than this log time and made after the last Tick, or the Tick would be refused. */
  readonly logTime: number
  readonly lastTickIndex: number
}

export class StampRound {
  readonly id: number
  readonly #rules: StampRules
  readonly #needed: number
  readonly #stamps = new Map<string, Envelope>()

  /** `needed` is the number of stamps from other nodes that, with this node's own, make exactly a majority. */
  constructor(id: number, needed: number, rules: StampRules) {
    this.id = id
    this.#needed = needed
    this.#rules = rules
  }

  /** Adds a valid stamp. Returns false for an invalid one, or if the round is complete. */
  take(from: string, envelope: Envelope): boolean {
    if (this.isComplete || readStamp(from, envelope, this.#rules) === null) return false
    this.#stamps.set(from, envelope)
    return true
  }

  get isComplete(): boolean {
    return this.#stamps.size >= this.#needed
  }

  stamps(): readonly Envelope[] {
    return [...this.#stamps.values()]
  }
}

function readStamp(from: string, envelope: Envelope, rules: StampRules): StampBody | null {
  const decoded = decodeBody(envelope, rules.featureLevel)
  if (decoded.kind === 'refused' || decoded.signed.word !== 'stamp') return null
  const stamp = decoded.signed.body
  const publicKey = rules.nodeKeys.get(from)
  const isUsable =
    publicKey !== undefined &&
    stamp.node === from &&
    stamp.clusterId === rules.clusterId &&
    stamp.ms > rules.logTime &&
    stamp.lastIndex >= rules.lastTickIndex &&
    verifyEnvelope(envelope, publicKey)
  return isUsable ? stamp : null
}

/** Limits on the search for a Tick entry. One further into the log says little about the age of the log's start. */
const searchEntriesMax = 256
const searchBytesMax = 256 * 1024

/** Finds the age of the retained log. Entries have no timestamps, but Ticks do. */
export class OldestTick {
  readonly #raft: Pick<Raft, 'status' | 'durableEntries'>
  #searched = ''
  #ms: number | null = null

  constructor(raft: Pick<Raft, 'status' | 'durableEntries'>) {
    this.#raft = raft
  }

  /** Returns milliseconds since the epoch; null if no Tick is near the start of the retained log. */
  ms(): number | null {
    const { firstIndex, durableIndex } = this.#raft.status()
    const last = Math.min(durableIndex, firstIndex + searchEntriesMax - 1)
    const range = `${firstIndex}-${this.#ms === null ? last : ''}`
    if (range === this.#searched) return this.#ms
    this.#ms = this.#find(firstIndex)
    this.#searched = `${firstIndex}-${this.#ms === null ? last : ''}`
    return this.#ms
  }

  /** Reads from disk. Damage there must not fail a status request; the scrub reports it. */
  #entriesFrom(firstIndex: number): ReturnType<Raft['durableEntries']> {
    try {
      return this.#raft.durableEntries(logIndex(firstIndex), searchBytesMax)
    } catch (thrown) {
      if (thrown instanceof CountersignError) return []
      throw thrown
    }
  }

  #find(firstIndex: number): number | null {
    for (const { kind, payload } of this.#entriesFrom(firstIndex).slice(0, searchEntriesMax)) {
      const command = kind === 'command' ? decodeCommand(payload) : null
      if (command?.kind !== 'tick') continue
      const times = command.stamps.flatMap((stamp) => {
        const decoded = decodeBody(stamp, featureLevelMax)
        return decoded.kind === 'ok' && decoded.signed.word === 'stamp'
          ? [decoded.signed.body.ms]
          : []
      })
      if (times.length > 0) return minOf(times)
    }
    return null
  }
}
