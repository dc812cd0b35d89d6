/**
 * Layout of a snapshot file. Integers are big-endian; a block is
 *
 *   kind u8, number u64, length u32, content, SHA-256("snapshot block", all of that)
 *
 * | block | number    | content                                                             |
 * |-------|-----------|---------------------------------------------------------------------|
 * | head  | 0         | format u8, clusterId 32, index u64, term u64, chain 32,             |
 * |       |           | stateDigest 32, configurationIndex u64, voters, outgoing, learners  |
 * |       |           | (u32 count, then text each), target (u8: known, then as these)      |
 * | part  | 1, 2, ... | 256 KiB of the record stream; the last part is shorter              |
 * | end   | last + 1  | SHA-256("snapshot", digests of all blocks before)                   |
 *
 * The head of an increment (increments.ts) has format 2, and ends with the index u64 and the stateDigest 32 of the
 * snapshot that it follows.
 *
 * The record stream is: key length u32, key as UTF-16 big-endian, value length u32, value; keys in
 * code-unit order. Equal states give equal files, so a transfer can resume from another peer. The
 * digest of the end block covers every byte before it, and serves as the digest of the file.
 *
 * Why blocks: with a single digest at the end, damage would show only after the last byte, and a transfer could not
 * resume. A copy of the LevelDB files would differ between nodes.
 */
import type { Configuration, LogIndex, Term } from '../../../core/raft/index.js'
import { sha256 } from '../../../core/signing/index.js'
import { FieldReader, FieldWriter } from '../fields.js'
import { textOfRecordKey } from '../keys.js'
import type { SnapshotHead, SnapshotInfo } from './snapshot-store.js'

const partBytesMax = 256 * 1024
/** Ample for a configuration, which names at most a few dozen nodes. */
const headBytesMax = 64 * 1024
const frameBytes = 13
const digestBytes = 32
const formats = { whole: 1, increment: 2 } as const
const blockLabel = Buffer.from('snapshot block')

const blockKinds = ['head', 'part', 'end'] as const
type BlockKind = (typeof blockKinds)[number]

interface Block {
  readonly kind: BlockKind
  readonly number: number
  readonly content: Buffer
  readonly digest: Buffer
  /** The whole encoded block. */
  readonly bytes: Buffer
}

export function encodeBlock(kind: BlockKind, number: number, content: Uint8Array): Block {
  const head = new FieldWriter().u8(blockKinds.indexOf(kind)).u64(number).u32(content.length).take()
  // The content is copied only once, into a buffer that is both hashed and written.
  const digestAt = blockLabel.length + frameBytes + content.length
  const labelled = Buffer.concat([blockLabel, head, content], digestAt + digestBytes)
  const digest = Buffer.from(sha256(labelled.subarray(0, digestAt)))
  labelled.set(digest, digestAt)
  const bytes = labelled.subarray(blockLabel.length)
  return { kind, number, content: bytes.subarray(frameBytes, -digestBytes), digest, bytes }
}

type ReadBlock =
  | { readonly kind: 'block'; readonly block: Block }
  /** The block is incomplete, and needs `missing` more bytes. */
  | { readonly kind: 'short'; readonly missing: number }
  | { readonly kind: 'bad'; readonly why: string }

/** Parses the block at the start of `bytes`, which must have the block number `number`. */
function readBlock(bytes: Buffer, number: number): ReadBlock {
  if (bytes.length < frameBytes) return { kind: 'short', missing: frameBytes - bytes.length }
  const reader = new FieldReader(bytes.subarray(0, frameBytes))
  const kind = blockKinds[reader.u8()]
  const found = reader.u64()
  const length = reader.u32()
  const max = kind === 'part' ? partBytesMax : kind === 'head' ? headBytesMax : digestBytes
  if (
    kind === undefined ||
    found !== number ||
    length > max ||
    (kind === 'head') !== (number === 0)
  )
    return { kind: 'bad', why: `block ${number} has no valid header` }
  const size = frameBytes + length + digestBytes
  if (bytes.length < size) return { kind: 'short', missing: size - bytes.length }
  const whole = bytes.subarray(0, size)
  const frame = whole.subarray(0, size - digestBytes)
  const digest = whole.subarray(size - digestBytes)
  if (!digest.equals(digestOf(frame))) {
    return { kind: 'bad', why: `block ${number} does not match its digest` }
  }
  return {
    kind: 'block',
    block: { kind, number, content: frame.subarray(frameBytes), digest, bytes: whole },
  }
}

