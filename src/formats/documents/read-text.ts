import { readFile, stat } from 'node:fs/promises'
import { decodeText, jsonBytes } from '../../base/text.js'
import { badInput, readFailure } from '../../base/failures.js'

/** A change has at most 1 MiB with all its values, so no larger file is useful. */
export const documentBytesMax = 1024 * 1024

/** The deepest nesting of a signed value (canonical JSON). */
export const depthMax = 32

/** Reads a file as text, detecting its encoding as an editor does. */
export async function readTextFile(file: string): Promise<string> {
  const decoded = decodeText(await readBytes(file))
  if (decoded.kind === 'refused') throw badInput(`${file} ${decoded.why}.`)
  return decoded.text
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
    if (
      error instanceof Error &&
      'code' in error &&
      typeof error.code === 'string' &&
      'errno' in error
    ) {
      throw readFailure(file, error)
    }
    throw error
  }
}
