/**
 * Chooses the node to call. The last known leader comes first, then the hint of a NOT_LEADER answer, then the next
 * address. A hint from an older term is ignored, and so is a hint to a node that has already failed to answer in that
 * term.
 */
import { splitAddress } from '../../base/address.js'
import type { CountersignError } from '../../base/errors.js'
import { clusterMethods } from '../../wire/index.js'
import { toBuffer } from '../../base/bytes.js'
import { attempt } from './attempt.js'
import type { Connections } from './connections.js'

/**
 * The step after NOT_LEADER. `follow`: call the hinted node at once. `reconnect`: the hint is of no use, but a new
 * connection through the same load balancer may reach the leader. `wait`: no leader is known.
 */
type NextStep = 'follow' | 'reconnect' | 'wait'

export class LeaderSearch {
  /** Where the latest watch went. A new one goes elsewhere. */
  lastWatched: string | undefined
  readonly #addressesNow: () => readonly string[]
  #next: number
  #leader: { readonly address: string; readonly term: number } | null = null
  /** An edge that has refused a call for the leader. It serves local reads, also while all nodes are silent. */
  #edge: string | undefined
  /** The node of the first watch, until a call to it fails. */
  #planned: { readonly address: string; readonly failed: (() => void) | undefined } | undefined
  #highestTerm = 0
  /** Addresses that failed to answer, each with the highest term seen at that time. */
  readonly #silent = new Map<string, number>()

  /** The address and time of the latest answer from a leader. */
  #lastAnswer = { address: '', atMs: 0 }

  constructor(addressesNow: () => readonly string[]) {
    this.#addressesNow = addressesNow
    this.#next = 0
  }

  get leader(): string | null {
    return this.#leader?.address ?? null
  }

  forLeader(): string {
    return this.#leader?.address ?? this.rotate()
  }

