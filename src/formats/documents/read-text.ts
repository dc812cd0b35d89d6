/** Files as bytes and as text, within the limits of what a change can hold. */
import { readFile, stat } from 'node:fs/promises'
import { decodeText, jsonBytes } from '../../base/text.js'
import { readFailure } from '../../client/index.js'
import { badInput } from '../../base/failures.js'

/** A change has at most 1 MiB with its detached parts; nothing that is read here may be larger. */
export const documentBytesMax = 1024 * 1024

/** The depth that a signed value may have (canonical JSON). */
export const depthMax = 32

/** As an editor shows it. */
export async function readTextFile(file: string): Promise<string> {
  const decoded = decodeText(await readBytes(file))
  if (decoded.kind === 'refused') throw badInput(`${file} ${decoded.why}.`)
  return decoded.text
}

/** A document in JSON as bytes, which are those that its author hashed and signed, whatever saved the file since. */
export async function readJsonBytes(file: string, most?: number): Promise<Uint8Array> {
  return jsonBytes(await readBytes(file, most))
}

/** The bytes as they are, at most so many. */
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
