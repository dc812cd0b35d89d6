/**
 * The state space of a small cluster of real cores. A state consists of numbers for each node's state, the messages in
 * flight, and the leaders and committed entries seen so far. States that differ only in node names are merged.
 *
 * The network delivers messages in any order, or never. A crash loses what is not on disk yet. An election timeout is a
 * single step, since its individual ticks have no other effect.
 */
import type { Message } from '../../../src/core/raft/index.js'
import { SafetyViolation, nodeId, type Action, type InitialState, type Bounds } from './model.js'
import { Symmetry } from './symmetry.js'
import { initialReplica } from './replica.js'
import { Transitions, type Transition } from './transitions.js'

/**
 * In order: one number per node, the crash count, the leader of each term (1 for the first node, 0 for none), the
 * number of committed entries, those entries, and the messages in flight, ascending.
 */
export type ClusterState = readonly number[]

export interface Canonical {
  readonly state: ClusterState
  /** The permutation that was applied to the node names. */
  readonly permutation: number
}

interface Parts {
  readonly replicas: readonly number[]
  readonly crashes: number
  readonly leaders: readonly number[]
  readonly committed: readonly number[]
  readonly network: readonly number[]
}

const unchanged = (message: Message): Message => message

export class StateSpace {
  readonly names: Symmetry
  readonly transitions: Transitions
  private readonly bounds: Bounds
  private readonly matching = new Map<number, boolean>()

  constructor(bounds: Bounds, distort: (message: Message) => Message = unchanged) {
    this.bounds = bounds
    this.names = new Symmetry(bounds.nodes)
    this.transitions = new Transitions(this.names, distort)
  }

  first(beginning: InitialState): ClusterState {
    const places = Array.from({ length: this.bounds.nodes }, (_, at) => at)
    return this.canonical({
      replicas: places.map((at) =>
        this.transitions.replicas.numberOf(initialReplica(at, this.bounds.nodes, beginning)),
      ),
      crashes: 0,
      leaders: Array.from({ length: this.bounds.terms + 1 }, () => 0),
      committed: [],
      network: [],
    }).state
  }

  /** Visits every successor of a state, always in the same order. Throws SafetyViolation at the first unsafe step. */
  forEachNext(state: ClusterState, visit: (next: Canonical, step: Step) => void): void {
    const parts = this.partsOf(state)
    for (const step of this.steps(parts)) {
      const { transition } = step
      if (transition.broken !== null) throw new BrokenStep(transition.broken, step)
      const replicas = parts.replicas.with(step.node, transition.replica)
      const seen = this.checkSafety(parts, step)
      const crashes = parts.crashes + Number(step.crash)
      for (const network of this.networks(step.network, transition.sent)) {
        visit(this.canonical({ ...seen, replicas, crashes, network }), step)
      }
    }
  }

  actionOf({ kind, node, message, crash }: Step, permutation: number): Action {
    const { transitions, names } = this
    const renamed =
      message === null
        ? null
        : transitions.messageOf(transitions.messages.renamed(message, permutation))
    return {
      kind,
      node: names.renamed(nodeId(node), permutation),
      message: renamed === null ? null : JSON.stringify(renamed),
      crash,
    }
  }

  private *steps({ replicas, crashes, network }: Parts): Generator<Step> {
    const { transitions, bounds } = this
    const variants = crashes < bounds.crashes ? [false, true] : [false]
    for (const [node, replica] of replicas.entries()) {
      const view = transitions.view(replica)
      const own: (Step['kind'] & ('timeout' | 'heartbeat' | 'propose'))[] = []
      if (view.leads) own.push('heartbeat')
      if (view.leads && view.lastIndex < bounds.entries) own.push('propose')
      // A node at the term bound never times out, which is a legal behaviour.
      if (!view.leads && view.term < bounds.terms) own.push('timeout')
      for (const kind of own) {
        for (const crash of variants) {
          const transition = transitions.own(replica, kind, crash)
          yield { kind, node, message: null, crash, transition, network }
        }
      }
      if (crashes < bounds.crashes) {
        const transition = transitions.own(replica, 'restart', true)
        yield { kind: 'restart', node, message: null, crash: true, transition, network }
      }
    }
    for (const [place, message] of network.entries()) {
      if (network[place - 1] === message) continue
      const node = transitions.receiver(message)
      const left = network.toSpliced(place, 1)
      for (const crash of variants) {
        const transition = transitions.delivery(replicas[node] ?? 0, message, crash)
        yield { kind: 'deliver', node, message, crash, transition, network: left }
      }
    }
  }

  /** Returns every way to drop messages so that the number in flight stays within the bound. */
  private networks(
    before: readonly number[],
    sent: readonly number[],
  ): readonly (readonly number[])[] {
    const all = sent.length === 0 ? before : [...before, ...sent].sort((a, b) => a - b)
    return choices(all, this.bounds.messages)
  }

  /** Checks safety, and returns the leaders and committed entries after the step. Throws SafetyViolation. */
  private checkSafety(parts: Parts, step: Step): Pick<Parts, 'leaders' | 'committed'> {
    let { leaders, committed } = parts
    for (const { applied, leads, log } of step.transition.moments) {
      for (const [index, entry] of applied) {
        const known = committed[index - 1]
        if (known === undefined) committed = [...committed, entry]
        else if (known !== entry) {
          // State machine safety (dissertation 3.6.3): all nodes apply the same entry at an index.
          throw new BrokenStep(`another entry is applied at ${index}`, step)
        }
      }
      if (leads !== null) {
        leaders = this.withLeader(leaders, leads, step)
        this.checkCompleteness(committed, leads, log, step)
      }
      this.checkLogMatching(parts, log, step)
    }
    return { leaders, committed }
  }

