/**
 * Breadth-first search over the real core: every order of timeouts, deliveries, losses, proposals and crashes within
 * the bounds. A fault is reported with the actions that lead to it.
 */
import type { Message } from '../../../src/core/raft/index.js'
import type { Action, InitialState, Bounds } from './model.js'
import { VisitedStates } from './visited-states.js'
import {
  BrokenStep,
  StateSpace,
  type Canonical,
  type Step,
  type ClusterState,
} from './state-space.js'

export interface SearchResult {
  readonly beginning: string
  readonly worlds: number
  /** The number of transitions explored. */
  readonly steps: number
  /** The transitions that ran the real core. The others came from the cache. */
  readonly coreSteps: number
  /** The length of the longest path explored. */
  readonly depth: number
  /** True if every state within the bounds was visited. */
  readonly exhausted: boolean
  readonly fault: { readonly message: string; readonly actions: readonly Action[] } | null
}

export interface SearchOptions {
  readonly bounds: Bounds
  readonly beginning: InitialState
  readonly worldsMax: number
  /** Alters messages in the network, to inject a fault. */
  readonly distort?: (message: Message) => Message
  readonly progress?: (worlds: number, depth: number) => void
}

export function search(options: SearchOptions): SearchResult {
  return new Search(options).run()
}

class Search {
  private readonly options: SearchOptions
  private readonly worlds: StateSpace
  private readonly seen = new VisitedStates()
  private readonly before = new SearchTree()
  private steps = 0
  private depth = 0

  constructor(options: SearchOptions) {
    this.options = options
    this.worlds = new StateSpace(options.bounds, options.distort)
  }

  run(): SearchResult {
    const { beginning, worldsMax, progress } = this.options
    const first = this.worlds.first(beginning)
    this.seen.add(first)
    let layer: ClusterState[] = [first]
    /** States are numbered in order of discovery, so those of one layer are consecutive. */
    let number = 0
    while (layer.length > 0) {
      const next: ClusterState[] = []
      for (const state of layer) {
        if (this.seen.count >= worldsMax) return this.result(false, null)
        try {
          this.expand(state, number, next)
        } catch (thrown) {
          if (!(thrown instanceof BrokenStep)) throw thrown
          return this.result(false, this.fault(thrown, number))
        }
        number += 1
      }
      this.depth += 1
      progress?.(this.seen.count, this.depth)
      layer = next
    }
    return this.result(true, null)
  }

  private expand(state: ClusterState, number: number, next: ClusterState[]): void {
    let nth = 0
    this.worlds.forEachNext(state, (found) => {
      this.steps += 1
      if (this.seen.add(found.state)) {
        this.before.push(number, nth)
        next.push(found.state)
      }
      nth += 1
    })
  }

  /** Retraces the path from the initial state, so that all actions are reported with the same node names. */
  private fault(broken: BrokenStep, number: number): SearchResult['fault'] {
    const { worlds } = this
    const actions: Action[] = []
    let state = worlds.first(this.options.beginning)
    /** The permutation from the current state's node names to those of the initial state. */
    let permutation = 0
    for (const wanted of this.before.to(number)) {
      const taken = this.next(state)[wanted]
      if (taken === undefined) throw new Error('the same way leads elsewhere')
      actions.push(worlds.actionOf(taken.step, permutation))
      permutation = worlds.names.product(permutation, worlds.names.inverse(taken.found.permutation))
      state = taken.found.state
    }
    return {
      message: broken.message,
      actions: [...actions, worlds.actionOf(broken.step, permutation)],
    }
  }

  private next(state: ClusterState): readonly { readonly found: Canonical; readonly step: Step }[] {
    const all: { readonly found: Canonical; readonly step: Step }[] = []
    this.worlds.forEachNext(state, (found, step) => {
      all.push({ found, step })
    })
    return all
  }

  private result(exhausted: boolean, fault: SearchResult['fault']): SearchResult {
    return {
      beginning: this.options.beginning.name,
      worlds: this.seen.count,
      steps: this.steps,
      coreSteps: this.worlds.transitions.coreSteps,
      depth: this.depth,
      exhausted,
      fault,
    }
  }
}

/** Records each state's parent, and its position among the parent's successors. */
class SearchTree {
  private parents = new Int32Array(1 << 16)
  private places = new Int32Array(1 << 16)
  /** Starts at 1, because the initial state has no parent. */
  private count = 1

  push(parent: number, place: number): void {
    if (this.count === this.parents.length) {
      this.parents = grown(this.parents)
      this.places = grown(this.places)
    }
    this.parents[this.count] = parent
    this.places[this.count] = place
    this.count += 1
  }

  /** Returns the successor to take at each step from the initial state to state `number`. */
  to(number: number): readonly number[] {
    const places: number[] = []
    for (let at = number; at > 0; at = this.parents[at] ?? 0) places.push(this.places[at] ?? 0)
    return places.reverse()
  }
}

function grown(array: Int32Array<ArrayBuffer>): Int32Array<ArrayBuffer> {
  const longer = new Int32Array(array.length * 2)
  longer.set(array)
  return longer
}
