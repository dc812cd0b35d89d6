/**
 * The stamp that `{{ stamp }}` renders: a name for the content of all files of a plan. A service may show it to anybody,
 * and a plain hash would let them confirm a guessed value. So it is an HMAC, whose key never leaves the machine.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { placeOwnFile, writeFailure } from './place-file.js'

/** What the tag renders while the stamp is computed. Checks and trials keep it, because their output is published. */
export const blankStamp = 'stamp-0000000000000000'
const stampPattern = /stamp-[\da-f]{16}/g
const keyBytes = 32

export const stampKeyFileOf = (memoryFile: string): string => `${memoryFile}.stamp-key`

/** Creates the key at the first run. A lost key costs only a new stamp, and so one reload. */
export async function openStampKey(
  memoryFile: string,
  warn: (text: string) => void,
): Promise<Uint8Array> {
  const file = stampKeyFileOf(memoryFile)
  const found = await readFile(file).catch(() => undefined)
  // After a power cut, some file systems show a file of zeros.
  if (found?.length === keyBytes && found.some((byte) => byte !== 0)) return found
  const key = randomBytes(keyBytes)
  try {
    await mkdir(path.dirname(file), { recursive: true })
    await placeOwnFile(file, key)
  } catch (thrown) {
    warn(`${writeFailure(file, thrown).message}. The stamp changes with each start of the agent.`)
  }
  return key
}

/** `contents` are all files of the plan, rendered with the blank stamp. */
export function stampOf(key: Uint8Array, contents: readonly Uint8Array[]): string {
  const hmac = createHmac('sha256', key)
  for (const content of contents) hmac.update(`${content.length} `).update(content)
  return `stamp-${hmac.digest('hex').slice(0, 16)}`
}

/**
 * Returns the stamp that these files carry. A single one counts as it is, so files may be edited by hand or be older than
 * the key. If a value looks like a stamp too, the true one is that which fits the content.
 */
export function findStamp(key: Uint8Array, contents: readonly Buffer[]): string | undefined {
  const texts = contents.map((content) => content.toString('latin1'))
  const stamps = [...new Set(texts.flatMap((text) => text.match(stampPattern) ?? []))]
  if (stamps.length === 1) return stamps[0]
  const without = (stamp: string): readonly Buffer[] =>
    texts.map((text) => Buffer.from(text.replaceAll(stamp, blankStamp), 'latin1'))
  return stamps.find((stamp) => stampOf(key, without(stamp)) === stamp)
}
