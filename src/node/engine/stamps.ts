/** One round of collecting signed stamps: this node's own and those of enough others. */
import { decodeBody, type StampBody } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { logIndex, type Raft } from '../../raft/index.js'
import { verifyEnvelope, type Envelope } from '../../signing/index.js'
import { featureLevelMax } from '../../state-machine/index.js'
import { decodeCommand } from '../../wire/index.js'

interface StampRules {
  readonly clusterId: string
  /** Raw public node keys of the voters. */
  readonly nodeKeys: ReadonlyMap<string, Uint8Array>
  readonly featureLevel: number
  /** A stamp must exceed log time and be made after the last Tick, else it would be refused. */
  readonly logTime: number
  readonly lastTickIndex: number
}

export class StampRound {
  readonly id: number
  readonly #rules: StampRules
  readonly #needed: number
  readonly #stamps = new Map<string, Envelope>()

  /** `needed`: stamps of others, so that with the own one they are exactly a majority. */
  constructor(id: number, needed: number, rules: StampRules) {
    this.id = id
    this.#needed = needed
    this.#rules = rules
  }

  /** Takes a usable stamp; false for any other, which is as good as none. */
  take(from: string, envelope: Envelope): boolean {
    if (this.isComplete || readStamp(from, envelope, this.#rules) === null) return false
    this.#stamps.set(from, envelope)
    return true
  }

  get isComplete(): boolean {
    return this.#stamps.size >= this.#needed
  }

  /** The stamps of the others, by node. */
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

/** A Tick further from the beginning says little about it, and looking costs. */
const entriesLookedAt = 256
const bytesLookedAt = 256 * 1024

/** How far back in time the kept log reaches: entries carry no time, the stamps of Ticks do. */
export class OldestTick {
  readonly #raft: Pick<Raft, 'status' | 'durableEntries'>
  #lookedAt = ''
  #ms: number | null = null

  constructor(raft: Pick<Raft, 'status' | 'durableEntries'>) {
    this.#raft = raft
  }

  /** Milliseconds since the epoch; null when no Tick is near the beginning of the kept log. */
  ms(): number | null {
    const { firstIndex, durableIndex } = this.#raft.status()
    const last = Math.min(durableIndex, firstIndex + entriesLookedAt - 1)
    const range = `${firstIndex}-${this.#ms === null ? String(last) : ''}`
    if (range === this.#lookedAt) return this.#ms
    this.#ms = this.#find(firstIndex)
    this.#lookedAt = `${firstIndex}-${this.#ms === null ? String(last) : ''}`
    return this.#ms
  }

  /** They are read from the disk. A status must not fail for damage there: the scrub reports it. */
  #entriesFrom(firstIndex: number): ReturnType<Raft['durableEntries']> {
    try {
      return this.#raft.durableEntries(logIndex(firstIndex), bytesLookedAt)
    } catch (thrown) {
      if (thrown instanceof CountersignError) return []
      throw thrown
    }
  }

  #find(firstIndex: number): number | null {
    for (const { kind, payload } of this.#entriesFrom(firstIndex).slice(0, entriesLookedAt)) {
      const command = kind === 'command' ? decodeCommand(payload) : null
      if (command?.kind !== 'tick') continue
      const times = command.stamps.flatMap((stamp) => {
        const decoded = decodeBody(stamp, featureLevelMax)
        return decoded.kind === 'ok' && decoded.signed.word === 'stamp'
          ? [decoded.signed.body.ms]
          : []
      })
      if (times.length > 0) return Math.min(...times)
    }
    return null
  }
}
