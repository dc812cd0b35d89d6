/** Answers the joiners of a founding invitation: it lists them until the cluster exists, and then hands out its files. */
import { EventEmitter, once } from 'node:events'
import type { Genesis } from '../../core/approval/index.js'
import { cancelled, failure } from '../../base/failures.js'
import { decodeLeniently } from '../../base/text.js'
import type { ClusterDirectory } from '../../client/api/index.js'
import type { FoundingInvitation } from '../../client/api/invitations/index.js'
import { readDocument } from '../../domain/formats/index.js'
import {
  answerThroughRelay,
  decodeArrival,
  enrolmentFileOf,
  foundingLimits,
  hostPort,
  isInGenesis,
  listenForArrivals,
  pinOf,
  requestLine,
  type FoundingAnswer,
  type Arrival,
  type FoundingListener,
} from '../../tasks/provisioning/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import type { InviteAddress } from './invite-address.js'
import type { Roster } from './invite-roster.js'
import type { InviteState, InviteProgress } from './invite-state.js'
import { founderOf } from './settings.js'
import { founderLine } from './summary.js'

export class Desk {
  /** The lines about arrivals that this run has printed, without indentation. */
  readonly announced = new Set<string>()
  readonly roster: Roster
  readonly #session: Session
  readonly #state: InviteState
  readonly #changes = new EventEmitter()
  /** Short codes whose refusal was shown. The set is bounded, so that a stranger cannot fill the screen. */
  readonly #refused = new Set<string>()
  #progress: InviteProgress
  #listener: FoundingListener | undefined
  #timer: NodeJS.Timeout | undefined
  #cluster: ClusterDirectory | undefined
  #endsAt = 0
  /** Why joiners are refused, once the invitation has ended. */
  #ended: string | undefined

  constructor(session: Session, state: InviteState, progress: InviteProgress, roster: Roster) {
    this.#session = session
    this.#state = state
    this.#progress = progress
    this.roster = roster
    for (const handedIn of progress.arrivals) {
      const arrival = decodeArrival(handedIn)
      if (roster.admit(arrival) === 'new') this.#announce(arrival, 'an earlier run')
    }
  }

  /** `cluster` is given if an earlier run has created it. */
  async open(
    at: InviteAddress,
    forMs: number,
    cluster?: ClusterDirectory,
  ): Promise<FoundingInvitation> {
    this.#cluster = cluster
    this.#endsAt = performance.now() + forMs
    const { identity } = this.#progress
    const invitationAt = (address: string): FoundingInvitation => ({
      kind: 'founding',
      address,
      pin: pinOf(identity.certificate),
      secret: Buffer.from(identity.secret, 'hex'),
    })
    const founder = {
      identity,
      answer: (arrival: Arrival, from: string) => this.#answer(arrival, from),
      done: (arrival: Arrival) => this.#done(arrival),
    }
    if ('relay' in at) {
      await this.save()
      const invitation = invitationAt(at.relay)
      const onContact = (problem: string | null): void => {
        this.#reportRelay(at.relay, problem)
      }
      this.#listener = answerThroughRelay({ ...founder, invitation, onContact })
      this.#endIn(forMs)
      return invitation
    }
    const listener = await listenForArrivals({
      ...founder,
      host: at.listen,
      port: this.#progress.port,
    })
    this.#listener = listener
    this.#endIn(forMs)
    await this.save({ port: listener.port })
    return invitationAt(hostPort(at.host, listener.port))
  }

  handOut(cluster: ClusterDirectory, forMs: number): void {
    this.#cluster = cluster
    if (this.#ended === undefined) this.#endIn(forMs)
    this.#listener?.wake()
  }

  /** Returns the members of the cluster that do not have their files yet. */
  unserved(genesis: Genesis): string[] {
    const { served } = this.#progress
    return this.roster.arrivals
      .filter((arrival) => isInGenesis(genesis, arrival) && !served.includes(arrival.code))
      .map(({ id }) => id)
  }

  /** Waits for `isMet`. Throws CANCELLED or EXPIRED, with the text of `stateText`. */
  async until(isMet: () => boolean, stateText: () => string): Promise<void> {
    const { stop, done } = this.#session.abortOnInterrupt()
    try {
      while (!isMet()) {
        this.refuseIfEnded(stateText())
        await once(this.#changes, 'change', { signal: stop.signal }).catch(() => {
          throw cancelled(`Interrupted. ${stateText()} Run the same command again to continue.`)
        })
      }
    } finally {
      done()
    }
  }

