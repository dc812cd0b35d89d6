/**
 * Writes canonical JSON directly as bytes. Every log entry produces several kilobytes of it, in state rows and audit
 * records with unsorted keys. A writer that builds a string takes twice as long for a value of 1 MB, which holds a node
 * up for nearly an election timeout.
 */
import { caches } from '../../base/caches.js'
import { CountersignError } from '../../base/errors.js'
import { compareCodeUnits, isWellFormed, type Json, type JsonObject } from './json.js'

const usualBytes = 64 * 1024
let out = new Uint8Array(usualBytes)

/** The result is valid until the next call. Throws VALUE_NOT_CANONICAL if the value is not I-JSON. */
export function writeCanonical(value: Json, depthMax: number): Uint8Array {
  const end = writeValue(value, depthMax, 0)
  const bytes = out.subarray(0, end)
  if (out.length > usualBytes) out = new Uint8Array(usualBytes)
  return bytes
}

/**
 * Returns the canonical text if `JSON.stringify` gives it, as for most parsed values, and otherwise null. A reader
 * verifies its receipts before V8 has optimised the functions below, and decodes them twice as fast this way. A property
 * test demands that both ways give the same text.
 */
export function stringifySorted(value: Json, depthMax: number): string | null {
  const text = isSorted(value, depthMax) ? JSON.stringify(value) : null
  return text?.includes(surrogateEscape) === false ? text : null
}

/** A lone surrogate is the only thing that JSON.stringify writes as such an escape. */
const surrogateEscape = '\\ud'

/** Reports whether the value is plain JSON within the limits, and each object has its keys in canonical order. */
function isSorted(value: Json | undefined, depthLeft: number): boolean {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return true
  if (typeof value === 'number') return isNumberInRange(value)
  if (typeof value !== 'object' || depthLeft === 0 || 'toJSON' in value) return false
  if (isList(value)) return value.findIndex((each) => !isSorted(each, depthLeft - 1)) < 0
  const names = Object.keys(value)
  for (let i = 0; i < names.length; i++) {
    const name = names[i] as string
    if (i > 0 && name < (names[i - 1] as string)) return false
    if (!isSorted(value[name], depthLeft - 1)) return false
  }
  return Object.getPrototypeOf(value) === Object.prototype
}

/** Each write function starts at offset `at` and returns the end offset. */
function writeValue(value: Json | undefined, depthLeft: number, at: number): number {
  if (typeof value === 'string') return writeString(value, at)
  if (typeof value === 'number') {
    if (!isNumberInRange(value)) throw notIJson('a number is beyond 2^53-1; write it as a string')
    // ECMAScript's shortest form is what RFC 8785 3.2.2.3 asks for; -0 becomes 0.
    return writeAscii(String(value), at)
  }
  if (value === null || typeof value === 'boolean') return writeAscii(String(value), at)
  if (typeof value !== 'object') throw notIJson(`a ${typeof value} is not JSON`)
  if (depthLeft === 0) throw notIJson('arrays and objects are nested too deep')
  return isList(value) ? writeList(value, depthLeft - 1, at) : writeObject(value, depthLeft - 1, at)
}

function writeList(values: readonly Json[], depthLeft: number, from: number): number {
  let at = writeByte(openBracket, from)
  for (let i = 0; i < values.length; i++) {
    if (i > 0) at = writeByte(comma, at)
    // A hole in a sparse array reads as undefined and is refused.
    at = writeValue(values[i], depthLeft, at)
  }
  return writeByte(closeBracket, at)
}

function writeObject(members: JsonObject, depthLeft: number, from: number): number {
  const names = inOrder(Object.keys(members))
  let at = writeByte(openBrace, from)
  for (let i = 0; i < names.length; i++) {
    const name = names[i] as string
    if (i > 0) at = writeByte(comma, at)
    at = writeValue(members[name], depthLeft, writeByte(colon, writeString(name, at)))
  }
  return writeByte(closeBrace, at)
}

/** Above this length, V8's native functions are faster than the loop. */
const loopedLengthMax = 256

function writeString(text: string, from: number): number {
  const { length } = text
  if (length > loopedLengthMax) return writeAnyString(text, from)
  const bytes = withRoom(from + length + 2)
  let at = from
  bytes[at++] = quote
  for (let i = 0; i < length; i++) {
    const unit = text.charCodeAt(i)
    const isPlain = unit >= 0x20 && unit < 0x80 && unit !== quote && unit !== backslash
    if (!isPlain) return writeAnyString(text, from)
    bytes[at++] = unit
  }
  bytes[at++] = quote
  return at
}

const encoder = new TextEncoder()
/** The most UTF-8 bytes that one UTF-16 code unit needs. */
const utf8BytesMax = 3

function writeAnyString(text: string, at: number): number {
  const quoted = JSON.stringify(text)
  if (quoted.includes(surrogateEscape)) checkWellFormed(text)
  const bytes = withRoom(at + utf8BytesMax * quoted.length)
  return at + encoder.encodeInto(quoted, bytes.subarray(at)).written
}

function writeAscii(text: string, at: number): number {
  const bytes = withRoom(at + text.length)
  for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i)
  return at + text.length
}

function writeByte(byte: number, at: number): number {
  withRoom(at + 1)[at] = byte
  return at + 1
}

function withRoom(length: number): Uint8Array {
  if (length > out.length) {
    const larger = new Uint8Array(2 * length)
    larger.set(out)
    out = larger
  }
  return out
}

const quote = 0x22
const comma = 0x2c
const colon = 0x3a
const openBracket = 0x5b
const backslash = 0x5c
const closeBracket = 0x5d
const openBrace = 0x7b
const closeBrace = 0x7d

interface Order {
  readonly given: readonly string[]
  readonly sorted: readonly string[]
}

/**
 * Caches sorted key lists by their first key. Our own objects repeat the same keys, and sorting them costs as much as
 * writing the values. The cache is bounded, because users choose keys too.
 */
const knownOrders = caches.bounded<string, readonly Order[]>(500, (orders) => orders.length)
const ordersPerKeyMax = 64
const knownNamesLengthMax = 256

function inOrder(given: readonly string[]): readonly string[] {
  const first = given[0]
  if (first === undefined) return given
  const known = knownOrders.get(first) ?? []
  for (let i = 0; i < known.length; i++) {
    const order = known[i] as Order
    if (isSameList(order.given, given)) return order.sorted
  }
  // Check keys before any value, always in this order: the audit log may record which error came first.
  for (const name of given) checkWellFormed(name)
  const sorted = given.toSorted(compareCodeUnits)
  if (given.join().length <= knownNamesLengthMax) {
    // A user can choose many lists with the same first key, and each lookup goes through all of them.
    knownOrders.set(first, [...known.slice(1 - ordersPerKeyMax), { given, sorted }])
  }
  return sorted
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

function isList(value: readonly Json[] | JsonObject): value is readonly Json[] {
  return Array.isArray(value)
}

/** NaN fails the comparison too. */
function isNumberInRange(value: number): boolean {
  return Math.abs(value) <= Number.MAX_SAFE_INTEGER
}

function checkWellFormed(text: string): void {
  if (!isWellFormed(text)) throw notIJson('a string has a lone surrogate')
}

function notIJson(message: string): CountersignError {
  return new CountersignError('VALUE_NOT_CANONICAL', message)
}
