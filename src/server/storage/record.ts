/**
 * Layout of every stored record, in one place. Integers are big-endian, `text` is a length byte
 * and UTF-8, `seal` is SHA-256 over label and content (fields.ts).
 *
 * | record        | fields                                                                       |
 * |---------------|------------------------------------------------------------------------------|
 * | entry         | format u8, index u64, term u64, kind u8, length u32, payload, digest, chain  |
 * | hard state    | format u8, generation u64, term u64, votedFor text, commit u64,              |
 * |               | firstIndex u64, lastIndex u64, lastTerm u64, lastChain 32, seal              |
 * | anchor        | format u8, index u64, term u64, chain 32,                                    |
 * |               | after a compaction: snapshot index u64 and digest 32, seal                   |
 * | identity      | format u8, clusterId 32, nodeId text, incarnation 16, seal                   |
 * | applied point | format u8, index u64, term u64, digest 32, seal                              |
 * | settled point | format u8, index u64, seal                                                   |
 * | step          | format u8, from u64, to u64, seal                                            |
 * | guard slot    | format u8, generation u64, clusterId 32, incarnation 16, term u64,           |
 * |               | votedFor text, lastIndex u64, lastTerm u64, lastChain 32, zeros to 480, seal |
 *
 * An entry's digest is SHA-256(index, term, kind, length, payload) and its chain value
 * SHA-256(chain before, digest). A wrong digest means a corrupt entry. A correct digest with a wrong
 * chain value means a missing or replaced neighbour. Equal logs have equal chains on every node.
 */
import type { Entry, EntryKind, LogIndex, Term } from '../../core/raft/index.js'
import { sha256, sha256Latin1 } from '../../core/signing/index.js'
import { FieldReader, FieldWriter, readU64, seal, unseal } from './fields.js'
import type { AppliedPoint, StoreStep } from './state-store.js'

export const storeFormat = 1

export interface StoreIdentity {
  /** The digest of the genesis: 32 bytes in hex. */
  readonly clusterId: string
  readonly nodeId: string
  /** 16 bytes in hex. A node with a replaced disk has a new incarnation. */
  readonly incarnation: string
}

/** The vote and the end of the log, which must never silently revert. */
export interface LogHead {
  /** Incremented with each batch, so the higher generation is the newer record. */
  readonly generation: number
  readonly term: number
  readonly votedFor: string | null
  readonly lastIndex: number
  readonly lastTerm: number
  readonly lastChain: Buffer
}

export interface HardStateRecord extends LogHead {
  readonly commit: number
  readonly firstIndex: number
}

export interface GuardRecord extends LogHead {
  readonly clusterId: string
  readonly incarnation: string
}

export interface ChainPoint {
  readonly index: number
  readonly term: number
  readonly chain: Buffer
}

/** The position before the first stored entry. Its index is 0 until the log is compacted. */
export interface Anchor extends ChainPoint {
  /** The snapshot that covered the compacted entries, or null at index 0. A later snapshot may have replaced it. */
  readonly snapshot: { readonly index: number; readonly digest: string } | null
}

const entryKinds = ['noop', 'command', 'configuration'] as const satisfies readonly EntryKind[]

export function chainStart(clusterId: string): Buffer {
  return Buffer.from(sha256(Buffer.from('countersign raft log'), Buffer.from(clusterId, 'hex')))
}

export function chainAfter(previous: Uint8Array, digest: Uint8Array): Buffer {
  return bufferOver(sha256(previous, digest))
}

function bufferOver({ buffer, byteOffset, byteLength }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength)
}

export function entryDigest(entry: Entry): Uint8Array {
  return sha256(entryHead(entry), entry.payload)
}

export function encodeEntry(
  entry: Entry,
  chainBefore: Uint8Array,
): { value: Buffer; chain: Buffer } {
  const payloadEnd = 1 + entryHeadBytes + entry.payload.length
  const value = Buffer.allocUnsafe(payloadEnd + 64)
  value[0] = storeFormat
  value.set(entryHead(entry), 1)
  value.set(entry.payload, 1 + entryHeadBytes)
  const digest = sha256(value.subarray(1, payloadEnd))
  const chain = chainAfter(chainBefore, digest)
  value.set(digest, payloadEnd)
  value.set(chain, payloadEnd + 32)
  return { value, chain }
}

