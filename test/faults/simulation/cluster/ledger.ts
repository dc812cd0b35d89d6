/**
 * Interprets the committed log independently of the state machine: who proposed and decided what, at which index, and
 * whether in time. From that it checks that each activation had its approvals and that responses were true, and derives
 * what watchers must see. It is deliberately simple, and knows only the rules of the simulation's genesis: two
 * approvers other than the author, or one in an emergency.
 */
import { isDeepStrictEqual } from 'node:util'
import type {
  Activation,
  MachineEvent,
  WrittenPath,
} from '../../../../src/core/state-machine/index.js'
import type { Entry } from '../../../../src/core/raft/index.js'
import {
  messageDigest,
  pae,
  rawPublicKey,
  type Verify,
} from '../../../../src/core/signing/index.js'
import type { SubmitOutcome } from '../../../../src/client/api/client.js'
import { decodeCommand } from '../../../../src/wire/index.js'
import { OracleViolation, type EntryReader } from '../oracles.js'
import type { Move } from './cluster-history.js'
import { isDishonest, member } from './dishonest/genesis.js'
import { approvers, epochMs, realSigner, signatories } from './people.js'

/** Approvals that the genesis requires, not counting the author's. */
const approvalsNeeded = 2

export const activateNothing = 'a dishonest member and agent activate nothing'

/** The prefix that the simulated watchers follow. */
export const watchedPrefix = '/prod/'

interface LoggedMessage {
  readonly index: number
  readonly word: string
  readonly person: string
  readonly contentDigest: string
  readonly notAfter: number
  readonly isEmergency: boolean
}

/** The fields of a signed message that the ledger reads. */
interface Body {
  readonly person?: string
  readonly changeId?: string
  readonly kind?: string
  readonly contentDigest?: string
  readonly notAfter: number
}

export interface SeenActivation {
  readonly index: number
  readonly changeId: string
  readonly written: readonly WrittenPath[]
}

export class Ledger implements EntryReader {
  /** In log order, as reported by the first node to apply each. */
  readonly activations: SeenActivation[] = []
  /** The activations under `watchedPrefix`. */
  readonly watched: SeenActivation[] = []
  private readonly verify: Verify
  private readonly texts = new WeakMap<Uint8Array, string>()
  private readonly loggedByChange = new Map<string, LoggedMessage[]>()
  /** The first occurrence of each validly signed message, by digest. */
  private readonly first = new Map<string, LoggedMessage>()
  /** The log time from each index on, in log order. */
  private readonly times = [{ index: 0, ms: epochMs }]
  /** Messages for which every attempt was reported as not written. */
  private readonly refused = new Set<string>()
  /** Messages with an attempt that was committed or has an unknown outcome. */
  private readonly mayBeLogged = new Set<string>()
  private readonly digests = new Map<number, string>()
  private readonly eventsAt = new Map<number, readonly MachineEvent[]>()

  constructor(verify: Verify) {
    this.verify = verify
  }

  describe(entry: Entry): string {
    const { kind, payload } = entry
    let text = this.texts.get(payload)
    if (text === undefined) {
      text = `${kind} ${Buffer.from(payload).toString('latin1')}`
      this.texts.set(payload, text)
    }
    return text
  }

  committed(entry: Entry): void {
    if (entry.kind !== 'command') return
    const command = decodeCommand(entry.payload)
    if (command.kind !== 'submit') return
    const { type, body, signature } = command.envelope
    const { person, changeId, kind, contentDigest, notAfter } = JSON.parse(
      Buffer.from(body).toString(),
    ) as Body
    if (
      person === undefined ||
      changeId === undefined ||
      !this.isSigned(person, type, body, signature)
    )
      return
    const digest = messageDigest(type, body)
    if (this.first.has(digest)) return
    const word = /\.([a-z]+)\.v\d+\+json$/.exec(type)?.[1] ?? ''
    const logged = {
      index: entry.index,
      word,
      person,
      contentDigest: word === 'propose' ? digest : (contentDigest ?? ''),
      notAfter,
      isEmergency: kind === 'emergency',
    }
    this.first.set(digest, logged)
    this.checkRefused(digest)
    const list = this.loggedByChange.get(changeId) ?? []
    this.loggedByChange.set(changeId, list)
    list.push(logged)
  }

  /** Called after each entry on each node. Checks that all nodes have the same digest and events at an index. */
  applied(node: string, index: number, digest: string, events: readonly MachineEvent[]): void {
    const known = this.digests.get(index)
    if (known === undefined) {
      this.digests.set(index, digest)
      this.eventsAt.set(index, events)
      for (const event of events) {
        if (event.kind === 'timeAdvanced') this.times.push({ index, ms: event.ms })
        if (event.kind === 'activated') this.activated(event.activation, event.written)
      }
      return
    }
    if (known !== digest) {
      throw new OracleViolation('state digests are equal at an equal index', { node, index })
    }
    if (!isDeepStrictEqual(this.eventsAt.get(index), events)) {
      throw new OracleViolation('an entry has the same effects on every node', { node, index })
    }
  }

  /** Records the start of an attempt that may append this message. */
  sending(digest: string): void {
    this.refused.delete(digest)
  }

  /** Records the outcome that the client got for an attempt. */
  recordOutcome(digest: string, outcome: SubmitOutcome): void {
    if (outcome !== 'refused') this.mayBeLogged.add(digest)
    if (this.mayBeLogged.has(digest)) return
    this.refused.add(digest)
    this.checkRefused(digest)
  }