  refuseIfEnded(stateText: string): void {
    if (this.#ended === undefined) return
    throw failure(
      'EXPIRED',
      `${this.#ended} ${stateText}`,
      'Run the same command again, and send the lines that it prints. For more time, add --timeout 4h.',
    )
  }

  async save(changed: Partial<InviteProgress> = {}): Promise<void> {
    const { arrivals, removed } = this.roster
    this.#progress = {
      ...this.#progress,
      arrivals: arrivals.map(({ handedIn }) => handedIn),
      removed,
      ...changed,
    }
    await this.#state.save(this.#progress)
    this.#changes.emit('change')
  }

  /** Tells the waiting joiners at once if they were removed. */
  wake(): void {
    this.#listener?.wake()
  }

  /** With a reason, the waiting joiners are refused. Without one, they wait for the next run. */
  async close(reason?: string): Promise<void> {
    const listener = this.#listener
    this.#listener = undefined
    this.#ended ??= reason
    clearTimeout(this.#timer)
    this.#changes.emit('change')
    await listener?.close()
  }

  #endIn(ms: number): void {
    clearTimeout(this.#timer)
    this.#endsAt = performance.now() + ms
    this.#timer = setTimeout(() => void this.close('The invitation has expired.'), ms)
  }

  async #answer(arrival: Arrival, from: string): Promise<FoundingAnswer> {
    if (this.#cluster !== undefined) return this.#filesFor(arrival, from, this.#cluster)
    if (this.#ended !== undefined) return { state: 'refused', reason: this.#ended }
    const verdict = this.roster.admit(arrival)
    if (typeof verdict === 'object') return this.#refuse(arrival, from, verdict.reason)
    if (verdict === 'new') {
      this.#announce(arrival, from)
      await this.save()
    }
    return {
      state: 'waiting',
      remainingMs: Math.max(0, Math.round(this.#endsAt - performance.now())),
    }
  }

  async #filesFor(
    arrival: Arrival,
    from: string,
    cluster: ClusterDirectory,
  ): Promise<FoundingAnswer> {
    const { genesis, genesisBytes, ca, nodes, directory } = cluster
    const { kind, id } = arrival
    if (!isInGenesis(genesis, arrival)) {
      const isTaken = (kind === 'node' ? genesis.nodes : genesis.people).some(
        (one) => one.id === id,
      )
      const reason = isTaken
        ? `The cluster was created with another key for ${id}. If that key is a stranger's, nobody should use this cluster.`
        : `The cluster was created without ${id}. A member can add it with \`countersign invite\`.`
      return this.#refuse(arrival, from, reason)
    }
    const files = { genesis: decodeLeniently(genesisBytes), ca, nodes }
    if (kind === 'person') return { state: 'created', files }
    return {
      state: 'created',
      files,
      enrolment: await readDocument(enrolmentFileOf(directory, id)),
    }
  }

  async #done({ kind, id, code }: Arrival): Promise<void> {
    const { served } = this.#progress
    if (served.includes(code)) return
    const { output } = this.#session
    output.result({ event: 'served', kind, id }, () =>
      output.detail === 'whole' ? [`  ${id} has the files`] : [],
    )
    await this.save({ served: [...served, code] })
  }

  #reportRelay(url: string, problem: string | null): void {
    this.#session.output.result({ event: 'relay', url, problem }, () => [
      problem === null
        ? `The chart answers at ${url}. People can join now.`
        : `Waiting for the chart at ${url}: ${escapeLine(problem)}`,
    ])
  }

  #announce(arrival: Arrival, from: string): void {
    const { kind, id, code } = arrival
    const line =
      arrival.kind === 'node'
        ? `  ${requestLine(arrival.request)}`
        : founderLine(founderOf(arrival.request))
    this.announced.add(line.trim())
    this.#session.output.result({ event: 'arrived', kind, id, shortCode: code, from }, () => [
      `${line}  from ${from}`,
    ])
  }

  #refuse({ kind, id, code }: Arrival, from: string, reason: string): FoundingAnswer {
    if (!this.#refused.has(code) && this.#refused.size < foundingLimits.arrivalsMax) {
      this.#refused.add(code)
      this.#session.output.result(
        { event: 'refused', kind, id, shortCode: code, from, reason },
        () => [`  refused ${id} (${code}, from ${from}): ${escapeLine(reason)}`],
      )
    }
    return { state: 'refused', reason }
  }
}
