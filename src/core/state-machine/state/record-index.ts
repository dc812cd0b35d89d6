/**
 * A sorted map of short strings, kept as a B+ tree with its pages in the state store. It lists every record with its
 * checksum and holds the secondary indexes, so the store is never scanned. Each page has the checksums of its children,
 * so a damaged, stale or missing page is detected when it is read.
 *
 * Pages are split when full and removed when empty. They are not merged, because deletions are rare and come in runs.
 */
import { atOnce, type Steps } from '../../../base/steps.js'
import { sha256Hex } from '../../signing/hash.js'
import { StoreCache } from './cache.js'
import {
  checksumDigits,
  derivedKeys,
  type RecordReader,
  type StateWrite,
  type Unsaved,
} from './record-reader.js'

export interface IndexItem {
  readonly key: string
  readonly value: string
}

/** The data needed to open a stored index. */
export interface RecordIndexTop {
  readonly root: number
  readonly checksum: string
  /** The highest page number used so far. */
  readonly pages: number
}

interface Page {
  readonly number: number
  /** In a leaf, its keys. In an inner page, `keys[i]` is the lowest key that `children[i + 1]` may hold. */
  readonly keys: string[]
  /** In a leaf, its values. In an inner page, the checksums of the children as last saved. */
  readonly values: string[]
  /** Null in a leaf. */
  readonly children: number[] | null
  bytes: number
}

interface Span {
  readonly from: string
  /** Exclusive. */
  readonly to: string
  readonly limit: number
  readonly isBackwards: boolean
}

/** Each update rewrites a page on every level, so pages are small: one or two KiB. */
const usualWidth = 40
const cacheBytes = 3 * 1024 * 1024
const portionMax = 256
/** Sorts after every character of a key. */
const last = '\uffff'

export class RecordIndex {
  readonly #recordReader: RecordReader
  readonly #cache: StoreCache<number, Page>
  readonly #width: number
  #root: Page
  #checksum = ''
  #pages = 0
  #removed: number[] = []

  /** `top` is null for an empty index. `width` is the keys per page. Any method may throw STORE_DAMAGED. */
  constructor(recordReader: RecordReader, top: RecordIndexTop | null = null, width = usualWidth) {
    this.#recordReader = recordReader
    this.#cache = new StoreCache(recordReader.cacheBytes(cacheBytes))
    this.#width = width
    if (top === null) {
      this.#root = this.#newPage([], [], null)
      return
    }
    this.#pages = top.pages
    this.#checksum = top.checksum
    this.#root = this.#read(top.root, top.checksum)
  }

