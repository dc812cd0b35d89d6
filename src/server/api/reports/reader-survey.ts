/** A node's list of the readers that cannot follow. It is made in the background, so that asking for it costs nothing. */
import { hasFeature } from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { selectFindings } from '../../../domain/wording/review/index.js'
import type { PresentState } from '../../node/ports/index.js'
import type { ReaderFinding } from '../../../domain/queries/index.js'
import { findStragglers, type Fleet } from './adoptions.js'
import { isGuest } from './guests.js'
import { olderReadersMax } from './limits.js'
import { isOlder, Sightings } from './sightings.js'
import { StoppedUnits } from './stopped-units.js'

/** Comparing every unit with the latest changes is the costly part. */
const trackEveryMs = 10_000
/** A peer repeats its list every two seconds while that is not empty. */
const peerListMs = 6000
/** The last report of a single run of the agent counts for long after its end. */
const unheardMsMax = 60_000
/** More than an honest peer sends. */
const peerListMax = 100
/** An edge that restarts, or is cut off for a while, comes back with its units. */
const olderEdgeMs = 10 * 60_000
/** A job that reads once is gone before people review a change. */
const olderReaderMs = 10 * 60_000

export class ReaderSurvey {
  readonly sightings: Sightings
  /** What this node has seen in calls. Every node has the reports of units, so those need not be passed on. */
  own: readonly ReaderFinding[] = []
  all: readonly ReaderFinding[] = []
  /** The older readers and the guests, with their prefixes. The verdict has no paths, and only a few readers. */
  ownOlder: readonly ReaderFinding[] = []
  olderReaders: readonly ReaderFinding[] = []
  guests: readonly ReaderFinding[] = []
  readonly #fleet: Fleet
  readonly #present: PresentState
  readonly #nowMs: () => number
  readonly #wallMs: () => number
  readonly #units = new StoppedUnits()
  readonly #ofPeers = new Map<
    string,
    {
      readonly list: readonly ReaderFinding[]
      readonly older: readonly ReaderFinding[]
      readonly atMs: number
    }
  >()
  #trackedAtMs = Number.NEGATIVE_INFINITY
  #olderEdgeAtMs = Number.NEGATIVE_INFINITY
  #older: { readonly reader: ReaderFinding; readonly atMs: number } | undefined

  constructor(
    fleet: Fleet,
    present: PresentState,
    wallMs: () => number,
    nowMs: () => number = () => performance.now(),
  ) {
    this.#fleet = fleet
    this.#present = present
    this.#nowMs = nowMs
    this.#wallMs = wallMs
    this.sightings = new Sightings(nowMs)
  }

  get hasOlderEdge(): boolean {
    return this.#nowMs() - this.#olderEdgeAtMs < olderEdgeMs
  }

  /** One of the recent verifying readers that know neither standing approvals nor temporary changes. */
  get readerBeforeStanding(): ReaderFinding | undefined {
    const older = this.#older
    return older && this.#nowMs() - older.atMs < olderReaderMs ? older.reader : undefined
  }

  /** A node of version 0.4 sends only `list`. */
  heard(
    peer: string,
    list: readonly ReaderFinding[],
    older: readonly ReaderFinding[] = list,
  ): void {
    this.#ofPeers.set(peer, {
      list: list.slice(0, peerListMax),
      older: older.slice(0, olderReadersMax).filter((one) => isOlder(one) || isGuest(one)),
      atMs: this.#nowMs(),
    })
  }

  *update(): Steps<void> {
    const nowMs = this.#nowMs()
    const ofUnits = yield* this.#findUnits(nowMs)
    for (const [peer, { atMs }] of this.#ofPeers)
      if (nowMs - atMs > peerListMs) this.#ofPeers.delete(peer)
    this.own = this.sightings.current()
    this.ownOlder = [...this.sightings.older(), ...this.sightings.guests.current()]
    const placed = [...this.ownOlder, ...[...this.#ofPeers.values()].flatMap(({ older }) => older)]
    this.olderReaders = placed.filter((one) => !isGuest(one))
    this.guests = placed.filter(isGuest)
    const ofPeers = [...this.#ofPeers.values()].flatMap(({ list }) => list)
    this.all = selectFindings([...ofPeers, ...this.own, ...ofUnits])
    if (this.all.some(isOlderEdge)) this.#olderEdgeAtMs = nowMs
    const reader = this.all.find(isOlder)
    if (reader !== undefined) this.#older = { reader, atMs: nowMs }
  }

  *#findUnits(nowMs: number): Steps<readonly ReaderFinding[]> {
    const sinceMs = this.#wallMs() - unheardMsMax
    const units = yield* filterInSteps(
      yield* this.#fleet.units(),
      ({ heardAt }) => heardAt >= sinceMs,
    )
    if (units.length === 0) return []
    if (nowMs - this.#trackedAtMs >= trackEveryMs) {
      this.#trackedAtMs = nowMs
      const changes = yield* paced(this.#fleet.deliveries)
      const { stragglers } = yield* findStragglers(this.#fleet, units, changes)
      yield* this.#units.track(units, stragglers, nowMs)
    }
    return yield* this.#units.find(units, this.#present.filterFor(null).seesAllOf, nowMs)
  }
}

function isOlderEdge({ isEdge, level }: ReaderFinding): boolean {
  return isEdge === true && level !== undefined && !hasFeature(level, 'seededRollouts')
}