function digestOf(frame: Uint8Array): Buffer {
  return Buffer.from(sha256(blockLabel, frame))
}

/** Returns the content of the end block: a digest over the digests of all earlier blocks. */
export function totalOf(digests: readonly Uint8Array[]): Buffer {
  return Buffer.from(sha256(Buffer.from('snapshot'), Buffer.concat(digests)))
}

export function encodeHead(head: SnapshotHead): Buffer {
  const { configuration, follows } = head
  const writer = new FieldWriter()
    .u8(follows === undefined ? formats.whole : formats.increment)
    .hex(head.clusterId, 32)
    .u64(head.index)
    .u64(head.term)
    .hex(head.chain, 32)
    .hex(head.stateDigest, 32)
    .u64(head.configurationIndex)
  for (const ids of [configuration.voters, configuration.outgoing, configuration.learners]) {
    writeIds(writer, ids)
  }
  writer.u8(configuration.target === null ? 0 : 1)
  if (configuration.target !== null) writeIds(writer, configuration.target)
  if (follows !== undefined) writer.u64(follows.index).hex(follows.stateDigest, 32)
  return writer.take()
}

function decodeHead(content: Uint8Array): SnapshotHead | null {
  const reader = new FieldReader(content)
  const format = reader.u8()
  if (format !== formats.whole && format !== formats.increment) return null
  const clusterId = reader.hex(32)
  const index = reader.u64() as LogIndex
  const term = reader.u64() as Term
  const chain = reader.hex(32)
  const stateDigest = reader.hex(32)
  const configurationIndex = reader.u64() as LogIndex
  const configuration: Configuration = {
    voters: readIds(reader),
    outgoing: readIds(reader),
    learners: readIds(reader),
    target: reader.u8() === 0 ? null : readIds(reader),
  }
  const head = {
    clusterId,
    index,
    term,
    chain,
    stateDigest,
    configurationIndex,
    configuration,
    ...(format === formats.increment && {
      follows: { index: reader.u64(), stateDigest: reader.hex(32) },
    }),
  }
  return reader.ended() ? head : null
}

function writeIds(writer: FieldWriter, ids: readonly string[]): void {
  writer.u32(ids.length)
  for (const id of ids) writer.text(id)
}

function readIds(reader: FieldReader): readonly string[] {
  const count = reader.u32()
  const ids: string[] = []
  // Each id takes at least one byte, so the maximum size of the head bounds a corrupt count.
  for (let at = 0; at < Math.min(count, headBytesMax); at += 1) ids.push(reader.text())
  return ids
}

export type SnapshotRecord = readonly [key: string, value: Uint8Array]

/**
 * Splits records into parts of exactly {@link partBytesMax} bytes, except for a shorter last one. Each part is valid
 * only until the next is requested.
 */
export async function* partsOf(records: AsyncIterable<SnapshotRecord>): AsyncIterable<Buffer> {
  let buffer = Buffer.allocUnsafeSlow(2 * partBytesMax)
  let used = 0
  for await (const [key, value] of records) {
    const end = used + 4 + 2 * key.length + 4 + value.length
    if (end > buffer.length) buffer = Buffer.concat([buffer.subarray(0, used)], end)
    used = buffer.writeUInt32BE(2 * key.length, used)
    for (let at = 0; at < key.length; at += 1) used = buffer.writeUInt16BE(key.charCodeAt(at), used)
    buffer.set(value, buffer.writeUInt32BE(value.length, used))
    used = end
    if (used < partBytesMax) continue
    const whole = used - (used % partBytesMax)
    for (let at = 0; at < whole; at += partBytesMax) yield buffer.subarray(at, at + partBytesMax)
    used = buffer.copy(buffer, 0, whole, used)
  }
  if (used > 0) yield buffer.subarray(0, used)
}

/** Yields the records in batches as their parts arrive. Yields null if the stream ends inside a record. */
export async function* recordsOf(
  parts: AsyncIterable<Uint8Array>,
): AsyncIterable<readonly SnapshotRecord[] | null> {
  let rest: Buffer = Buffer.alloc(0)
  let pieces: Uint8Array[] = []
  let pieceBytes = 0
  let needed = 4
  for await (const part of parts) {
    pieces.push(part)
    pieceBytes += part.length
    // Concatenate a record that spans many parts only once, when it is complete.
    if (rest.length + pieceBytes < needed) continue
    const taken = takeRecords(Buffer.concat([rest, ...pieces]))
    pieces = []
    pieceBytes = 0
    rest = taken.rest
    needed = taken.needed
    if (taken.records.length > 0) yield taken.records
  }
  if (rest.length + pieceBytes > 0) yield null
}

