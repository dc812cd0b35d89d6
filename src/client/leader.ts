/**
 * Where to ask. The last leader known is asked first; NOT_LEADER names another one; without a hint
 * the next address is tried. A hint of a lower term than one seen already is old news, and a hint to
 * a node that has just not answered waits until the addresses have been gone through.
 */
import { splitAddress } from '../base/address.js'
import type { CountersignError } from '../base/errors.js'
import { clusterMethods } from '../wire/index.js'
import { toBuffer } from '../base/bytes.js'
import { attempt } from './attempt.js'
import type { Connections } from './connections.js'

/**
 * After NOT_LEADER. `follow`: another node is named that may be asked at once. `reconnect`: the leader can only
 * be behind the same address, which is that of a balancer: another connection may lead there. `wait`: nobody
 * leads, or it is not known who.
 */
type NextStep = 'follow' | 'reconnect' | 'wait'

export class LeaderSearch {
  readonly #addresses: readonly string[]
  #next: number
  #leader: { readonly address: string; readonly term: number } | null = null
  #highestTerm = 0
  /** Address to the highest term seen when it did not answer. */
  readonly #silent = new Map<string, number>()

  /** The latest answer of a leader. */
  #heard = { address: '', atMs: 0 }

  constructor(addresses: readonly string[]) {
    this.#addresses = addresses
    this.#next = 0
  }

  get leader(): string | null {
    return this.#leader?.address ?? null
  }

  /** The leader, as far as known; else the next address. */
  forLeader(): string {
    return this.#leader?.address ?? this.rotate()
  }

  /** Some node: the one that answers now, if any, to keep to one connection. */
  forAny(): string {
    return this.#leader?.address ?? this.#addresses[this.#next % this.#addresses.length] ?? ''
  }

  /** The next address of the list, round and round. */
  rotate(): string {
    const address = this.#addresses[this.#next % this.#addresses.length] ?? ''
    this.#next = (this.#next + 1) % this.#addresses.length
    return address
  }

  answered(address: string): void {
    this.#silent.delete(address)
  }