export type DecodedEntry = EntryRecord | { readonly kind: 'bad'; readonly why: string }

const hashBytes = 32
const chainInput = new Uint8Array(2 * hashBytes)

/** A stored entry that matches its digest. A start holds thousands, so the hashes get a Buffer only on demand. */
class EntryRecord {
  readonly kind = 'ok'
  readonly entry: Entry
  readonly bytes: Buffer

  constructor(entry: Entry, bytes: Buffer) {
    this.entry = entry
    this.bytes = bytes
  }

  get digest(): Buffer {
    return this.bytes.subarray(-2 * hashBytes, -hashBytes)
  }

  get chain(): Buffer {
    return this.bytes.subarray(-hashBytes)
  }

  /** Checks the link to the entry before. `before` is that entry's chain value, or its record, which ends with it. */
  continues(before: Uint8Array): boolean {
    const chainAt = this.bytes.length - hashBytes
    for (let at = 0; at < hashBytes; at += 1) {
      chainInput[at] = before[before.length - hashBytes + at] as number
      chainInput[hashBytes + at] = this.bytes[chainAt - hashBytes + at] as number
    }
    return hasHashAt(this.bytes, chainAt, chainInput)
  }
}

function hasHashAt(bytes: Uint8Array, offset: number, input: Uint8Array): boolean {
  const hash = sha256Latin1(input)
  for (let at = 0; at < hashBytes; at += 1) {
    if (bytes[offset + at] !== hash.charCodeAt(at)) return false
  }
  return true
}

/** Reads the fields in place, because every entry of the log is decoded at startup. */
export function decodeEntry(index: number, bytes: Buffer): DecodedEntry {
  const format = bytes[0] ?? 0
  if (format !== storeFormat) return { kind: 'bad', why: `has format ${format}` }
  const payloadAt = 1 + entryHeadBytes
  const payloadEnd = payloadAt + (bytes.length < payloadAt ? 0 : bytes.readUInt32BE(payloadAt - 4))
  if (bytes.length !== payloadEnd + 64) return { kind: 'bad', why: 'has the wrong length' }
  const storedIndex = readU64(bytes, 1)
  const term = readU64(bytes, 9)
  const kind = entryKinds[bytes[17] ?? 0]
  if (!Number.isSafeInteger(storedIndex) || !Number.isSafeInteger(term)) {
    return { kind: 'bad', why: 'has an impossible index or term' }
  }
  if (kind === undefined) return { kind: 'bad', why: 'has an unknown kind' }
  if (storedIndex !== index) return { kind: 'bad', why: `says it is entry ${storedIndex}` }
  const payload = bytes.subarray(payloadAt, payloadEnd)
  if (!hasHashAt(bytes, payloadEnd, bytes.subarray(1, payloadEnd))) {
    return { kind: 'bad', why: 'does not match its digest' }
  }
  const entry: Entry = { index: index as LogIndex, term: term as Term, kind, payload }
  return new EntryRecord(entry, bytes)
}

const entryHeadBytes = 21

function entryHead(entry: Entry): Buffer {
  const kind = entryKinds.indexOf(entry.kind)
  return new FieldWriter()
    .u64(entry.index)
    .u64(entry.term)
    .u8(kind)
    .u32(entry.payload.length)
    .take()
}

export function encodeHardState(record: HardStateRecord): Buffer {
  const content = new FieldWriter()
    .u8(storeFormat)
    .u64(record.generation)
    .u64(record.term)
    .text(record.votedFor ?? '')
    .u64(record.commit)
    .u64(record.firstIndex)
    .u64(record.lastIndex)
    .u64(record.lastTerm)
    .bytes(record.lastChain)
    .take()
  return seal('hard state', content)
}

export function decodeHardState(bytes: Uint8Array): HardStateRecord | null {
  const reader = openRecord('hard state', bytes)
  if (reader === null) return null
  const record = {
    generation: reader.u64(),
    term: reader.u64(),
    votedFor: reader.text() || null,
    commit: reader.u64(),
    firstIndex: reader.u64(),
    lastIndex: reader.u64(),
    lastTerm: reader.u64(),
    lastChain: reader.bytes(32),
  }
  return reader.ended() ? record : null
}

