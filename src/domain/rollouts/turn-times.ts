/** Measures how long the replicas of each service take for a turn, from its start until they are healthy again. */
import { type Id, type Ms, type Revision, type ReplicaReport } from '../../core/approval/index.js'
import { detailsOf } from './report-labels.js'
import type { KnownReplica } from './types.js'

/** Beyond this, the oldest entry goes, and its time is unknown again. */
const entriesMax = 10_000

type Reporter = Pick<KnownReplica, 'signer' | 'person' | 'reads'>

/** It leaves out the replica's name, which a deployment may change. With the signer, no other key can forge a time. */
const serviceKeyOf = ({ signer, person, reads }: Reporter): string =>
  [signer, person, ...reads].join(' ')

export class TurnTimes {
  readonly #running = new Map<string, { readonly revision: Revision; readonly since: Ms }>()
  readonly #latest = new Map<string, { readonly revision: Revision; readonly ms: number }>()

  hear(signer: Id, report: ReplicaReport, now: Ms): void {
    const { turn } = detailsOf(report)
    if (turn === undefined && this.#running.size === 0) return
    const { person = signer, unit, run, reads, problem, presence } = report
    const key = `${signer} ${person} ${unit} ${run}`
    const begun = this.#running.get(key)
    if (turn?.state === 'taking') {
      if (begun?.revision !== turn.revision)
        keep(this.#running, key, { revision: turn.revision, since: now })
      return
    }
    this.#running.delete(key)
    if (begun === undefined || problem !== undefined || presence !== undefined) return
    const service = serviceKeyOf({ signer, person, reads })
    const { revision, since } = begun
    const latest = this.#latest.get(service)
    const ms = Math.max(now - since, latest?.revision === revision ? latest.ms : 0)
    keep(this.#latest, service, { revision, ms })
  }

  /** Returns the slowest turn with the last change that the replica's service took, or undefined if none was seen. */
  readonly msOf = (replica: Reporter): number | undefined =>
    this.#latest.get(serviceKeyOf(replica))?.ms
}

function keep<Value>(map: Map<string, Value>, key: string, value: Value): void {
  map.delete(key)
  map.set(key, value)
  const [oldest = key] = map.keys()
  if (map.size > entriesMax) map.delete(oldest)
}
