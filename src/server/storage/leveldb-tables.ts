/**
 * Checks the tables of a LevelDB store before LevelDB reads them. LevelDB does not verify table checksums by itself,
 * and some damage crashes the whole process in an assertion. Damage that is found first can be repaired like any other.
 *
 * The layout is in LevelDB's document "leveldb File format". Every block is followed by a type byte and the masked
 * CRC-32C of both. The footer points to the index and the metaindex, which point to all other blocks.
 */
import { join } from 'node:path'
import { crc32c } from './crc32c.js'
import { readWhole, type Files } from './files.js'

const footerBytes = 48
const magic = 0xdb4775248b80fb57n
const trailerBytes = 5
const compressedBySnappy = 1

const tableName = /^(\d+)\.(?:ldb|sst)$/

/**
 * Returns the damaged tables among those that belong to the store. The store may be open, and a table that is compacted
 * away meanwhile is not damage. `rest` is awaited after each table.
 */
export async function damagedTables(
  directory: string,
  files: Files,
  rest?: () => Promise<void>,
): Promise<readonly { readonly file: string; readonly problem: string }[]> {
  const damaged: { file: string; problem: string }[] = []
  const live = await liveTables(directory, files)
  for (const name of await files.list(directory)) {
    const number = tableName.exec(name)?.[1]
    if (number === undefined || live?.has(Number(number)) === false) continue
    const file = join(directory, name)
    const table = await readWhole(file, Infinity, files)
    const problem = table && problemOf(table)
    if (problem !== null) damaged.push({ file, problem })
    await rest?.()
  }
  return damaged
}

export async function tablesExceed(
  directory: string,
  files: Files,
  bytesMax: number,
): Promise<boolean> {
  let bytes = 0
  for (const name of await files.list(directory)) {
    if (!tableName.test(name)) continue
    const file = await files.open(join(directory, name), 'read')
    bytes += await file.size().finally(() => file.close())
    if (bytes > bytesMax) return true
  }
  return false
}

function problemOf(table: Buffer): string | null {
  if (table.length < footerBytes) return 'is shorter than its footer'
  const footer = table.subarray(table.length - footerBytes)
  if (footer.readBigUInt64LE(footerBytes - 8) !== magic) return 'has no valid footer'
  const reader = new VarintReader(footer)
  for (const name of ['metaindex', 'index']) {
    const block = soundBlock(table, reader.handle())
    const handles = block === null ? null : handlesIn(block)
    if (handles === null) return `has a damaged ${name}`
    const bad = handles.find((handle) => soundBlock(table, handle) === null)
    if (bad !== undefined) return `has a damaged block at byte ${bad.offset}`
  }
  return null
}

interface Handle {
  readonly offset: number
  readonly size: number
}

/** Returns the raw block with its type byte, or null if it does not match its checksum. */
function soundBlock(table: Buffer, { offset, size }: Handle): Buffer | null {
  const end = offset + size + trailerBytes
  if (end > table.length) return null
  const block = table.subarray(offset, offset + size + 1)
  return maskedCrc(block) === table.readUInt32LE(end - 4) ? block : null
}

/** LevelDB stores each CRC rotated and offset, because the CRC of data that contains CRCs is weak. */
function maskedCrc(bytes: Uint8Array): number {
  const crc = crc32c(bytes)
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
}

/** Returns the block handles in an index block, or null if it cannot be parsed. */
function handlesIn(block: Buffer): readonly Handle[] | null {
  const raw = block.subarray(0, -1)
  const content = block.at(-1) === compressedBySnappy ? snappyDecode(raw) : raw
  if (content === null || content.length < 4) return null
  const restarts = content.readUInt32LE(content.length - 4)
  const end = content.length - 4 - 4 * restarts
  if (end < 0) return null
  const reader = new VarintReader(content.subarray(0, end))
  const handles: Handle[] = []
  while (reader.position < end) {
    reader.next()
    const keyBytes = reader.next()
    const valueBytes = reader.next()
    reader.position += keyBytes
    const after = reader.position + valueBytes
    handles.push(reader.handle())
    if (reader.position !== after) return null
  }
  return handles
}

const blockBytes = 32 * 1024
const headerBytes = 7
const recordTypes = { full: 1, first: 2, middle: 3, last: 4 } as const
const tags = {
  comparator: 1,
  logNumber: 2,
  nextFileNumber: 3,
  lastSequence: 4,
  compactPointer: 5,
  deletedFile: 6,
  newFile: 7,
  prevLogNumber: 9,
} as const

/**
 * Returns the numbers of a store's live tables, from its MANIFEST. A crash during a compaction leaves an unfinished
 * table, which LevelDB removes on opening and which must not count as damage. Returns null if the MANIFEST is
 * unreadable, in which case LevelDB will not open the store either.
 *
 * The layout is in LevelDB's document "leveldb Log format" and in db/version_edit.cc.
 */