export function encodeAnchor(anchor: Anchor): Buffer {
  const { index, term, chain, snapshot } = anchor
  const writer = new FieldWriter().u8(storeFormat).u64(index).u64(term).bytes(chain)
  if (snapshot !== null) writer.u64(snapshot.index).hex(snapshot.digest, 32)
  return seal('anchor', writer.take())
}

export function decodeAnchor(bytes: Uint8Array): Anchor | null {
  const reader = openRecord('anchor', bytes)
  if (reader === null) return null
  const point = { index: reader.u64(), term: reader.u64(), chain: reader.bytes(32) }
  // The record ends here if the log was never compacted, as in directories from builds without compaction.
  if (reader.ended()) return { ...point, snapshot: null }
  const snapshot = { index: reader.u64(), digest: reader.hex(32) }
  return reader.ended() ? { ...point, snapshot } : null
}

export function encodeIdentity(identity: StoreIdentity): Buffer {
  const content = new FieldWriter()
    .u8(storeFormat)
    .hex(identity.clusterId, 32)
    .text(identity.nodeId)
    .hex(identity.incarnation, 16)
    .take()
  return seal('identity', content)
}

export function decodeIdentity(bytes: Uint8Array): StoreIdentity | null {
  const reader = openRecord('identity', bytes)
  if (reader === null) return null
  const identity = { clusterId: reader.hex(32), nodeId: reader.text(), incarnation: reader.hex(16) }
  return reader.ended() ? identity : null
}

export function encodeApplied(applied: AppliedPoint): Buffer {
  const content = new FieldWriter()
    .u8(storeFormat)
    .u64(applied.index)
    .u64(applied.term)
    .hex(applied.digest, 32)
    .take()
  return seal('applied', content)
}

export function decodeApplied(bytes: Uint8Array): AppliedPoint | null {
  const reader = openRecord('applied', bytes)
  if (reader === null) return null
  const applied = { index: reader.u64(), term: reader.u64(), digest: reader.hex(32) }
  return reader.ended() ? applied : null
}

/** Encodes the index up to which the state store is durable. */
export function encodeSettled(index: number): Buffer {
  return seal('settled', new FieldWriter().u8(storeFormat).u64(index).take())
}

export function decodeSettled(bytes: Uint8Array): number | null {
  const reader = openRecord('settled', bytes)
  if (reader === null) return null
  const index = reader.u64()
  return reader.ended() ? index : null
}

export function encodeStep({ from, to }: StoreStep): Buffer {
  return seal('step', new FieldWriter().u8(storeFormat).u64(from).u64(to).take())
}

export function decodeStep(bytes: Uint8Array): StoreStep | null {
  const reader = openRecord('step', bytes)
  if (reader === null) return null
  const step = { from: reader.u64(), to: reader.u64() }
  return reader.ended() ? step : null
}

export const guardSlotBytes = 512
const guardContentBytes = guardSlotBytes - 32

export function encodeGuardSlot(record: GuardRecord): Buffer {
  const content = new FieldWriter()
    .u8(storeFormat)
    .u64(record.generation)
    .hex(record.clusterId, 32)
    .hex(record.incarnation, 16)
    .u64(record.term)
    .text(record.votedFor ?? '')
    .u64(record.lastIndex)
    .u64(record.lastTerm)
    .bytes(record.lastChain)
    .take()
  return seal('guard', Buffer.concat([content, Buffer.alloc(guardContentBytes - content.length)]))
}

export function decodeGuardSlot(bytes: Uint8Array): GuardRecord | null {
  const reader = openRecord('guard', bytes)
  if (reader === null) return null
  return {
    generation: reader.u64(),
    clusterId: reader.hex(32),
    incarnation: reader.hex(16),
    term: reader.u64(),
    votedFor: reader.text() || null,
    lastIndex: reader.u64(),
    lastTerm: reader.u64(),
    lastChain: reader.bytes(32),
  }
}

function openRecord(label: string, bytes: Uint8Array): FieldReader | null {
  const content = unseal(label, bytes)
  if (content === null) return null
  const reader = new FieldReader(content)
  return reader.u8() === storeFormat ? reader : null
}
