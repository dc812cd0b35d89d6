/**
 * A tree as somebody knows it who has never had its leaves: by consistency proofs, from each of its sizes to
 * the next. They hold enough to prove in turn, between any two of these sizes, that all is one history.
 * Sizes that are only passed through are forgotten after a while.
 */
import { invariant } from '../../base/invariant.js'
import { isSameHash, nodeHash } from './hash.js'
import { consistencyRanges, splitOf, type LeafRange } from './tree.js'
import { isConsistent } from './verify.js'

export interface SizedTree {
  /** Leaves, at least 1. */
  readonly size: bigint
  readonly root: Uint8Array
}

/** Roots of ranges of leaves, by `start-end`. */
export type RangeRoots = ReadonlyMap<string, Uint8Array>

export interface TreeStep extends SizedTree {
  /** What the proof from the step before consists of. */
  readonly way: RangeRoots
  /** Else it is passed through. */
  readonly isKept: boolean
}

export interface TreeChange {
  readonly written: readonly TreeStep[]
  /** Sizes of steps that are forgotten. */
  readonly gone: readonly bigint[]
}

export class TreeByProofs {
  /** In rising order. One for each activation in the end: nothing looks at all of them. */
  readonly #steps: TreeStep[]
  /** Sizes of those that are passed through, in rising order. */
  #passing: readonly bigint[]
  readonly #passingMax: number

  constructor(steps: readonly TreeStep[], passingMax: number) {
    this.#steps = [...steps]
    this.#passing = steps.flatMap(({ size, isKept }) => (isKept ? [] : [size]))
    this.#passingMax = passingMax
  }

  /** The largest tree. */
  get tip(): SizedTree | null {
    return this.#steps.at(-1) ?? null
  }

  /** Null for a size that is not known. */
  rootAt(size: bigint): Uint8Array | null {
    return this.#steps[this.#placeOf(size)]?.root ?? null
  }

  /** Null unless both sizes are known. */
  prove(first: bigint, second: bigint): readonly Uint8Array[] | null {
    const [from, to] = [this.#placeOf(first), this.#placeOf(second)]
    if (from < 0 || to < from) return null
    return proofOf(rootsIn(this.#steps.slice(from, to + 1)), first, second)
  }

  /**
   * `path` leads from the smaller to the larger of this tree and the tip; there is none before the first
   * tree. Null when it does not prove that both are of one history, and then nothing has changed.
   */
  take(tree: SizedTree, path: readonly Uint8Array[], isKept: boolean): TreeChange | null {
    const tip = this.tip ?? tree
    const [first, second] = tree.size < tip.size ? [tree, tip] : [tip, tree]
    if (!isOneHistory(first, second, path)) return null
    const at = this.#placeOf(tree.size)
    const there = this.#steps[at]
    if (there !== undefined) {
      if (there.isKept || !isKept) return { written: [], gone: [] }
      const kept = { ...there, isKept }
      this.#steps[at] = kept
      this.#passing = this.#passing.filter((size) => size !== tree.size)
      return { written: [kept], gone: [] }
    }
    const place = this.#firstFrom(tree.size)
    const [before, after] = [this.#steps[place - 1], this.#steps[place]]
    const known = rootsIn(this.#steps.slice(Math.max(0, place - 1)))
    for (const { size, root } of [first, second]) known.set(nameOf({ start: 0n, end: size }), root)
    for (const [i, range] of consistencyRanges(first.size, second.size).entries()) {
      known.set(nameOf(range), path[i] as Uint8Array)
    }
    const { size, root } = tree
    const step = { size, root, isKept, way: wayBetween(known, before, tree) }
    const moved = after && { ...after, way: wayBetween(known, tree, after) }
    this.#steps.splice(place, moved ? 1 : 0, step, ...(moved ? [moved] : []))
    if (!isKept) {
      const behind = this.#passing.filter((one) => one > size)
      this.#passing = [
        ...this.#passing.slice(0, this.#passing.length - behind.length),
        size,
        ...behind,
      ]
    }
    const thinned = this.#thin()
    return {
      written: [step, ...(moved ? [moved] : []), ...thinned.written],
      gone: thinned.gone,
    }
  }

  /** Forgets the oldest one that is passed through when there are too many. */
  #thin(): TreeChange {
    const [oldest, ...others] = this.#passing
    if (oldest === undefined || others.length < this.#passingMax) return { written: [], gone: [] }
    const at = this.#placeOf(oldest)
    const [before, after] = [this.#steps[at - 1], this.#steps[at + 1]]
    invariant(after !== undefined, 'The largest tree is never forgotten.')
    const around = rootsIn(this.#steps.slice(Math.max(0, at - 1), at + 2))
    const joined = { ...after, way: wayBetween(around, before, after) }
    this.#steps.splice(at, 2, joined)
    this.#passing = others
    return { written: [joined], gone: [oldest] }
  }

  /** -1 when it is not there. */
  #placeOf(size: bigint): number {
    const place = this.#firstFrom(size)
    return this.#steps[place]?.size === size ? place : -1
  }

  /** Place of the first step that is as large, or larger. */
  #firstFrom(size: bigint): number {
    let [low, high] = [0, this.#steps.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.#steps[middle] as TreeStep).size < size) low = middle + 1
      else high = middle
    }
    return low
  }
}

function isOneHistory(first: SizedTree, second: SizedTree, path: readonly Uint8Array[]): boolean {
  if (first.size === second.size) return isSameHash(first.root, second.root)
  return isConsistent({
    first: first.size,
    second: second.size,
    path,
    firstRoot: first.root,
    secondRoot: second.root,
  })
}

function rootsIn(steps: readonly TreeStep[]): Map<string, Uint8Array> {
  const roots = new Map<string, Uint8Array>()
  for (const { size, root, way } of steps) {
    roots.set(nameOf({ start: 0n, end: size }), root)
    for (const [name, hash] of way) roots.set(name, hash)
  }
  return roots
}

function wayBetween(known: RangeRoots, from: SizedTree | undefined, to: SizedTree): RangeRoots {
  if (from === undefined) return new Map()
  const path = proofOf(known, from.size, to.size)
  invariant(path !== null, 'Proofs between known sizes of a tree do not join.')
  const ranges = consistencyRanges(from.size, to.size)
  return new Map(ranges.map((range, i) => [nameOf(range), path[i] as Uint8Array]))
}

function proofOf(known: RangeRoots, first: bigint, second: bigint): readonly Uint8Array[] | null {
  const path = consistencyRanges(first, second).map((range) => rootOfRange(known, range))
  return path.every((hash) => hash !== null) ? path : null
}

function rootOfRange(known: RangeRoots, range: LeafRange): Uint8Array | null {
  const root = known.get(nameOf(range))
  if (root !== undefined) return root
  const { start, end } = range
  if (end - start === 1n) return null
  const middle = start + splitOf(end - start)
  const left = rootOfRange(known, { start, end: middle })
  const right = left && rootOfRange(known, { start: middle, end })
  return left && right && nodeHash(left, right)
}

function nameOf({ start, end }: LeafRange): string {
  return `${start}-${end}`
}