export async function liveTables(
  directory: string,
  files: Files,
): Promise<ReadonlySet<number> | null> {
  const names = await files.list(directory)
  if (!names.includes('CURRENT')) return null
  const current = await readWhole(join(directory, 'CURRENT'), Infinity, files)
  const manifest = current?.toString('latin1').trimEnd() ?? ''
  if (!names.includes(manifest)) return null
  const edits = await readWhole(join(directory, manifest), Infinity, files)
  if (edits === null) return null
  const live = new Set<number>()
  for (const edit of recordsIn(edits)) {
    if (edit === null || !applyEdit(edit, live)) return null
  }
  return live
}

/**
 * Yields the complete records, and null for one with a bad checksum. A torn end was never acknowledged and is ignored.
 */
function* recordsIn(log: Buffer): Generator<Buffer | null> {
  let parts: Buffer[] = []
  let at = 0
  while (at + headerBytes <= log.length) {
    const left = blockBytes - (at % blockBytes)
    if (left < headerBytes) {
      at += left
      continue
    }
    const length = log.readUInt16LE(at + 4)
    const type = log[at + 6] ?? 0
    const end = at + headerBytes + length
    if (end > log.length) return
    if (
      headerBytes + length > left ||
      maskedCrc(log.subarray(at + 6, end)) !== log.readUInt32LE(at)
    ) {
      yield null
      return
    }
    if (type === recordTypes.full || type === recordTypes.first) parts = []
    parts.push(log.subarray(at + headerBytes, end))
    if (type === recordTypes.full || type === recordTypes.last) yield Buffer.concat(parts)
    at = end
  }
}

/** Applies a version edit to `live`. Returns false for an edit that no known LevelDB writes. */
function applyEdit(edit: Buffer, live: Set<number>): boolean {
  const reader = new VarintReader(edit)
  const skipBytes = (): void => {
    const length = reader.next()
    reader.position += length
  }
  while (reader.position < edit.length) {
    switch (reader.next()) {
      case tags.comparator:
        skipBytes()
        break
      case tags.logNumber:
      case tags.nextFileNumber:
      case tags.lastSequence:
      case tags.prevLogNumber:
        reader.next()
        break
      case tags.compactPointer:
        reader.next()
        skipBytes()
        break
      case tags.deletedFile:
        reader.next()
        live.delete(reader.next())
        break
      case tags.newFile:
        reader.next()
        live.add(reader.next())
        reader.next()
        skipBytes()
        skipBytes()
        break
      default:
        return false
    }
  }
  return reader.position === edit.length
}

const snappyBytesMax = 64 * 1024 * 1024

/** Decodes Snappy's raw format (google/snappy, format_description.txt). Returns null for an invalid stream. */
function snappyDecode(input: Buffer): Buffer | null {
  let position = 0
  let length = 0
  for (let scale = 1; ; scale *= 128) {
    const byte = input[position]
    if (byte === undefined || scale > 2 ** 28) return null
    position += 1
    length += (byte & 0x7f) * scale
    if (byte < 0x80) break
  }
  if (length > snappyBytesMax) return null
  const output = Buffer.alloc(length)
  let written = 0
  while (position < input.length) {
    const tag = input[position] ?? 0
    position += 1
    const kind = tag & 3
    if (kind === 0) {
      const inTag = tag >>> 2
      const extra = Math.max(0, inTag - 59)
      if (position + extra > input.length) return null
      const count = (extra === 0 ? inTag : input.readUIntLE(position, extra)) + 1
      position += extra
      if (position + count > input.length || written + count > length) return null
      input.copy(output, written, position, position + count)
      position += count
      written += count
      continue
    }
    const extra = kind === 3 ? 4 : kind
    if (position + extra > input.length) return null
    const read = input.readUIntLE(position, extra)
    position += extra
    const offset = kind === 1 ? ((tag >>> 5) << 8) | read : read
    const count = kind === 1 ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1
    if (offset === 0 || offset > written || written + count > length) return null
    // Copy byte by byte, because the source may overlap the destination.
    for (let at = 0; at < count; at += 1) output[written + at] = output[written + at - offset] ?? 0
    written += count
  }
  return written === length ? output : null
}

/** Reads LevelDB's varints: seven bits per byte, least significant first. */
class VarintReader {
  position = 0
  readonly #bytes: Buffer

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  /** Reads zeros beyond the end, so the caller must check `position` afterwards. */
  next(): number {
    let value = 0
    for (let shift = 1; ; shift *= 128) {
      const byte = this.#bytes[this.position] ?? 0
      this.position += 1
      value += (byte & 0x7f) * shift
      if (byte < 0x80 || shift > 2 ** 35) return value
    }
  }

  handle(): { readonly offset: number; readonly size: number } {
    return { offset: this.next(), size: this.next() }
  }
}
