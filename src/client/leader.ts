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
    if (this.#leader?.address === address) return
    this.#leader = { address, term: this.#highestTerm }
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

/** Well above the answer of a busy leader, well below the election timeout of 1 to 2 s. */
const firstAfterMs = 500
const everyMs = 250

type Moved = () => void

/**
 * A frozen or unplugged host refuses nothing: its connections stand and its answers stop. While a call to the
 * presumed leader is silent, the other nodes are asked who leads; once one of them names another node, waiting is
 * pointless, and the same bytes go there. A leader that is only slow keeps its calls, because the others still name
 * it.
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
    const timer = setTimeout(() => {
      const others = this.#waiting.get(address)
      if (others !== undefined) {
        others.add(moved)
        return
      }
      this.#waiting.set(address, new Set([moved]))
      void this.#ask(address)
    }, firstAfterMs)
    timer.unref()
    return () => {
      clearTimeout(timer)
      this.#waiting.get(address)?.delete(moved)
    }
  }

  async #ask(address: string): Promise<void> {
    const others = this.#addresses.filter((other) => other !== address)
    const waiting = this.#waiting.get(address)
    for (let turn = 0; waiting !== undefined && waiting.size > 0; turn++) {
      const other = others[turn % others.length]
      if (other === undefined || this.#closed.aborted) break
      if (await this.#namesAnother(other, address)) {
        for (const moved of waiting) moved()
        break
      }
    }
    this.#waiting.delete(address)
  }

  /** Takes `everyMs`, also when the answer comes earlier, unless it settles the question. */
  async #namesAnother(other: string, silent: string): Promise<boolean> {
    const nextTurn = new Promise((resolve) => setTimeout(resolve, everyMs).unref())
    const { path, request, response } = clusterMethods.status
    const outcome = await attempt(this.#connections.to(other), path, toBuffer(request.encode({})), {
      address: other,
      deadlineMs: everyMs,
      signal: this.#closed,
    })
    if (outcome.kind === 'answered') {
      const { leaderClientAddress, term } = response.decode(outcome.bytes)
      if (leaderClientAddress !== null && leaderClientAddress !== silent) {
        if (this.#search.hinted(leaderClientAddress, term)) return true
      }
    }
    await nextTurn
    return false
  }
}