  /** As of the last call of {@link unsaved}. */
  get top(): RecordIndexTop {
    return { root: this.#root.number, checksum: this.#checksum, pages: this.#pages }
  }

  get(key: string): string | undefined {
    let page = this.#root
    while (page.children !== null) page = this.#child(page, countUpTo(page.keys, key))
    const at = countUpTo(page.keys, key) - 1
    return at >= 0 && page.keys[at] === key ? page.values[at] : undefined
  }

  set(key: string, value: string): void {
    const root = this.#root
    if (!this.#setBelow(root, key, value) || root.values.length <= this.#width) return
    this.#root = this.#newPage([], [''], [root.number])
    this.#split(this.#root, 0, root)
  }

  delete(key: string): void {
    this.#deleteBelow(this.#root, key)
    while (this.#root.children?.length === 1) {
      const only = this.#child(this.#root, 0)
      this.#remove(this.#root)
      // Mark the new root as changed, so that its checksum is stored in `top`.
      this.#cache.change(only.number, only)
      this.#root = only
    }
  }

  /** Returns the first `limit` items whose keys have the prefix. */
  first(prefix: string, limit = Infinity): readonly IndexItem[] {
    return this.#within({ from: prefix, to: prefix + last, limit, isBackwards: false })
  }

  /** Returns the last `limit` items with the prefix, in descending order. */
  last(prefix: string, limit: number): readonly IndexItem[] {
    return this.#within({ from: prefix, to: prefix + last, limit, isBackwards: true })
  }

  /** Yields the items with the prefix, from `start` on. The index may change between steps. */
  *ascending(prefix: string, start = prefix): Generator<IndexItem, void, undefined> {
    let from = start > prefix ? start : prefix
    for (let limit = 2; ; limit = Math.min(4 * limit, portionMax)) {
      const portion = this.#within({ from, to: prefix + last, limit, isBackwards: false })
      yield* portion
      if (portion.length < limit) return
      from = `${portion[limit - 1]?.key ?? ''}\0`
    }
  }

  /** Like {@link ascending}, backwards from just under `below`. */
  *descending(prefix: string, below = prefix + last): Generator<IndexItem, void, undefined> {
    let to = below < prefix + last ? below : prefix + last
    for (let limit = 2; ; limit = Math.min(4 * limit, portionMax)) {
      const portion = this.#within({ from: prefix, to, limit, isBackwards: true })
      yield* portion
      if (portion.length < limit) return
      to = portion[limit - 1]?.key ?? ''
    }
  }

  unsaved(): Unsaved {
    return atOnce(this.unsavedInSteps())
  }

  /** Like {@link unsaved}, one page a step. The index must not change meanwhile. */
  *unsavedInSteps(): Steps<Unsaved> {
    const changed = this.#cache.takeChanged()
    const writes: StateWrite[] = this.#removed.map((number) => ({
      key: derivedKeys.page(number),
      value: null,
    }))
    this.#removed = []
    function* save(page: Page): Steps<string> {
      const { number, keys, values, children } = page
      for (let at = 0; children !== null && at < children.length; at++) {
        const below = changed.values.get(children[at] as number)
        if (below !== undefined) values[at] = yield* save(below)
      }
      const value = Buffer.from(JSON.stringify([keys, values, children]))
      writes.push({ key: derivedKeys.page(number), value })
      page.bytes = value.length
      yield value.length
      return computeChecksum(value)
    }
    if (changed.values.size > 0) this.#checksum = yield* save(this.#root)
    return { writes, saved: changed.saved }
  }

  /** Returns whether anything changed. Splits a child that has become too wide. */
  #setBelow(page: Page, key: string, value: string): boolean {
    const { keys, values } = page
    const at = countUpTo(keys, key)
    if (page.children !== null) {
      const child = this.#child(page, at)
      if (!this.#setBelow(child, key, value)) return false
      if (child.values.length > this.#width) this.#split(page, at, child)
    } else if (at === 0 || keys[at - 1] !== key) {
      keys.splice(at, 0, key)
      values.splice(at, 0, value)
    } else if (values[at - 1] === value) return false
    else values[at - 1] = value
    this.#cache.change(page.number, page)
    return true
  }

  #split(parent: Page, at: number, page: Page): void {
    const half = page.values.length >> 1
    const keys = page.keys.splice(half)
    const right = this.#newPage(keys, page.values.splice(half), page.children?.splice(half) ?? null)
    const border =
      page.children === null ? between(page.keys.at(-1) ?? '', keys[0] ?? '') : page.keys.pop()
    parent.keys.splice(at, 0, border ?? '')
    parent.values.splice(at + 1, 0, '')
    parent.children?.splice(at + 1, 0, right.number)
  }

  /** Returns whether the key existed. Removes a child that has become empty. */
  #deleteBelow(page: Page, key: string): boolean {
    const { keys, values, children } = page
    const at = countUpTo(keys, key)
    if (children === null) {
      if (at === 0 || keys[at - 1] !== key) return false
      keys.splice(at - 1, 1)
      values.splice(at - 1, 1)
    } else {
      const child = this.#child(page, at)
      if (!this.#deleteBelow(child, key)) return false
      if (child.values.length === 0) {
        keys.splice(Math.max(0, at - 1), 1)
        values.splice(at, 1)
        children.splice(at, 1)
        this.#remove(child)
      }
    }
    this.#cache.change(page.number, page)
    return true
  }

  #within(span: Span): readonly IndexItem[] {
    const found: IndexItem[] = []
    this.#collect(this.#root, span, found)
    return found
  }

  #collect(page: Page, span: Span, found: IndexItem[]): void {
    const { keys, values, children } = page
    const low = children === null ? countBelow(keys, span.from) : countUpTo(keys, span.from)
    const high = countBelow(keys, span.to) - (children === null ? 1 : 0)
    for (let step = 0; step <= high - low && found.length < span.limit; step++) {
      const at = span.isBackwards ? high - step : low + step
      if (children === null) found.push({ key: keys[at] as string, value: values[at] as string })
      else this.#collect(this.#child(page, at), span, found)
    }
  }

  #child({ children, values }: Page, at: number): Page {
    const number = children?.[at] as number
    return this.#cache.get(number) ?? this.#read(number, values[at] as string)
  }

  #read(number: number, checksum: string): Page {
    const key = derivedKeys.page(number)
    const bytes = this.#recordReader.get(key)
    if (bytes === undefined) throw this.#recordReader.damaged(key, 'is missing')
    if (computeChecksum(bytes) !== checksum)
      throw this.#recordReader.damaged(key, 'is not what was written')
    const [keys, values, children] = JSON.parse(utf8.decode(bytes)) as StoredPage
    const page = { number, keys, values, children, bytes: bytes.length }
    this.#cache.add(number, page)
    return page
  }

  #newPage(keys: string[], values: string[], children: number[] | null): Page {
    this.#pages += 1
    const page = { number: this.#pages, keys, values, children, bytes: 0 }
    this.#cache.change(page.number, page)
    return page
  }

  #remove({ number }: Page): void {
    this.#cache.delete(number)
    if (this.#recordReader.isStored) this.#removed.push(number)
  }
}

type StoredPage = readonly [Page['keys'], Page['values'], Page['children']]

const utf8 = new TextDecoder()

export const computeChecksum = (bytes: Uint8Array): string =>
  sha256Hex(bytes).slice(0, checksumDigits)

function countUpTo(keys: readonly string[], key: string): number {
  let low = 0
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((keys[middle] as string) <= key) low = middle + 1
    else high = middle
  }
  return low
}

function countBelow(keys: readonly string[], key: string): number {
  const count = countUpTo(keys, key)
  return count > 0 && keys[count - 1] === key ? count - 1 : count
}

/** Returns the shortest string above `left` that is not above `right`. */
function between(left: string, right: string): string {
  return right.slice(0, commonLength(left, right) + 1)
}

export function commonLength(one: string, other: string): number {
  let length = 0
  while (length < one.length && one.charCodeAt(length) === other.charCodeAt(length)) length++
  return length
}
