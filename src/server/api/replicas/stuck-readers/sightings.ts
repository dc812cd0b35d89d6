/** What a node or an edge has recently seen of readers that cannot follow. Any caller can add to it. */
import { isIP } from 'node:net'
import { certificatesOrNone, summaryOf } from '../../../../base/certificates.js'
import { definedFields } from '../../../../base/defined-fields.js'
import { isId, isPath } from '../../../../core/approval/index.js'
import { selectFindings } from '../../../../domain/cluster-health/index.js'
import { sha256OfText } from '../../../../core/signing/index.js'
import type { ReaderFinding } from '../../../../domain/queries/index.js'
import { Guests, isGuest } from './guests.js'
import {
  attemptsKeptMax,
  guestsMax,
  sightingMs,
  sightingSourcesMax,
  sightingsPerSourceMax,
} from '../limits.js'

type Caller = Pick<ReaderFinding, 'person' | 'host'>
type BySource = Map<string, Map<string, Sighting>>

interface Sighting {
  readonly finding: ReaderFinding
  readonly untilMs: number
}

/** Anonymous callers have a room of their own, so that they cannot push out what is known of the others. */
interface Room {
  readonly bySource: BySource
  readonly attempts: Map<string, { readonly count: number; readonly endedMs: number }>
}

const kindsOfEdges: readonly string[] = [
  'lost-access',
  'disk-full',
  'alarm',
  'certificate',
  'old-ca',
  'stuck',
]
const kindsAtEdges: readonly string[] = [...kindsOfEdges, 'restricted', 'skipping', 'locked-out']
/** An edge repeats what it sees every five seconds. */
const passedOnMs = 12_000

export class Sightings {
  readonly guests: Guests
  readonly #nowMs: () => number
  readonly #anonymous: Room = { bySource: new Map(), attempts: new Map() }
  readonly #identified: Room = { bySource: new Map(), attempts: new Map() }

  readonly #trustedCas: () => string
  /** The edges that need each trusted CA, oldest first. They are known before a new CA comes, so that none is missed. */
  #byCa: { readonly pem: string; readonly edges: ReadonlyMap<string, BySource> } = {
    pem: '',
    edges: new Map(),
  }

  /** `trustedCas` returns the content of ca.pem. */
  constructor(nowMs: () => number = () => performance.now(), trustedCas: () => string = () => '') {
    this.#trustedCas = trustedCas
    this.#nowMs = nowMs
    this.guests = new Guests(nowMs)
  }

  note(finding: ReaderFinding): void {
    this.#keep(finding, finding, sightingMs)
  }

  /**
   * Takes an edge's word for itself and its readers. That word is worth no more than the edge's own identity. Any other
   * reader can say that it is stuck, which is a fault only if it `isService`.
   */
  passedOn(edge: Caller, findings: readonly ReaderFinding[], isService = false): void {
    const taken = [
      ...findings.filter(({ kind }) => kindsAtEdges.includes(kind)).slice(0, sightingsPerSourceMax),
      ...findings.filter(isGuest).slice(0, guestsMax),
    ]
    for (const one of taken) {
      const { kind, person, name, host = '', disk, revision, ca, prefix = '/' } = one
      if (prefix !== '/' && !isPath(prefix.replace(/\/$/, ''))) continue
      if (host === '' && kindsOfEdges.includes(kind)) {
        const isEdge = kind !== 'stuck' || one.isEdge === true
        const isFault = isEdge ? edge.person !== undefined : isService
        const finding = { ...edge, kind, isEdge, isFault, ...definedFields({ disk, revision, ca }) }
        this.#keep(edge, finding, isEdge ? passedOnMs : sightingMs)
        continue
      }
      const areIds = [person, name].every((id) => id === undefined || isId(id))
      // The zone of an IPv6 address can be any text.
      if (!areIds || isIP(host) === 0 || host.includes('%')) continue
      const isFault = one.isFault === true && person !== undefined && edge.person !== undefined
      const finding = { ...one, isFault, through: edge.person ?? edge.host ?? '' }
      if (isGuest(one)) this.guests.note(finding, passedOnMs)()
      else this.#keep(edge, finding, passedOnMs)
    }
  }

  /**
   * Begins an attempt, and returns the function to call if it gets nowhere. That returns how many such attempts have
   * followed each other. Those that overlap count once, because they come from several readers behind one proxy.
   */
  attempt(caller: Caller, what: string): () => number {
    const beganMs = this.#nowMs()
    return () => {
      const { attempts } = this.#roomOf(caller)
      const key = sha256OfText(what)
      const endedMs = this.#nowMs()
      const last = attempts.get(key)
      const isRepeat = last !== undefined && endedMs - last.endedMs <= sightingMs
      const count = isRepeat ? last.count + Number(beganMs >= last.endedMs) : 1
      putLast(attempts, key, { count, endedMs }, attemptsKeptMax)
      return count
    }
  }

  /** Returns as many as a verdict shows, and forgets those that have not been seen again. */
  current(): readonly ReaderFinding[] {
    const ofOldCas = [...this.#edgesByCa().values()].slice(0, -1)
    const rooms = [this.#identified.bySource, this.#anonymous.bySource, ...ofOldCas]
    return selectFindings(rooms.flatMap((bySource) => this.#sweep(bySource)))
  }

  #edgesByCa(): ReadonlyMap<string, BySource> {
    const pem = this.#trustedCas()
    if (pem !== this.#byCa.pem) {
      const { edges } = this.#byCa
      const cas = certificatesOrNone(pem).map((one) => summaryOf(one).fingerprint)
      this.#byCa = {
        pem,
        edges: new Map(cas.map((ca) => [ca, edges.get(ca) ?? (new Map() as BySource)])),
      }
    }
    return this.#byCa.edges
  }

  #sweep(bySource: BySource): readonly ReaderFinding[] {
    const nowMs = this.#nowMs()
    const found: ReaderFinding[] = []
    for (const [source, sightings] of bySource) {
      for (const [key, { finding, untilMs }] of sightings) {
        if (nowMs < untilMs) found.push(finding)
        else sightings.delete(key)
      }
      if (sightings.size === 0) bySource.delete(source)
    }
    return found
  }

  #keep(from: Caller, seen: ReaderFinding, forMs: number): void {
    // Everybody may see the verdict, so it names no path.
    const { prefix: _prefix, ...shown } = seen
    const isOfCa = seen.kind === 'old-ca'
    // Such an edge works, until that CA is dropped.
    const finding = isOfCa ? { ...shown, isFault: false } : shown
    const bySource = isOfCa ? this.#edgesByCa().get(seen.ca ?? '') : this.#roomOf(from).bySource
    if (bySource === undefined) return
    const { kind, person, host, name, isEdge, isFault } = finding
    const source = from.person ?? from.host ?? ''
    const sightings = bySource.get(source) ?? new Map<string, Sighting>()
    const key = JSON.stringify([kind, person ?? host, name, isEdge, isFault])
    putLast(sightings, key, { finding, untilMs: this.#nowMs() + forMs }, sightingsPerSourceMax)
    putLast(bySource, source, sightings, sightingSourcesMax)
  }

  #roomOf({ person }: Caller): Room {
    return person === undefined ? this.#anonymous : this.#identified
  }
}

function putLast<Value>(map: Map<string, Value>, key: string, value: Value, sizeMax: number): void {
  map.delete(key)
  map.set(key, value)
  if (map.size > sizeMax) map.delete(map.keys().next().value ?? '')
}