/** The returned values are views into `bytes`, which must not be modified afterwards. */
function takeRecords(bytes: Buffer): {
  readonly records: readonly SnapshotRecord[]
  readonly rest: Buffer
  /** The bytes needed for the next record, as far as its length fields are known. */
  readonly needed: number
} {
  const records: SnapshotRecord[] = []
  let at = 0
  for (;;) {
    const left = bytes.length - at
    const keyAt = at + 4
    const valueAt = left < 4 ? Infinity : keyAt + bytes.readUInt32BE(at) + 4
    const end = valueAt > bytes.length ? Infinity : valueAt + bytes.readUInt32BE(valueAt - 4)
    if (end > bytes.length) {
      const needed = left < 4 ? 4 : (end === Infinity ? valueAt : end) - at
      return { records, rest: bytes.subarray(at), needed }
    }
    records.push([
      textOfRecordKey(bytes.subarray(keyAt, valueAt - 4)),
      bytes.subarray(valueAt, end),
    ])
    at = end
  }
}

/** Verifies the blocks of one snapshot in order, and reports when they form a complete file. */
export class SnapshotScan {
  #head: SnapshotHead | null = null
  #digests: Uint8Array[] = []
  #bytes = 0
  #digest: string | null = null

  get bytes(): number {
    return this.#bytes
  }

  /** Null until the end block is accepted. */
  get info(): SnapshotInfo | null {
    if (this.#head === null || this.#digest === null) return null
    return { ...this.#head, size: this.#bytes, digest: this.#digest }
  }

  /**
   * Accepts the block at the start of `bytes` if it is intact and comes next. Otherwise returns how many bytes are
   * `missing`, or `why` it is invalid.
   */
  take(
    bytes: Buffer,
  ): { readonly block: Block } | { readonly missing: number } | { readonly why: string } {
    if (this.#digest !== null) return { why: 'has extra data after its end' }
    const read = readBlock(bytes, this.#digests.length)
    if (read.kind === 'bad') return { why: read.why }
    if (read.kind === 'short') return { missing: read.missing }
    const { block } = read
    if (block.kind === 'head') {
      this.#head = decodeHead(block.content)
      if (this.#head === null) return { why: 'has a header in an unknown format' }
    }
    if (block.kind === 'end') {
      if (!block.content.equals(totalOf(this.#digests)))
        return { why: 'has lost or changed blocks' }
      this.#digest = block.digest.toString('hex')
    }
    // A view would keep the whole block in memory, and a small Buffer 8 KiB of Node's pool.
    this.#digests.push(new Uint8Array(block.digest))
    this.#bytes += block.bytes.length
    return { block }
  }
}

/** Reads a snapshot's info from its first and last block only. Returns null if either is damaged. */
export async function infoAtEnds(
  file: { read(position: number, length: number): Promise<Buffer> },
  size: number,
): Promise<SnapshotInfo | null> {
  const first = readBlock(await file.read(0, frameBytes + headBytesMax + digestBytes), 0)
  if (first.kind !== 'block') return null
  const endBytes = frameBytes + 2 * digestBytes
  const parts = Math.ceil((size - first.block.bytes.length - endBytes) / readAheadBytes)
  const last = readBlock(await file.read(Math.max(0, size - endBytes), endBytes), parts + 1)
  const head = decodeHead(first.block.content)
  if (head === null || last.kind !== 'block' || last.block.kind !== 'end') return null
  return { ...head, size, digest: last.block.digest.toString('hex') }
}

/** Yields the blocks of a file, one per read, up to the end block, the first damage or the end of the file. */
export async function* blocksOf(
  file: { read(position: number, length: number): Promise<Buffer> },
  scan: SnapshotScan,
): AsyncIterable<Block | { readonly why: string }> {
  let length = readAheadBytes
  while (scan.info === null) {
    const bytes = await file.read(scan.bytes, length)
    const taken = scan.take(bytes)
    if ('missing' in taken) {
      if (bytes.length < length) {
        yield { why: 'ends too early' }
        return
      }
      length += taken.missing
      continue
    }
    yield 'block' in taken ? taken.block : taken
    if ('why' in taken) return
  }
}

/** The size of a full part with its framing. */
const readAheadBytes = frameBytes + partBytesMax + digestBytes
