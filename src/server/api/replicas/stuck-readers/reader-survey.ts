/** A node's list of the readers that cannot follow. It is made in the background, so that asking for it costs nothing. */
import { filterInSteps } from '../../../../base/lists-in-steps.js'
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import { selectFindings } from '../../../../domain/cluster-health/index.js'
import type { PresentState } from '../../../node/ports/index.js'
import type { ReaderFinding } from '../../../../domain/queries/index.js'
import { findStragglers, type Fleet } from '../adoptions.js'
import { isGuest } from './guests.js'
import { peerGuestsMax } from '../limits.js'
import { Sightings } from './sightings.js'
import { StoppedReplicas } from './stopped-replicas.js'

/** Comparing every replica with the latest changes is the costly part. */
const trackEveryMs = 10_000
/** A peer repeats its list every two seconds while that is not empty. */
const peerListMs = 6000
/** The last report of a single run of the agent counts for long after its end. */
const unheardMsMax = 60_000
/** More than an honest peer sends. */
const peerListMax = 100

export class ReaderSurvey {
  readonly sightings: Sightings
  /** What this node has seen in calls. Every node has the reports of replicas, so those need not be passed on. */
  own: readonly ReaderFinding[] = []
  all: readonly ReaderFinding[] = []
  /** Guests have prefixes, so they are kept apart from the verdict, which names no path. */
  ownGuests: readonly ReaderFinding[] = []
  guests: readonly ReaderFinding[] = []
  readonly #fleet: Fleet
  readonly #present: PresentState
  readonly #nowMs: () => number
  readonly #wallMs: () => number
  readonly #replicas = new StoppedReplicas()
  readonly #ofPeers = new Map<
    string,
    {
      readonly list: readonly ReaderFinding[]
      readonly guests: readonly ReaderFinding[]
      readonly atMs: number
    }
  >()
  #trackedAtMs = Number.NEGATIVE_INFINITY

  constructor(
    fleet: Fleet,
    present: PresentState,
    wallMs: () => number,
    nowMs: () => number = () => performance.now(),
    trustedCas?: () => string,
  ) {
    this.#fleet = fleet
    this.#present = present
    this.#nowMs = nowMs
    this.#wallMs = wallMs
    this.sightings = new Sightings(nowMs, trustedCas)
  }

  heard(peer: string, list: readonly ReaderFinding[], guests: readonly ReaderFinding[]): void {
    this.#ofPeers.set(peer, {
      list: list.slice(0, peerListMax),
      // A node of 0.6 lists other readers among them.
      guests: guests.filter(isGuest).slice(0, peerGuestsMax),
      atMs: this.#nowMs(),
    })
  }

  *update(): Steps<void> {
    const nowMs = this.#nowMs()
    const ofReplicas = yield* this.#findReplicas(nowMs)
    for (const [peer, { atMs }] of this.#ofPeers)
      if (nowMs - atMs > peerListMs) this.#ofPeers.delete(peer)
    this.own = this.sightings.current()
    this.ownGuests = this.sightings.guests.current()
    const peers = [...this.#ofPeers.values()]
    this.guests = [...this.ownGuests, ...peers.flatMap(({ guests }) => guests)]
    this.all = selectFindings([...peers.flatMap(({ list }) => list), ...this.own, ...ofReplicas])
  }

  *#findReplicas(nowMs: number): Steps<readonly ReaderFinding[]> {
    const sinceMs = this.#wallMs() - unheardMsMax
    const replicas = yield* filterInSteps(
      yield* this.#fleet.units(),
      ({ heardAt }) => heardAt >= sinceMs,
    )
    if (replicas.length === 0) return []
    if (nowMs - this.#trackedAtMs >= trackEveryMs) {
      this.#trackedAtMs = nowMs
      const changes = yield* paced(this.#fleet.deliveries)
      const { stragglers } = yield* findStragglers(this.#fleet, replicas, changes)
      yield* this.#replicas.track(replicas, stragglers, nowMs)
    }
    return yield* this.#replicas.find(replicas, this.#present.filterFor(null).seesAllOf, nowMs)
  }
}
