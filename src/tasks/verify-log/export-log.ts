/** Exports the leaves of a log as lines linked by a hash chain, and checks such an export. */
import { createReadStream } from 'node:fs'
import { open, type FileHandle } from 'node:fs/promises'
import {
  appendLeaf,
  chained,
  chainStart,
  checkJsonLine,
  decodeLeaf,
  emptyFrontier,
  hashBytes,
  leafHash,
  computeRoot,
  shortOrigin,
  tileWidthMax,
  type ExportedLeaf,
  type ExportFormat,
  type LineBefore,
} from '../../core/audit/index.js'
import { isSameBytes } from '../../base/bytes.js'
import { CountersignError } from '../../base/errors.js'
import { streamLines } from '../../base/text.js'
import { toHex } from '../../core/signing/index.js'
import { badInput, outputFailure, readFailure } from '../../base/failures.js'
import { plainReason } from '../../domain/wording/index.js'
import { exportedLineBytesMax } from './limits.js'
import type { LogSource } from './log-source.js'

const width = BigInt(tileWidthMax)
/** The largest time that an ECMAScript Date can hold. */
const latestMs = 8.64e15

/**
 * Yields the leaves from index `from`, one bundle (256 leaves) at a time. Of earlier bundles only the hashes are read.
 * Throws CHECKPOINT_INVALID after the last leaf if the leaves do not hash to the signed root.
 */
export async function* exportedLeaves(
  source: LogSource,
  from: bigint,
): AsyncGenerator<readonly ExportedLeaf[]> {
  const { size, root, origin } = source.signed.checkpoint
  let chain = chainStart
  let frontier = emptyFrontier
  const add = (hash: Uint8Array): void => {
    chain = chained(chain, hash)
    frontier = appendLeaf(frontier, hash)
  }
  const firstBundle = from / width
  for (let bundle = 0n; bundle < firstBundle; bundle += 1n) {
    const hashes = await source.hashes(bundle)
    for (let at = 0; at < hashes.length; at += hashBytes) add(hashes.slice(at, at + hashBytes))
  }
  for await (const bundle of source.bundles(firstBundle)) {
    const leaves: ExportedLeaf[] = []
    for (const bytes of bundle) {
      const index = Number(frontier.size)
      const hash = leafHash(bytes)
      add(hash)
      if (index < from) continue
      const decoded = decodeLeaf(bytes)
      if (decoded.kind === 'refused' || decoded.value.ts > latestMs) {
        const why =
          decoded.kind === 'refused' ? plainReason(decoded.why) : 'its time is out of range'
        throw badInput(
          `Entry ${index} of ${shortOrigin(origin)} is not a Countersign leaf: ${why}.`,
        )
      }
      const fields = decoded.value
      const time = new Date(fields.ts).toISOString()
      const place = { index, leafHash: toHex(hash), chain, treeSize: Number(size) }
      leaves.push({ fields, time, ...place })
    }
    if (leaves.length > 0) yield leaves
  }
  if (frontier.size === size && isSameBytes(computeRoot(frontier), root)) return
  throw new CountersignError(
    'CHECKPOINT_INVALID',
    `The leaves of ${shortOrigin(origin)} do not match the signed root. Do not trust this export.`,
  )
}

/** Returns the chain hash at a leaf, or null if the log has no such leaf. */
export async function chainAt(source: LogSource, index: number): Promise<string | null> {
  let chain: string | null = null
  // Read to the end, because the root is checked only after the last leaf.
  for await (const [leaf] of exportedLeaves(source, BigInt(index))) chain ??= leaf?.chain ?? null
  return chain
}

/** An export file with one line per leaf. Writing resumes after the last complete line. */
export class ExportFile {
  readonly next: bigint
  readonly #handle: FileHandle

  private constructor(handle: FileHandle, next: bigint) {
    this.#handle = handle
    this.next = next
  }

  /** Opens or creates the file. A new file starts at leaf `first`. Throws INPUT_INVALID. */
  static async open(file: string, format: ExportFormat, first: bigint): Promise<ExportFile> {
    const handle = await open(file, 'a+').catch((thrown: unknown) => {
      throw outputFailure(file, thrown)
    })
    const { size } = await handle.stat()
    if (size === 0) return new ExportFile(handle, first)
    const length = Math.min(size, exportedLineBytesMax)
    const { buffer } = await handle.read(Buffer.alloc(length), 0, length, size - length)
    // Drop an unfinished last line, which a killed writer can leave.
    const end = buffer.lastIndexOf('\n') + 1
    const lines = buffer.toString('utf8', 0, Math.max(0, end - 1))
    const line = lines.slice(lines.lastIndexOf('\n') + 1)
    const [, index] = format.index.exec(line) ?? []
    if (index === undefined) {
      await handle.close()
      throw badInput(
        `${file} does not end with a line of this export format.`,
        'Use the same --format as before, or another file.',
      )
    }
    await handle.truncate(size - length + end)
    return new ExportFile(handle, BigInt(index) + 1n)
  }

  async append(text: string): Promise<void> {
    await this.#handle.writeFile(text)
  }

  async close(): Promise<void> {
    // A pipe or a device, such as /dev/stdout, cannot be synced.
    if ((await this.#handle.stat()).isFile()) await this.#handle.sync()
    await this.#handle.close()
  }
}

const linesPerReport = 1000

/** Checks the hash chain of a JSON Lines export and returns its first and last line. Throws EXPORT_ALTERED. */
export async function checkExport(
  file: string,
  onChecked: (lines: number) => void,
): Promise<{ readonly first: LineBefore; readonly last: LineBefore }> {
  let first: LineBefore | null = null
  let last: LineBefore | null = null
  let number = 0
  try {
    for await (const text of streamLines(createReadStream(file))) {
      number += 1
      // An empty line hides nothing: if a leaf is missing, the next line breaks the chain.
      if (text === '') continue
      const checked = checkJsonLine(text, last)
      if (checked.kind === 'wrong')
        throw altered(file, `line ${number}: ${plainReason(checked.why)}`)
      last = checked.line
      first ??= last
      if (number % linesPerReport === 0) onChecked(number)
    }
  } catch (thrown) {
    throw thrown instanceof CountersignError ? thrown : readFailure(file, thrown)
  }
  if (first === null || last === null) throw badInput(`${file} is empty.`)
  return { first, last }
}

export function altered(file: string, why: string): CountersignError {
  return new CountersignError('EXPORT_ALTERED', `${file}, ${why}.`)
}
