/** Reads a file as one value. `--set-file` and `schema check` both ask here, so that they agree. */
import path from 'node:path'
import { badInput } from '../../../base/failures.js'
import { findOpeningFence } from '../../../base/pasted-text.js'
import { withoutLastBreak } from '../../../base/text.js'
import { readBytes, readTextFile, decodeFile } from '../documents/read-text.js'
import type { RawValue } from './raw-value.js'
import { readValues } from './read-values.js'

export const isDataFile = (file: string): boolean =>
  ['.json', '.yaml', '.yml'].includes(path.extname(file).toLowerCase())

/** `name` is the file as its user has typed it. Warnings are added to `remarks`. */
export function readOneValue(
  file: string,
  name: string,
  remarks: string[] = [],
): Promise<RawValue> {
  return isDataFile(file) ? dataIn(file) : textIn(file, name, remarks)
}

async function textIn(file: string, name: string, remarks: string[]): Promise<string> {
  const bytes = await readBytes(file)
  const text = decodeFile(bytes, file)
  const fence = /\.(md|markdown)$/i.test(name) ? undefined : findOpeningFence(text)
  if (fence !== undefined) remarks.push(`${name}, line ${fence.line}: ${fence.why}.`)
  if (text === '') remarks.push(`${name} is empty, so the value is an empty string.`)
  else if (!Buffer.from(text).equals(bytes)) {
    remarks.push(
      `${name} is stored with plain line ends and no byte order mark. \`countersign import --format text\` keeps every byte.`,
    )
  }
  return withoutLastBreak(text)
}

/** A generator that fails leaves an empty file, which must not become the value null. */
async function dataIn(file: string): Promise<RawValue> {
  const written = await readValues(file)
  if (written !== null || /^\s*null\b/m.test(await readTextFile(file))) return written
  throw badInput(`${file} is empty.`, 'Write a value into it. For null, use --set <path>=null.')
}