  /** Returns the known leader or edge, or else the current address, so that calls stay on one connection. */
  forAny(): string {
    return (
      this.#leader?.address ??
      this.#edge ??
      this.addresses[this.#next % this.addresses.length] ??
      ''
    )
  }

  /** Returns all addresses, from the one after `last`. A first watch starts at random, to spread the load. */
  watchOrder(last: string | undefined): readonly string[] {
    const { addresses } = this
    const at = addresses.indexOf(last ?? '')
    const first = at < 0 ? Math.floor(Math.random() * addresses.length) : at + 1
    return [...addresses.slice(first), ...addresses.slice(0, first)]
  }

  /** Decides now where the next watch goes, and returns that address. `failed` is called if a call to it fails. */
  planWatch(failed?: () => void): string {
    const order = this.watchOrder(this.lastWatched)
    this.lastWatched = order.at(-1)
    this.#planned = { address: order[0] ?? '', failed }
    return this.#planned.address
  }

  /** Prefers the node of the planned watch, because a second connection costs a node more than the read itself. */
  forLocalRead(): string {
    const address = this.#planned?.address
    return address !== undefined && this.isGiven(address) ? address : this.forAny()
  }

  rotate(): string {
    const address = this.addresses[this.#next % this.addresses.length] ?? ''
    this.#next = (this.#next + 1) % this.addresses.length
    return address
  }

  answered(address: string): void {
    this.#silent.delete(address)
  }

  answeredAsEdge(address: string): void {
    if (this.isGiven(address)) this.#edge = address
  }

  answeredAsLeader(address: string): void {
    this.answered(address)
    this.#lastAnswer = { address, atMs: performance.now() }
    if (this.#leader?.address === address) return
    this.#leader = { address, term: this.#highestTerm }
  }

  /** Returns the time since this address last answered as leader, or null if another address has done so since. */
  silentForMs(address: string): number | null {
    return this.#lastAnswer.address === address ? performance.now() - this.#lastAnswer.atMs : null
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

  /** A single address may be a load balancer, so reconnecting is the only way to reach another node. */
  get isOneAddress(): boolean {
    return this.addresses.length === 1
  }

  /** Reports whether the caller configured this address. Others come from hints and may be unreachable. */
  isGiven(address: string): boolean {
    return this.addresses.includes(address)
  }

  /** Records a leader hint. Returns true if it names a new leader that can be called at once. */
  hinted(address: string, term: number): boolean {
    if (term < this.#highestTerm) return false
    this.#highestTerm = term
    if (!isAddress(address) || address === this.#leader?.address) return false
    if ((this.#silent.get(address) ?? -1) >= term) return false
    this.#leader = { address, term }
    return true
  }

  /** Moves on to other addresses, without marking this one as silent. */
  skip(address: string): void {
    if (this.#edge === address) this.#edge = undefined
    if (this.#planned?.address === address) {
      this.#planned.failed?.()
      this.#planned = undefined
    }
    if (this.#leader?.address === address) this.#leader = null
    if (this.addresses[this.#next % this.addresses.length] === address) this.rotate()
  }

  /** Makes `address` the next one to call, in place of `skipped`. */
  skipTo(address: string, skipped: string): void {
    this.skip(skipped)
    this.#next = Math.max(0, this.addresses.indexOf(address))
  }

  failed(address: string): void {
    this.#silent.set(address, this.#highestTerm)
    this.skip(address)
  }

  get addresses(): readonly string[] {
    return this.#addressesNow()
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

/** A leader that has answered before is suspected after this much silence. */
const silentAfterMs = 100
/** The same limit for the first call to a node, which also has to connect. */
const firstSilentAfterMs = 500
/** Interval between probes. A node holds a probe for this long. */
const probeIntervalMs = 250
const probeDeadlineMs = 1000
/** Probes to wait before following a hint to an unconfigured address, which may be an alias of the silent node. */
const probesBeforeUnknownAddress = 2

type Moved = () => void

interface NamedLeader {
  readonly address: string
  readonly term: number
}

/**
 * Detects a frozen or unplugged leader, whose connections stay open while its answers stop. While a call to the
 * presumed leader is unanswered, the probe reports that to the other nodes and asks them who leads. They then check the
 * leader, and elect another if it is silent to them too. Once one of them names another node, the call is resent there.
 * A leader that is only slow keeps its calls, because the others still name it.
 */
export class LeaderProbe {
  readonly #connections: Connections
  readonly #search: LeaderSearch
  readonly #closed: AbortSignal
  /** The calls that wait for each silent address. The first one starts the probes for all. */
  readonly #waiting = new Map<string, Set<Moved>>()

  constructor(options: {
    readonly connections: Connections
    readonly search: LeaderSearch
    readonly closed: AbortSignal
  }) {
    this.#connections = options.connections
    this.#search = options.search
    this.#closed = options.closed
  }

  /** Calls `moved` at most once, when another node has become leader. Returns a function that stops watching. */
  whileSilent(address: string, moved: Moved): () => void {
    const check = (): void => {
      // A leader that answers other calls in the meantime is only busy.
      const leftMs = silentAfterMs - (this.#search.silentForMs(address) ?? silentAfterMs)
      if (leftMs > 0) timer = setTimeout(check, leftMs).unref()
      else this.#join(address, moved)
    }
    const isKnown = this.#search.silentForMs(address) !== null
    let timer = setTimeout(check, isKnown ? silentAfterMs : firstSilentAfterMs).unref()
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
    // Probe all nodes at once: an election needs a majority that has lost the leader.
    for (const other of this.#search.addresses) {
      if (other !== address) void this.#probe(other, address, waiting)
    }
  }

  async #probe(other: string, silent: string, waiting: Set<Moved>): Promise<void> {
    for (let round = 0; waiting.size > 0 && !this.#closed.aborted; round++) {
      const nextRound = new Promise((resolve) => setTimeout(resolve, probeIntervalMs).unref())
      const named = await this.#otherLeader(other, silent)
      const counts =
        named && (this.#search.isGiven(named.address) || round >= probesBeforeUnknownAddress)
      if (counts && waiting.size > 0 && this.#isNewLeader(named)) {
        const all = [...waiting]
        waiting.clear()
        this.#waiting.delete(silent)
        for (const moved of all) moved()
        return
      }
      await nextRound
    }
  }

  /** Another call of this client may have found the same leader already. */
  #isNewLeader({ address, term }: NamedLeader): boolean {
    return this.#search.hinted(address, term) || this.#search.leader === address
  }

  /** Returns null if `other` does not answer, knows no leader, or names the silent one. */
  async #otherLeader(other: string, silent: string): Promise<NamedLeader | null> {
    const { path, request, response } = clusterMethods.status
    const bytes = toBuffer(request.encode({ silentLeader: silent }))
    const outcome = await attempt(this.#connections.to(other), path, bytes, {
      address: other,
      deadlineMs: probeDeadlineMs,
      signal: this.#closed,
    })
    if (outcome.kind !== 'answered') return null
    const { leaderClientAddress: address, term } = response.decode(outcome.bytes)
    return address === null || address === silent ? null : { address, term }
  }
}
