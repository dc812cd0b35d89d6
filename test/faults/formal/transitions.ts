/**
 * Caches the transitions of a single node. The real core runs only for a new pair of node state and stimulus, and the
 * outcome is stored as numbers. The same node state occurs in many cluster states, so this cache makes the search fast.
 */
import type { Entry, Message, NodeId } from '../../../src/core/raft/index.js'
import { nodeIndex, type Symmetry } from './symmetry.js'
import { Orbits } from './orbits.js'
import { act, type Moment, type Outcome, type Replica, type Stimulus } from './replica.js'

/** The outcome of one step. Replicas, messages, logs and entries are given by number. */
export interface Transition {
  readonly replica: number
  readonly sent: readonly number[]
  readonly moments: readonly {
    readonly applied: readonly (readonly [index: number, entry: number])[]
    readonly leads: number | null
    readonly log: number
  }[]
  /** The error message if the step violated an invariant of the core, which ends the path. */
  readonly broken: string | null
}

/** The part of a replica that determines which steps it may take. */
export interface ReplicaView {
  readonly leads: boolean
  readonly term: number
  readonly lastIndex: number
  readonly log: number
}

const stimuli = ['timeout', 'heartbeat', 'propose', 'restart'] as const
export type OwnStimulus = (typeof stimuli)[number]

export class Transitions {
  readonly replicas: Orbits<Replica>
  readonly messages: Orbits<Message>
  /** The number of steps that ran the real core. */
  coreSteps = 0
  private readonly names: Symmetry
  /** Alters sent messages to inject a fault. Normally the identity. */
  private readonly distort: (message: Message) => Message
  private readonly known = new Map<number, Map<number, Transition>>()
  private readonly renamedOnes = new Map<number, Map<number, Transition>>()
  private readonly views: ReplicaView[] = []
  private readonly receivers: number[] = []
  private readonly entryNumbers = new Map<string, number>()
  private readonly logNumbers = new Map<string, number>()
  private readonly logs: (readonly number[])[] = []
  private readonly termsOfEntries: number[] = []

  constructor(names: Symmetry, distort: (message: Message) => Message) {
    this.names = names
    this.distort = distort
    this.replicas = new Orbits(names)
    this.messages = new Orbits(names)
  }

  /** Returns the transition for a stimulus that is not a message. */
  own(replica: number, kind: OwnStimulus, crash: boolean): Transition {
    return this.transition(replica, stimuli.indexOf(kind), crash)
  }

  delivery(replica: number, message: number, crash: boolean): Transition {
    return this.transition(replica, stimuli.length + message, crash)
  }

  view(replica: number): ReplicaView {
    const known = this.views[replica]
    if (known !== undefined) return known
    const { raft, log } = this.replicas.kept(replica).value
    const { role, term, lastIndex } = raft.facts()
    const view = { leads: role === 'leader', term, lastIndex, log: this.logOf(log) }
    this.views[replica] = view
    return view
  }

  /** Returns the index of the node that a message is addressed to. */
  receiver(message: number): number {
    const known = this.receivers[message]
    if (known !== undefined) return known
    const place = nodeIndex(this.messageOf(message).to)
    this.receivers[message] = place
    return place
  }

  messageOf(message: number): Message {
    const { value, permutation } = this.messages.kept(message)
    return this.renamedMessage(value, permutation)
  }

  /** Returns the numbers of a log's entries, from index 1. */
  entriesOf(log: number): readonly number[] {
    return this.logs[log] ?? []
  }

  termOf(entry: number): number {
    return this.termsOfEntries[entry] ?? 0
  }

  private transition(replica: number, stimulus: number, crash: boolean): Transition {
    const code = stimulus * 2 + Number(crash)
    const ofReplica = innerMap(this.renamedOnes, replica)
    let transition = ofReplica.get(code)
    if (transition === undefined) {
      transition = this.asNamed(replica, stimulus, crash)
      ofReplica.set(code, transition)
    }
    return transition
  }

  /** Takes the step on the family's representative, and renames the outcome to match `replica`. */
  private asNamed(replica: number, stimulus: number, crash: boolean): Transition {
    const { value, permutation } = this.replicas.kept(replica)
    const back = this.names.inverse(permutation)
    const isDelivery = stimulus >= stimuli.length
    const kept = isDelivery
      ? stimuli.length + this.messages.renamed(stimulus - stimuli.length, back)
      : stimulus
    const family = this.replicas.familyOf(replica)
    const ofFamily = innerMap(this.known, family)
    const code = kept * 2 + Number(crash)
    let transition = ofFamily.get(code)
    if (transition === undefined) {
      transition = this.taken(value, kept, crash)
      ofFamily.set(code, transition)
    }
    if (permutation === 0 || transition.broken !== null) return transition
    return {
      ...transition,
      replica: this.replicas.renamed(transition.replica, permutation),
      sent: transition.sent.map((message) => this.messages.renamed(message, permutation)),
    }
  }

  private taken(replica: Replica, stimulus: number, crash: boolean): Transition {
    this.coreSteps += 1
    let outcome: Outcome
    try {
      outcome = act(replica, this.stimulusOf(stimulus), crash)
    } catch (thrown) {
      const broken = thrown instanceof Error ? thrown.message : String(thrown)
      return { replica: 0, sent: [], moments: [], broken }
    }
    return {
      replica: this.replicas.numberOf(outcome.replica),
      sent: outcome.sent.map((message) => this.messages.numberOf(this.distort(message))),
      moments: outcome.moments.map((moment) => this.numbered(moment)),
      broken: null,
    }
  }

  private stimulusOf(stimulus: number): Stimulus {
    const kind = stimuli[stimulus]
    if (kind !== undefined) return { kind }
    return { kind: 'deliver', message: this.messageOf(stimulus - stimuli.length) }
  }

  private numbered({ applied, leads, log }: Moment): Transition['moments'][number] {
    return {
      applied: applied.map((entry) => [entry.index, this.entryOf(entry)] as const),
      leads,
      log: this.logOf(log),
    }
  }

  private entryOf(entry: Entry): number {
    const text = `${entry.term} ${entry.kind} ${entry.payload.join('.')}`
    const known = this.entryNumbers.get(text)
    if (known !== undefined) return known
    const number = this.termsOfEntries.length
    this.entryNumbers.set(text, number)
    this.termsOfEntries.push(entry.term)
    return number
  }

  private logOf(log: readonly Entry[]): number {
    const entries = log.map((entry) => this.entryOf(entry))
    const text = entries.join()
    const known = this.logNumbers.get(text)
    if (known !== undefined) return known
    const number = this.logs.length
    this.logNumbers.set(text, number)
    this.logs.push(entries)
    return number
  }

  private renamedMessage(message: Message, permutation: number): Message {
    const renamed = (id: NodeId) => this.names.renamed(id, permutation)
    return { ...message, from: renamed(message.from), to: renamed(message.to) }
  }
}

function innerMap(
  outer: Map<number, Map<number, Transition>>,
  key: number,
): Map<number, Transition> {
  const known = outer.get(key)
  if (known !== undefined) return known
  const made = new Map<number, Transition>()
  outer.set(key, made)
  return made
}