  answeredAsLeader(address: string): void {
    this.answered(address)
    this.#heard = { address, atMs: performance.now() }
    if (this.#leader?.address === address) return
    this.#leader = { address, term: this.#highestTerm }
  }

  /** Since its last answer; null unless it is the last that answered as the leader. */
  silentForMs(address: string): number | null {
    return this.#heard.address === address ? performance.now() - this.#heard.atMs : null
  }

  notLeader(address: string, refused: CountersignError): NextStep {
    this.answered(address)
    const { term, clientAddress } = refused.details
    const hintTerm = typeof term === 'number' && Number.isSafeInteger(term) ? term : 0
    if (this.#leader?.address === address) this.#leader = null
    if (typeof clientAddress !== 'string' || clientAddress === address) {
      this.#highestTerm = Math.max(this.#highestTerm, hintTerm)
      return clientAddress === address ? 'reconnect' : 'wait'
    }
    if (this.hinted(clientAddress, hintTerm)) return 'follow'
    const isBeyondReach = !this.isGiven(clientAddress) && this.#silent.has(clientAddress)
    return isBeyondReach ? 'reconnect' : 'wait'
  }

  /** Whoever cannot help is left by another connection then: there may be others behind the address. */
  get isOneAddress(): boolean {
    return this.#addresses.length === 1
  }

  /** By whoever made this client; others are known from hints, and may be out of its reach. */
  isGiven(address: string): boolean {
    return this.#addresses.includes(address)
  }

  /** A node says who leads. True when that is news, and somebody who may be asked at once. */
  hinted(address: string, term: number): boolean {
    if (term < this.#highestTerm) return false
    this.#highestTerm = term
    if (!isAddress(address) || address === this.#leader?.address) return false
    if ((this.#silent.get(address) ?? -1) >= term) return false
    this.#leader = { address, term }
    return true
  }

  /** It is there, and does not take this call: others are asked first. */
  passOver(address: string): void {
    if (this.#leader?.address === address) this.#leader = null
    if (this.#addresses[this.#next % this.#addresses.length] === address) this.rotate()
  }

  failed(address: string): void {
    this.#silent.set(address, this.#highestTerm)
    this.passOver(address)
  }

  get addresses(): readonly string[] {
    return this.#addresses
  }
}

function isAddress(text: string): boolean {
  try {
    splitAddress(text)
    return text.length <= 512
  } catch {
    return false
  }
}

/** A leader that has answered before, and now answers nothing for so long, may be gone. */
const silentAfterMs = 100
/** The first call to a node has to connect, too. */
const firstSilentAfterMs = 500
/** A node holds the question for so long; an older build answers at once. */
const everyMs = 250
const questionMsMax = 1000
/** An address that was not given may be another name of the silent one: it counts after so many questions. */
const turnsForStrangers = 2

type Moved = () => void

interface NamedLeader {
  readonly address: string
  readonly term: number
}

/**
 * A frozen or unplugged host refuses nothing: its connections stand and its answers stop. While a call to the
 * presumed leader is silent, the other nodes are told so and asked who leads. That makes them check on the leader, and
 * elect another if it is silent to them too. Once one of them names another node, waiting is pointless, and the same
 * bytes go there. A leader that is only slow keeps its calls, because the others still name it.
 */
export class LeaderProbe {
  readonly #connections: Connections
  readonly #search: LeaderSearch
  readonly #addresses: readonly string[]
  readonly #closed: AbortSignal
  /** Who waits for which address; the first one asks for all. */
  readonly #waiting = new Map<string, Set<Moved>>()

  constructor(options: {
    readonly connections: Connections
    readonly search: LeaderSearch
    readonly addresses: readonly string[]
    readonly closed: AbortSignal
  }) {
    this.#connections = options.connections
    this.#search = options.search
    this.#addresses = options.addresses
    this.#closed = options.closed
  }

  /** Calls `moved` at most once, when another node leads by now. Returns the end of the wait. */
  whileSilent(address: string, moved: Moved): () => void {
    const look = (): void => {
      // A busy leader answers other calls meanwhile.
      const leftMs = silentAfterMs - (this.#search.silentForMs(address) ?? silentAfterMs)
      if (leftMs > 0) timer = setTimeout(look, leftMs).unref()
      else this.#join(address, moved)
    }
    const isKnown = this.#search.silentForMs(address) !== null
    let timer = setTimeout(look, isKnown ? silentAfterMs : firstSilentAfterMs).unref()
    return () => {
      clearTimeout(timer)
      const waiting = this.#waiting.get(address)
      if (waiting?.delete(moved) === true && waiting.size === 0) this.#waiting.delete(address)
    }
  }

  #join(address: string, moved: Moved): void {
    const known = this.#waiting.get(address)
    if (known !== undefined) {
      known.add(moved)
      return
    }
    const waiting = new Set([moved])
    this.#waiting.set(address, waiting)
    // All at once: an election needs a majority that misses the leader.
    for (const other of this.#addresses) {
      if (other !== address) void this.#ask(other, address, waiting)
    }
  }

  async #ask(other: string, silent: string, waiting: Set<Moved>): Promise<void> {
    for (let turn = 0; waiting.size > 0 && !this.#closed.aborted; turn++) {
      const nextTurn = new Promise((resolve) => setTimeout(resolve, everyMs).unref())
      const named = await this.#otherLeader(other, silent)
      const counts = named && (this.#search.isGiven(named.address) || turn >= turnsForStrangers)
      if (counts && waiting.size > 0 && this.#isNews(named)) {
        const all = [...waiting]
        waiting.clear()
        this.#waiting.delete(silent)
        for (const moved of all) moved()
        return
      }
      await nextTurn
    }
  }

  /** Another call of this client may have found the same leader already. */
  #isNews({ address, term }: NamedLeader): boolean {
    return this.#search.hinted(address, term) || this.#search.leader === address
  }

  /** Null: `other` does not answer, knows no leader, or names the silent one. */
  async #otherLeader(other: string, silent: string): Promise<NamedLeader | null> {
    const { path, request, response } = clusterMethods.status
    const bytes = toBuffer(request.encode({ silentLeader: silent }))
    const outcome = await attempt(this.#connections.to(other), path, bytes, {
      address: other,
      deadlineMs: questionMsMax,
      signal: this.#closed,
    })
    if (outcome.kind !== 'answered') return null
    const { leaderClientAddress: address, term } = response.decode(outcome.bytes)
    return address === null || address === silent ? null : { address, term }
  }
}
