/**
 * Maps each page to the location of its newest version. It is a hash table with linear probing in one buffer. A slot
 * takes 20 bytes outside the heap, so half a million pages give the garbage collector no work.
 */

export interface PageLocation {
  /** The file number and offset, combined as in page-files.ts. */
  readonly position: number
  readonly length: number
}

const slotsMin = 1024
const loadMax = 0.8
const loadAfterRebuild = 0.5

/**
 * A slot holds an f64 id, an f64 position and a u32 length side by side, so a lookup misses the processor's cache once.
 * Id 0 marks a free slot. Length 0 marks a deleted page, whose slot is freed at the next rebuild.
 */
const slotBytes = 20
const positionAt = 8
const lengthAt = 16

export class PageIndex {
  #slots: number
  #table: DataView
  #usedSlots = 0
  #pages = 0
  #bytes = 0

  /** `slots` is the initial capacity. The table grows when needed. */
  constructor(slots = 0) {
    this.#slots = Math.max(slotsMin, Math.ceil(slots))
    // Fresh memory that is read before it is written costs two page faults instead of one.
    this.#table = new DataView(new Uint8Array(this.#slots * slotBytes).fill(0).buffer)
  }

  /** The total size of all live pages. */
  get bytes(): number {
    return this.#bytes
  }

  get(id: number): PageLocation | undefined {
    const at = this.#find(id)
    const length = this.#table.getUint32(at + lengthAt)
    return length === 0 ? undefined : { position: this.#table.getFloat64(at + positionAt), length }
  }

  /** `id` must be a positive safe integer. A length of 0 deletes the page. */
  set(id: number, position: number, length: number): void {
    const table = this.#table
    const at = this.#find(id)
    const before = table.getUint32(at + lengthAt)
    if (table.getFloat64(at) === 0) this.#usedSlots += 1
    this.#pages += Math.sign(length) - Math.sign(before)
    this.#bytes += length - before
    table.setFloat64(at, id)
    table.setFloat64(at + positionAt, position)
    table.setUint32(at + lengthAt, length)
    if (this.#usedSlots > loadMax * this.#slots) this.#rebuild()
  }

  /** Returns the ids of the pages whose position is at least `from` and below `to`. */
  within(from: number, to: number): number[] {
    const table = this.#table
    const found: number[] = []
    for (let at = 0; at < this.#slots * slotBytes; at += slotBytes) {
      const position = table.getFloat64(at + positionAt)
      if (position < from || position >= to || table.getUint32(at + lengthAt) === 0) continue
      found.push(table.getFloat64(at))
    }
    return found
  }

  /** Returns the offset of the slot that has this id, or of the free slot where it would go. */
  #find(id: number): number {
    const mixed = Math.imul(id ^ Math.imul(id / 2 ** 32, 0x85ebca6b), 0x9e3779b1)
    const hash = Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b) >>> 0
    // Scaling keeps the order of the slots at every size, so a rebuild writes the new table from front to back.
    let slot = Math.floor((hash / 2 ** 32) * this.#slots)
    for (;;) {
      const held = this.#table.getFloat64(slot * slotBytes)
      if (held === 0 || held === id) return slot * slotBytes
      slot = slot + 1 === this.#slots ? 0 : slot + 1
    }
  }

  #rebuild(): void {
    const old = this.#table
    const rebuilt = new PageIndex(this.#pages / loadAfterRebuild)
    for (let at = 0; at < this.#slots * slotBytes; at += slotBytes) {
      const length = old.getUint32(at + lengthAt)
      if (length > 0) rebuilt.set(old.getFloat64(at), old.getFloat64(at + positionAt), length)
    }
    this.#slots = rebuilt.#slots
    this.#table = rebuilt.#table
    this.#usedSlots = this.#pages
  }
}
