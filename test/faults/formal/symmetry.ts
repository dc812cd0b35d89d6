/**
 * Symmetry reduction. Nodes are interchangeable, so states that differ only in node names behave alike and the search
 * needs only one of them. In a permutation, node `i` takes the name of node `permutation[i]`.
 */
import type { NodeId } from '../../../src/core/raft/index.js'
import { nodeId } from './model.js'

export type Permutation = readonly number[]

export class Symmetry {
  /** All permutations. The first is the identity. */
  readonly permutations: readonly Permutation[]
  readonly count: number
  private readonly products: readonly (readonly number[])[]
  private readonly inverses: readonly number[]

  constructor(nodes: number) {
    this.permutations = permutationsOf(Array.from({ length: nodes }, (_, at) => at))
    this.count = this.permutations.length
    const numbers = new Map(
      this.permutations.map((permutation, number) => [permutation.join(), number]),
    )
    const numberOf = (permutation: Permutation) => numbers.get(permutation.join()) ?? 0
    this.products = this.permutations.map((then) =>
      this.permutations.map((first) => numberOf(first.map((at) => then[at] ?? 0))),
    )
    this.inverses = this.permutations.map((permutation) =>
      numberOf(permutation.map((_, at) => permutation.indexOf(at))),
    )
  }

  /** Returns the permutation that applies `first` and then `then`. */
  product(then: number, first: number): number {
    return this.products[then]?.[first] ?? 0
  }

  inverse(permutation: number): number {
    return this.inverses[permutation] ?? 0
  }

  renamed(id: NodeId, permutation: number): NodeId {
    return nodeId(this.permutations[permutation]?.[nodeIndex(id)] ?? 0)
  }

  isName(text: string): boolean {
    return (
      text.length === 1 &&
      nodeIndex(text) >= 0 &&
      nodeIndex(text) < (this.permutations[0]?.length ?? 0)
    )
  }
}

export function nodeIndex(id: NodeId): number {
  return id.charCodeAt(0) - 'a'.charCodeAt(0)
}

function permutationsOf(places: Permutation): readonly Permutation[] {
  if (places.length <= 1) return [places]
  return places.flatMap((first) =>
    permutationsOf(places.filter((place) => place !== first)).map((rest) => [first, ...rest]),
  )
}
