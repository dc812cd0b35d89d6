/**
 * Reads selected fields of a JSON text and skips the rest. `JSON.parse` would build every value, and 8 MiB of tiny
 * values take hundreds of MiB. In skipped text, only strings and bracket depth are checked.
 */

/** The members to read from an object, and the selection for each item of a list. */
export interface JsonSelection {
  readonly members: {
    readonly name: string
    readonly bytes: Buffer
    readonly inner: JsonSelection
  }[]
  items?: JsonSelection
  /** If true, the value is returned as the Buffer of its text. */
  isText?: boolean
}

/** Fields are written as `spec.steps[].image`, where `[]` stands for each item of a list. */
export function selectionOf(
  fields: readonly string[],
  as: 'value' | 'text' = 'value',
): JsonSelection {
  const root: JsonSelection = { members: [] }
  for (const field of fields) {
    let selection = root
    for (const step of field.split('.')) {
      const name = step.replace('[]', '')
      const known = selection.members.find((member) => member.name === name)
      const inner: JsonSelection = known?.inner ?? { members: [] }
      if (known === undefined) selection.members.push({ name, bytes: Buffer.from(name), inner })
      selection = name === step ? inner : (inner.items ??= { members: [] })
    }
    if (as === 'text') selection.isText = true
  }
  return root
}

export class TooManyValues extends Error {
  override readonly name = 'TooManyValues'
}

/**
 * Returns the same as `JSON.parse`, without the members and items that are not selected. Throws SyntaxError, or {@link
 * TooManyValues} as soon as it has read more than `valuesMax` values.
 */
export function pickJson(text: Buffer, selection: JsonSelection, valuesMax: number): unknown {
  return new Picker(text, valuesMax).whole(selection)
}

/** Parses all of a text. Throws like {@link pickJson}, before it has built any value. */
export function parseBounded(text: Buffer, valuesMax: number): unknown {
  new Picker(text, valuesMax).countAll()
  return JSON.parse(text.toString('utf8'))
}

const quote = 0x22
const backslash = 0x5c
const comma = 0x2c
const colon = 0x3a
const openList = 0x5b
const closeList = 0x5d
const openObject = 0x7b
const closeObject = 0x7d
const end = -1

function isSpace(byte: number | undefined): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09
}

class Picker {
  readonly #text: Buffer
  #at = 0
  #valuesLeft: number

  constructor(text: Buffer, valuesMax: number) {
    this.#text = text
    this.#valuesLeft = valuesMax
  }

  whole(selection: JsonSelection): unknown {
    const value = this.#value(selection)
    if (this.#peek() !== end) throw this.#unexpected()
    return value
  }

  /** Each value but the outermost follows a comma or an opening bracket. */
  countAll(): void {
    while (this.#at < this.#text.length) {
      const byte = this.#text[this.#at]
      if (byte === comma || byte === openList || byte === openObject) this.#count()
      if (byte === quote) this.#skipString()
      else this.#at += 1
    }
  }

  /** The recursion depth is bounded by the selection, not by the text. */
  #value(selection: JsonSelection): unknown {
    this.#count()
    const first = this.#peek()
    const start = this.#at
    if (selection.isText === true) {
      this.#skipValue()
      return this.#text.subarray(start, this.#at)
    }
    if (first === openObject) return this.#object(selection)
    if (first === openList && selection.items !== undefined) return this.#list(selection.items)
    this.#skipValue()
    return first === openList ? [] : this.#parseFrom(start)
  }

  #object({ members }: JsonSelection): object {
    const object = Object.create(null) as Record<string, unknown>
    this.#at += 1
    if (this.#takes(closeObject)) return object
    do {
      const member = this.#member(members)
      this.#expect(colon)
      if (member === undefined) this.#skipValue()
      else object[member.name] = this.#value(member.inner)
    } while (this.#takes(comma))
    this.#expect(closeObject)
    return object
  }

  #list(items: JsonSelection): unknown[] {
    const list: unknown[] = []
    this.#at += 1
    if (this.#takes(closeList)) return list
    do list.push(this.#value(items))
    while (this.#takes(comma))
    this.#expect(closeList)
    return list
  }

  /** Reads a member name. It is decoded only if it has an escape, because an object can have a million names. */
  #member(members: JsonSelection['members']): JsonSelection['members'][number] | undefined {
    if (this.#peek() !== quote) throw this.#unexpected()
    const start = this.#at
    if (this.#skipString()) {
      this.#count()
      const name = this.#parseFrom(start)
      return members.find((member) => member.name === name)
    }
    const length = this.#at - start - 2
    for (const member of members) {
      if (member.bytes.length === length && this.#hasAt(start + 1, member.bytes)) return member
    }
    return undefined
  }

  #hasAt(start: number, bytes: Buffer): boolean {
    for (let n = 0; n < bytes.length; n++) if (this.#text[start + n] !== bytes[n]) return false
    return true
  }

  #skipValue(): void {
    const text = this.#text
    this.#peek()
    const start = this.#at
    let depth = 0
    while (this.#at < text.length) {
      const byte = text[this.#at]
      if (byte === quote) {
        this.#skipString()
        continue
      }
      if (byte === openList || byte === openObject) depth += 1
      else if (byte === closeList || byte === closeObject) {
        if (depth === 0) break
        depth -= 1
      } else if (depth === 0 && (byte === comma || isSpace(byte))) break
      this.#at += 1
    }
    if (depth > 0 || this.#at === start) throw this.#unexpected()
  }

  /** Returns true if the string has an escape. */
  #skipString(): boolean {
    const text = this.#text
    let hasEscape = false
    for (let at = this.#at + 1; at < text.length; at++) {
      const byte = text[at]
      if (byte === quote) {
        this.#at = at + 1
        return hasEscape
      }
      if (byte === backslash) {
        hasEscape = true
        at += 1
      }
    }
    throw this.#unexpected()
  }

  #parseFrom(start: number): unknown {
    return JSON.parse(this.#text.toString('utf8', start, this.#at))
  }

  /** Skips white space and returns the next byte. */
  #peek(): number {
    while (isSpace(this.#text[this.#at])) this.#at += 1
    return this.#text[this.#at] ?? end
  }

  #takes(byte: number): boolean {
    if (this.#peek() !== byte) return false
    this.#at += 1
    return true
  }

  #expect(byte: number): void {
    if (!this.#takes(byte)) throw this.#unexpected()
  }

  #count(): void {
    this.#valuesLeft -= 1
    if (this.#valuesLeft < 0) throw new TooManyValues()
  }

  #unexpected(): SyntaxError {
    return new SyntaxError(`The text is not JSON at byte ${this.#at}.`)
  }
}
