/**
 * Recognises output that may quote a file of the runner's machine. A proposed value can name any such file, e.g. in an
 * `include`, and the validator's error message then repeats a part of it.
 */
import { access, constants, realpath, stat } from 'node:fs/promises'
import path from 'node:path'

/**
 * Reports whether the output has a piece of one of these key files, as written there or in hex. Only whole blocks are
 * compared. If any piece counted, a proposer could extend a known one by guessing, and learn the key from the results.
 */
export function quotesKey(output: string, keyTexts: readonly string[]): boolean {
  const joined = output.replace(/[\s:]/g, '')
  const lowerCase = joined.toLowerCase()
  return keyTexts
    .flatMap((text) => text.replace(/^(?:-----|#).*|\s/gm, '').match(/.{8}/g) ?? [])
    .some((block) => {
      const hex = Buffer.from(block, 'base64').toString('hex')
      return joined.includes(block) || (hex.length === 12 && lowerCase.includes(hex))
    })
}

/** A program may have cut a longer path short. */
const pathLengthMax = 255

/** Reports whether the output names a readable file outside `folder`, other than those of the command line. */
export async function namesOutsideFile(
  output: string,
  folder: string,
  commandLine: readonly string[],
): Promise<boolean> {
  const words = new Set(output.split(/[\s"'`:,;=()<>[\]]+/))
  for (const word of words) {
    if (!word.includes('/') || commandLine.includes(word)) continue
    // Under /proc the command sees other files than the runner.
    if (word.length > pathLengthMax || /(?:^|\/)(?:proc|fd)\//.test(word)) return true
    const name = word.replace(/\.$/, '')
    const file = await readableFile(path.isAbsolute(name) ? name : folder + path.sep + name)
    if (file !== undefined && !file.startsWith(folder + path.sep)) return true
  }
  return false
}

async function readableFile(name: string): Promise<string | undefined> {
  try {
    await access(name, constants.R_OK)
    return (await stat(name)).isFile() ? await realpath(name) : undefined
  } catch {
    return undefined
  }
}