  private withLeader(leaders: readonly number[], term: number, step: Step): readonly number[] {
    const known = leaders[term] ?? 0
    if (known === step.node + 1) return leaders
    if (known !== 0) throw new BrokenStep(`term ${term} has two leaders`, step)
    return leaders.with(term, step.node + 1)
  }

  /** Leader completeness (dissertation 3.6.3): a leader has every entry committed in earlier terms. */
  private checkCompleteness(
    committed: readonly number[],
    term: number,
    log: number,
    step: Step,
  ): void {
    const own = this.transitions.entriesOf(log)
    for (const [place, entry] of committed.entries()) {
      if (this.transitions.termOf(entry) < term && own[place] !== entry) {
        const index = String(place + 1)
        throw new BrokenStep(`term ${term} is led without committed entry ${index}`, step)
      }
    }
  }

  /** Log matching (dissertation 3.5): logs with the same index and term at an entry are equal up to it. */
  private checkLogMatching(parts: Parts, log: number, step: Step): void {
    for (const [other, replica] of parts.replicas.entries()) {
      if (other === step.node) continue
      const others = this.transitions.view(replica).log
      if (others !== log && !this.match(log, others)) {
        throw new BrokenStep('two logs share an entry and differ before it', step)
      }
    }
  }

  private match(a: number, b: number): boolean {
    const pair = a < b ? a * 2 ** 26 + b : b * 2 ** 26 + a
    let holds = this.matching.get(pair)
    if (holds === undefined) {
      const { transitions } = this
      const left = transitions.entriesOf(a)
      const right = transitions.entriesOf(b)
      let meet = Math.min(left.length, right.length)
      const termAt = (log: readonly number[]) => transitions.termOf(log[meet - 1] ?? 0)
      while (meet > 0 && termAt(left) !== termAt(right)) meet -= 1
      holds = left.slice(0, meet).every((entry, at) => entry === right[at])
      this.matching.set(pair, holds)
    }
    return holds
  }

  /** Returns the smallest renaming of the state, among those that sort the nodes by family. */
  private canonical(parts: Parts): Canonical {
    const { transitions, names } = this
    const families = parts.replicas.map((replica) => transitions.replicas.familyOf(replica))
    let best: Canonical | null = null
    for (const [number, permutation] of names.permutations.entries()) {
      if (!isInOrder(families, permutation)) continue
      const state = this.renamed(parts, number)
      if (best === null || isLess(state, best.state)) best = { state, permutation: number }
    }
    if (best === null) throw new Error('nodes stand in some order')
    return best
  }

  private renamed(parts: Parts, number: number): number[] {
    const { transitions, names } = this
    const permutation = names.permutations[number] ?? []
    const state: number[] = []
    for (const [at, replica] of parts.replicas.entries()) {
      state[permutation[at] ?? 0] = transitions.replicas.renamed(replica, number)
    }
    state.push(parts.crashes)
    for (const leader of parts.leaders) {
      state.push(leader === 0 ? 0 : (permutation[leader - 1] ?? 0) + 1)
    }
    state.push(parts.committed.length, ...parts.committed)
    const network = parts.network.map((message) => transitions.messages.renamed(message, number))
    state.push(...network.sort((a, b) => a - b))
    return state
  }

  private partsOf(state: ClusterState): Parts {
    const { nodes, terms } = this.bounds
    const leadersAt = nodes + 1
    const countAt = leadersAt + terms + 1
    const networkAt = countAt + 1 + (state[countAt] ?? 0)
    return {
      replicas: state.slice(0, nodes),
      crashes: state[nodes] ?? 0,
      leaders: state.slice(leadersAt, countAt),
      committed: state.slice(countAt + 1, networkAt),
      network: state.slice(networkAt),
    }
  }
}

/** An action, the transition of its node, and the messages that stay in flight. */
export interface Step {
  readonly kind: Action['kind']
  readonly node: number
  readonly message: number | null
  readonly crash: boolean
  readonly transition: Transition
  readonly network: readonly number[]
}

export class BrokenStep extends SafetyViolation {
  readonly step: Step

  constructor(message: string, step: Step) {
    super(message)
    this.step = step
  }
}

/** Returns every distinct way to choose `size` of the sorted numbers. */
function choices(all: readonly number[], size: number): readonly (readonly number[])[] {
  if (all.length <= size) return [all]
  const kept: number[][] = []
  const choose = (from: number, chosen: readonly number[]): void => {
    if (chosen.length === size) {
      kept.push([...chosen])
      return
    }
    for (let at = from; at <= all.length - (size - chosen.length); at += 1) {
      const value = all[at]
      if (value === undefined || (at > from && value === all[at - 1])) continue
      choose(at + 1, [...chosen, value])
    }
  }
  choose(0, [])
  return kept
}

function isInOrder(families: readonly number[], permutation: readonly number[]): boolean {
  for (const [at, family] of families.entries()) {
    for (let other = at + 1; other < families.length; other += 1) {
      const isBefore = (permutation[at] ?? 0) < (permutation[other] ?? 0)
      const otherFamily = families[other] ?? 0
      if (family !== otherFamily && family < otherFamily !== isBefore) return false
    }
  }
  return true
}

function isLess(a: ClusterState, b: ClusterState): boolean {
  for (const [at, value] of a.entries()) {
    const other = b[at] ?? 0
    if (value !== other) return value < other
  }
  return false
}
