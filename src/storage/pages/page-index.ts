/**
 * Maps each page to the location of its newest version. It is a hash table with linear probing in typed arrays. A slot
 * takes 20 bytes outside the heap, so half a million pages give the garbage collector no work.
 */

export interface PageLocation {
  /** The file number and offset, combined as in page-files.ts. */
  readonly position: number
  readonly length: number
}

const slotsMin = 1024
const loadMax = 0.8

export class PageIndex {
  /** 0 marks a free slot. */
  #ids = new Float64Array(slotsMin)
  #positions = new Float64Array(slotsMin)
  /** 0 marks a deleted page, whose slot is freed at the next rebuild. */
  #lengths = new Uint32Array(slotsMin)
  #usedSlots = 0
  #pages = 0
  #bytes = 0

  /** The total size of all live pages. */
  get bytes(): number {
    return this.#bytes
  }

  get(id: number): PageLocation | undefined {
    const slot = this.#slotOf(id)
    const length = this.#lengths[slot] as number
    return length === 0 ? undefined : { position: this.#positions[slot] as number, length }
  }

  /** `id` must be a positive safe integer. A length of 0 deletes the page. */
  set(id: number, position: number, length: number): void {
    const slot = this.#slotOf(id)
    const before = this.#lengths[slot] as number
    if (this.#ids[slot] === 0) this.#usedSlots += 1
    this.#pages += Math.sign(length) - Math.sign(before)
    this.#bytes += length - before
    this.#ids[slot] = id
    this.#positions[slot] = position
    this.#lengths[slot] = length
    if (this.#usedSlots > loadMax * this.#ids.length) this.#rebuild()
  }

  /** Returns the ids of the pages whose position is at least `from` and below `to`. */
  within(from: number, to: number): number[] {
    const found: number[] = []
    for (let slot = 0; slot < this.#ids.length; slot += 1) {
      const position = this.#positions[slot] as number
      if (position < from || position >= to || this.#lengths[slot] === 0) continue
      found.push(this.#ids[slot] as number)
    }
    return found
  }

  /** Returns the slot that has this id, or the free slot where it would go. */
  #slotOf(id: number): number {
    const ids = this.#ids
    const mask = ids.length - 1
    const mixed = Math.imul(id ^ Math.imul(id / 2 ** 32, 0x85ebca6b), 0x9e3779b1)
    let slot = (mixed ^ (mixed >>> 15)) & mask
    while (ids[slot] !== 0 && ids[slot] !== id) slot = (slot + 1) & mask
    return slot
  }

  #rebuild(): void {
    const [ids, positions, lengths] = [this.#ids, this.#positions, this.#lengths]
    const slots = this.#pages > ids.length / 2 ? 2 * ids.length : ids.length
    this.#ids = new Float64Array(slots)
    this.#positions = new Float64Array(slots)
    this.#lengths = new Uint32Array(slots)
    this.#usedSlots = this.#pages
    for (let old = 0; old < ids.length; old += 1) {
      if (lengths[old] === 0) continue
      const slot = this.#slotOf(ids[old] as number)
      this.#ids[slot] = ids[old] as number
      this.#positions[slot] = positions[old] as number
      this.#lengths[slot] = lengths[old] as number
    }
  }
}