  /** Checks a result that reports this message as accepted at `index`. */
  acknowledged(digest: string, index: number): void {
    const known = this.first.get(digest)
    if (known?.index !== index) {
      throw new OracleViolation('an accepted message stands in the log where its result says', {
        index,
        known,
      })
    }
    if (!this.isInTime(known)) {
      throw new OracleViolation('a message is not accepted after its notAfter', { known })
    }
  }

  /** The number of messages that reached the log too late to count. */
  get expired(): number {
    return [...this.first.values()].filter((logged) => !this.isInTime(logged)).length
  }

  /** Returns the message's index in the committed log, if it is there. */
  indexOf(digest: string): number | undefined {
    return this.first.get(digest)?.index
  }

  /** Returns the state transition that each message caused, by digest. Messages without an effect are omitted. */
  moves(): ReadonlyMap<string, Move> {
    const digestAt = new Map([...this.first].map(([digest, { index }]) => [index, digest]))
    const states = new Map<string, string>()
    const moves = new Map<string, Move>()
    for (const [index, events] of [...this.eventsAt].sort(([a], [b]) => a - b)) {
      const about = changeOf(events)
      const from = about === null ? undefined : states.get(about)
      for (const event of events) {
        if (event.kind === 'proposed' && event.revision === 1) states.set(event.changeId, 'OPEN')
        if (event.kind === 'stateChanged') states.set(event.changeId, event.to)
      }
      const digest = digestAt.get(index)
      const to = about === null ? undefined : states.get(about)
      if (digest !== undefined && to !== undefined) moves.set(digest, { from: from ?? null, to })
    }
    return moves
  }

  private checkRefused(digest: string): void {
    const index = this.first.get(digest)?.index
    if (index === undefined || !this.refused.has(digest)) return
    throw new OracleViolation('a message that was told to be refused is not in the log', { index })
  }

  private isSigned(person: string, type: string, body: Uint8Array, signature: Uint8Array): boolean {
    if (!signatories.includes(person)) return false
    const publicKey = rawPublicKey(realSigner(person).publicKeySpki)
    return publicKey !== null && this.verify(publicKey, pae(type, body), signature)
  }

  /** Uses the log time at the message's index, since later time does not affect an accepted message. */
  private isInTime({ index, notAfter }: LoggedMessage): boolean {
    const at = this.times.findLast((time) => time.index < index)
    return at !== undefined && notAfter >= at.ms
  }

  private activated(activation: Activation, written: readonly WrittenPath[]): void {
    const { index, changeId, contentDigest } = activation
    const logged = (this.loggedByChange.get(changeId) ?? []).filter(
      (each) => each.index <= index && this.isInTime(each),
    )
    const proposal = logged.find(
      (each) => each.word === 'propose' && each.contentDigest === contentDigest,
    )
    const author = proposal?.person
    if (author !== undefined && isDishonest(author)) {
      throw new OracleViolation(activateNothing, { changeId, index, author })
    }
    if (activation.mode === 'rollback') {
      this.rolledBack(activation, written, logged)
      return
    }
    const last = new Map<string, LoggedMessage>()
    for (const each of logged) {
      // Many messages of the dishonest member are refused, so any of her approvals may be the one in effect.
      const isHers = each.person === member && each.word === 'approve'
      const isHonest = approvers.some((id) => id === each.person) && each.word !== 'propose'
      if (isHonest || (isHers && each.contentDigest === contentDigest)) last.set(each.person, each)
    }
    const approvals = [...last.values()].filter(
      (each) =>
        each.word === 'approve' && each.person !== author && each.contentDigest === contentDigest,
    )
    const facts = { changeId, index, author, approvals }
    if (proposal === undefined || approvals.length < (proposal.isEmergency ? 1 : approvalsNeeded)) {
      throw new OracleViolation('an activation has its approvals at its place in the log', facts)
    }
    if (this.activations.some((each) => each.changeId === changeId)) {
      throw new OracleViolation('a change is activated once', facts)
    }
    const seen = { index, changeId, written }
    this.activations.push(seen)
    if (written.some(({ path }) => path.startsWith(watchedPrefix))) this.watched.push(seen)
  }

  /**
   * In a run, only changes that created their paths can be rolled back, so a rollback must delete those paths and write
   * nothing else. It needs a cause: a request by the dishonest member, which any operator may make, or an emergency
   * change that lapsed.
   */
  private rolledBack(
    { changeId, index }: Activation,
    written: readonly WrittenPath[],
    logged: readonly LoggedMessage[],
  ): void {
    const created = this.activations.find((each) => each.changeId === changeId)?.written ?? []
    const isInverse = written.every(
      ({ path, content }) =>
        content.kind === 'deleted' &&
        created.some((each) => each.path === path && each.previousModRevision === 0),
    )
    const isDue = logged.some(
      (each) => each.isEmergency || (each.word === 'rollback' && each.person === member),
    )
    if (!isInverse || !isDue)
      throw new OracleViolation(activateNothing, { changeId, index, written })
  }
}

/** Returns the change that a message was about, or null if it had no effect. It may also have closed other changes. */
function changeOf(events: readonly MachineEvent[]): string | null {
  const own =
    events.find((event) => event.kind === 'proposed' || event.kind === 'decided') ??
    events.find((event) => event.kind === 'stateChanged')
  return own?.changeId ?? null
}
