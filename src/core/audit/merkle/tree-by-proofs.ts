/**
 * A Merkle tree known only through consistency proofs between successive sizes, without its leaves. These are enough to
 * prove consistency between any two of those sizes. Sizes that are not marked as kept are dropped after a while.
 */
import { isSameBytes } from '../../../base/bytes.js'
import { invariant } from '../../../base/invariant.js'
import { nodeHash } from './hash.js'
import { consistencyRanges, splitPoint, type LeafRange } from './prove.js'
import { isConsistent } from './consistency.js'

export interface SizedTree {
  /** Number of leaves, at least 1. */
  readonly size: bigint
  readonly root: Uint8Array
}

/** Roots of leaf ranges, keyed by `start-end`. */
export type RangeRoots = ReadonlyMap<string, Uint8Array>

export interface TreeStep extends SizedTree {
  /** The hashes of the consistency proof from the previous step. */
  readonly way: RangeRoots
  /** If false, the step is temporary and may be dropped. */
  readonly isKept: boolean
}

export interface TreeChange {
  readonly written: readonly TreeStep[]
  /** Sizes of the dropped steps. */
  readonly gone: readonly bigint[]
}

export class TreeByProofs {
  /** Ascending by size. There can be one per activation, so no operation should scan them all. */
  readonly #steps: TreeStep[]
  /** Sizes of the temporary steps, ascending. */
  #passing: readonly bigint[]
  readonly #passingMax: number

  constructor(steps: readonly TreeStep[], passingMax: number) {
    this.#steps = [...steps]
    this.#passing = steps.flatMap(({ size, isKept }) => (isKept ? [] : [size]))
    this.#passingMax = passingMax
  }

  get tip(): SizedTree | null {
    return this.#steps.at(-1) ?? null
  }

  /** Returns null for an unknown size. */
  rootAt(size: bigint): Uint8Array | null {
    return this.#steps[this.#placeOf(size)]?.root ?? null
  }

  /** Returns the consistency proof, or null unless both sizes are known. */
  prove(first: bigint, second: bigint): readonly Uint8Array[] | null {
    const from = this.#placeOf(first)
    const to = this.#placeOf(second)
    if (from < 0 || to < from) return null
    return proofOf(rootsIn(this.#steps.slice(from, to + 1)), first, second)
  }

  /**
   * Adds a tree. `path` is the consistency proof between it and the tip, and is unused for the first tree. If the proof
   * fails, this returns null and changes nothing.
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
    const before = this.#steps[place - 1]
    const after = this.#steps[place]
    const known = rootsIn(this.#steps.slice(Math.max(0, place - 1)))
    for (const { size, root } of [first, second]) known.set(nameOf({ start: 0n, end: size }), root)
    for (const [i, range] of consistencyRanges(first.size, second.size).entries()) {
      known.set(nameOf(range), path[i] as Uint8Array)
    }
    const { size, root } = tree
    const step = { size, root, isKept, way: proofBetween(known, before, tree) }
    const moved = after && { ...after, way: proofBetween(known, tree, after) }
    if (moved) this.#steps[place] = moved
    this.#steps.splice(place, 0, step)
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

  /** Drops the oldest temporary step if there are too many. */
  #thin(): TreeChange {
    const [oldest, ...others] = this.#passing
    if (oldest === undefined || others.length < this.#passingMax) return { written: [], gone: [] }
    const at = this.#placeOf(oldest)
    const before = this.#steps[at - 1]
    const after = this.#steps[at + 1]
    invariant(after !== undefined, 'The largest tree is never forgotten.')
    const around = rootsIn(this.#steps.slice(Math.max(0, at - 1), at + 2))
    const joined = { ...after, way: proofBetween(around, before, after) }
    this.#steps.splice(at, 2, joined)
    this.#passing = others
    return { written: [joined], gone: [oldest] }
  }

  #placeOf(size: bigint): number {
    const place = this.#firstFrom(size)
    return this.#steps[place]?.size === size ? place : -1
  }

  #firstFrom(size: bigint): number {
    let low = 0
    let high = this.#steps.length
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.#steps[middle] as TreeStep).size < size) low = middle + 1
      else high = middle
    }
    return low
  }
}

function isOneHistory(first: SizedTree, second: SizedTree, path: readonly Uint8Array[]): boolean {
  if (first.size === second.size) return isSameBytes(first.root, second.root)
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

function proofBetween(known: RangeRoots, from: SizedTree | undefined, to: SizedTree): RangeRoots {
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
  const middle = start + splitPoint(end - start)
  const left = rootOfRange(known, { start, end: middle })
  const right = left && rootOfRange(known, { start: middle, end })
  return left && right && nodeHash(left, right)
}

function nameOf({ start, end }: LeafRange): string {
  return `${start}-${end}`
}
