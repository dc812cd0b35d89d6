import { readFile, stat } from 'node:fs/promises'
import { readBounded } from '../../../base/read-bounded.js'
import { decodeText, jsonBytes } from '../../../base/text.js'
import { badInput, readFailure } from '../../../base/failures.js'

/** A change has at most 1 MiB with all its values, so no larger file is useful. */
export const documentBytesMax = 1024 * 1024

/** The deepest nesting of a signed value (canonical JSON). */
export const depthMax = 32

/** Reads a file as text, detecting its encoding as an editor does. */
export async function readTextFile(file: string): Promise<string> {
  return decodeFile(await readBytes(file), file)
}

export function decodeFile(bytes: Uint8Array, file: string): string {
  const decoded = decodeText(bytes)
  if (decoded.kind === 'refused') throw badInput(`${file} ${decoded.why}.`)
  return decoded.text
}

/** Keeps the byte order mark and the line ends, so that the text gives the same bytes again. */
export function exactTextOf(bytes: Uint8Array, file: string): string {
  if (!bytes.includes(0)) {
    try {
      return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
    } catch {
      // The error below names the file.
    }
  }
  throw badInput(
    `${file} is not UTF-8 text, so it cannot be stored byte for byte.`,
    'Save it as UTF-8, or encode it with base64.',
  )
}

export async function readInput(stdin: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const bytes = await readBounded(stdin, documentBytesMax)
  if (bytes === null) throw badInput(`Standard input is larger than ${documentBytesMax} bytes.`)
  return new Uint8Array(bytes)
}

/** Reads a JSON document as the bytes that its author hashed and signed, even if an editor has re-encoded the file. */
export async function readJsonBytes(file: string, most?: number): Promise<Uint8Array> {
  return jsonBytes(await readBytes(file, most))
}

export async function readBytes(file: string, most = documentBytesMax): Promise<Uint8Array> {
  try {
    const { size } = await stat(file)
    if (size > most) throw badInput(`${file} is larger than ${most} bytes.`)
    return new Uint8Array(await readFile(file))
  } catch (error) {
    throw error instanceof Error && 'errno' in error ? readFailure(file, error) : error
  }
}
