/** Remembers how the replicas of each service read, also while none of them runs. */
import {
  isAtOrBelow,
  type Hex32,
  type Id,
  type Ms,
  type ReadMode,
  type ReportBody,
} from '../../../../core/approval/index.js'
import { maxOf } from '../../../../base/lists.js'
import { detailsOf, silenceMsOf } from '../../../../domain/rollouts/index.js'
import {
  readModeKeptMs,
  readModesMax,
  readModesPerServiceMax,
  readModesPerSignerMax,
} from './limits.js'

/** The replicas that read the same paths in the same way. */
export interface KnownReader {
  /** Null for a reader that has shown no key. */
  readonly person: Id | null
  /** Who reported it, and the key if that is the reader's own. */
  readonly signer?: Id
  readonly keyId?: Hex32 | undefined
  readonly reads: readonly string[]
  /** Undefined if it does not say. */
  readonly mode: ReadMode | undefined
  /** True if one of them still reports. */
  readonly isRunning?: boolean
  /** Set if `reads` are the default prefixes of a service. It has those that the change adds. */
  readonly gained?: readonly string[]
  /** True for folders of a scope whose service is known to read others. */
  readonly isGuess?: boolean
}

interface Heard extends KnownReader {
  readonly signer: Id
  /** Tells it from every other one that this node has heard. */
  readonly serial: number
  /** When its last replica left, or will count as silent. */
  untilMs: Ms
  /** The same for the replicas that reported last, so that one which leaves does not speak for the rest. */
  readonly units: Map<string, Ms>
}

/** A service may run both `exec` and an agent, so a way of another kind replaces one only after this long. */
const otherKindMs = 15 * 60 * 1000
/** A relay repeats each of its replicas well within this time. */
const relayedMs = 30_000
const sweepEveryMs = 60_000
const replicasKeptMax = 16

export const overlap = (a: string, b: string): boolean => isAtOrBelow(a, b) || isAtOrBelow(b, a)

export class KnownReaders {
  /** By signer and person, so that nobody displaces what another has reported. */
  readonly #services = new Map<string, Map<string, Heard>>()
  readonly #counts = new Map<Id, number>()
  #size = 0
  #serial = 0
  #sweptAtMs = 0

  get isEmpty(): boolean {
    return this.#size === 0
  }

  /** Takes a verified report. */
  hear(
    report: Pick<ReportBody, 'person' | 'keyId' | 'relays' | 'everyMs' | 'units'>,
    now: Ms,
  ): void {
    if (Math.abs(now - this.#sweptAtMs) > sweepEveryMs) this.list(now)
    const { person: signer, relays, everyMs } = report
    const keyId = relays === undefined ? report.keyId : undefined
    for (const one of report.units) {
      const { unit, person: named = signer, reads, presence, problem } = one
      if (presence === 'unreporting' || problem?.kind === 'silent') continue
      // A relay reports the replicas that have shown it no token under its own name.
      const person = relays !== undefined && named === signer ? null : named
      const mode = detailsOf(one).readMode
      const service = `${signer} ${named}`
      const key = JSON.stringify([keyId, reads, mode])
      const known = this.#services.get(service)?.get(key)
      const lastsMs = keyId === undefined ? relayedMs : silenceMsOf(everyMs)
      const untilMs = presence === 'left' ? now : now + lastsMs
      if (known !== undefined) noteReplica(known, unit, untilMs, presence === 'left')
      else if (this.#hasRoom(service, signer)) {
        const heard = {
          person,
          signer,
          keyId,
          reads,
          mode,
          untilMs,
          units: new Map([[unit, untilMs]]),
          serial: ++this.#serial,
        }
        this.#services.set(
          service,
          (this.#services.get(service) ?? new Map<string, Heard>()).set(key, heard),
        )
        this.#count(signer, 1)
      }
    }
  }

  /** Also forgets the ways that are too old, or that a service has replaced. */
  list(now: Ms): readonly (KnownReader & Pick<Heard, 'serial'>)[] {
    this.#sweptAtMs = now
    const listed: Heard[] = []
    for (const [service, ways] of this.#services) {
      for (const [key, heard] of ways) {
        if (isOutdated(heard, ways.values(), now)) {
          ways.delete(key)
          this.#count(heard.signer, -1)
        } else listed.push({ ...heard, isRunning: now < heard.untilMs })
      }
      if (ways.size === 0) this.#services.delete(service)
    }
    return listed
  }

  /** Every signer has room for its first way, whatever the others report. */
  #hasRoom(service: string, signer: Id): boolean {
    const own = this.#counts.get(signer) ?? 0
    const ways = this.#services.get(service)?.size ?? 0
    return (
      own === 0 ||
      (ways < readModesPerServiceMax && own < readModesPerSignerMax && this.#size < readModesMax)
    )
  }

  #count(signer: Id, added: number): void {
    this.#counts.set(signer, (this.#counts.get(signer) ?? 0) + added)
    this.#size += added
  }
}

function noteReplica(heard: Heard, replica: string, untilMs: Ms, hasLeft: boolean): void {
  const { units } = heard
  units.delete(replica)
  if (!hasLeft) units.set(replica, untilMs)
  const [oldest = ''] = units.keys()
  if (units.size > replicasKeptMax) units.delete(oldest)
  // A relay goes on repeating a replica that has left.
  heard.untilMs = Math.max(Math.min(heard.untilMs, untilMs), maxOf(units.values()))
}

function isOutdated(
  { untilMs, mode, reads: [place = '/'] }: Heard,
  others: Iterable<Heard>,
  now: Ms,
): boolean {
  if (now < untilMs) return false
  if (now > untilMs + readModeKeptMs) return true
  return [...others].some((other) => {
    const isAlike =
      (mode === undefined || mode.kind === other.mode?.kind) &&
      other.reads.some((each) => overlap(each, place))
    return other.untilMs > untilMs + (isAlike ? 0 : otherKindMs)
  })
}
