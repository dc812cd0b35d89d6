/** Picks the reader for a file of values, for `import`, `drift`, `check`, `--set-file` and change files. */
import path from 'node:path'
import { compareCodeUnits } from '../../signing/index.js'
import { badInput } from '../../base/failures.js'
import { looksLikeJson } from '../documents/read-document.js'
import { readTextFile } from '../documents/read-text.js'
import { readJson } from './read-json.js'
import { lineReaders, type ReadLines } from './read-lines.js'
import { readYaml } from './read-yaml.js'
import { ParseError, Plain, plainWord, type RawValue } from './raw-value.js'

export type Format = 'env' | 'json' | 'yaml' | 'properties' | 'ini'

const formats: ReadonlyMap<string, Format> = new Map([
  ['.env', 'env'],
  ['.json', 'json'],
  ['.jsonc', 'json'],
  ['.yaml', 'yaml'],
  ['.yml', 'yaml'],
  ['.properties', 'properties'],
  ['.ini', 'ini'],
])

/** Returns the format for a file name, or undefined if it is not supported. `.env.production` counts as `.env`. */
export function formatOf(file: string): Format | undefined {
  const name = path.basename(file).toLowerCase()
  return /^\.env(\.|$)/.test(name) ? 'env' : formats.get(path.extname(name))
}

/** Reads a file of values. A file without an extension is read as `.env`. */
export async function readValues(file: string, given = formatOf(file)): Promise<RawValue> {
  const ending = path.extname(file)
  const format = given ?? (ending === '' ? 'env' : undefined)
  if (format === undefined) {
    throw badInput(
      `${file}: files that end in ${ending} are not read.`,
      'Save it as .env, .json, .yaml, .yml, .properties or .ini.',
    )
  }
  const text = await readTextFile(file)
  try {
    return parseValues(text, format)
  } catch (error) {
    if (!(error instanceof ParseError)) throw error
    const where = error.line === undefined ? file : `${file}, line ${error.line}`
    throw badInput(`${where}: ${error.message}.`, 'docs/files.md says how files are read.')
  }
}

export function parseValues(text: string, format: Format): RawValue {
  switch (format) {
    case 'env':
    case 'properties':
    case 'ini':
      return namesOf(lineReaders[format](text))
    case 'json':
      // An empty file has no values, as in YAML.
      return text.trim() === '' ? null : readJson(text)
    case 'yaml':
      return looksLikeJson(text) ? readBraces(text) : readYaml(text)
  }
}

/** A YAML file that starts with a brace may be JSON. If neither parser accepts it, the JSON error is reported. */
function readBraces(text: string): RawValue {
  try {
    return readJson(text)
  } catch (error) {
    try {
      return readYaml(text)
    } catch {
      throw error
    }
  }
}

function namesOf({ settings, odd: [odd] }: ReadLines): RawValue {
  if (odd !== undefined) throw new ParseError(odd.why, odd.line)
  const names = new Map<string, RawValue>()
  const places = new Map<string, number>()
  for (const { section, name, text, isQuoted, line } of settings) {
    const place = JSON.stringify([section, name])
    const first = places.get(place)
    if (first !== undefined) {
      throw new ParseError(`${name} appears twice, first in line ${first}`, line)
    }
    places.set(place, line)
    let branch = names
    if (section !== '') {
      const found = names.get(section)
      if (found !== undefined && !(found instanceof Map)) {
        throw new ParseError(`${section} is the name of both a value and a section`, line)
      }
      branch = (found as Map<string, RawValue> | undefined) ?? new Map<string, RawValue>()
      names.set(section, branch)
    }
    branch.set(name, isQuoted ? text : plainWord(text))
  }
  // Sort by name, as paths are listed everywhere else.
  return new Map([...names].sort(([a], [b]) => compareCodeUnits(a, b)))
}

/**
 * Parses a value from the command line: as JSON if it is a list, an object or quoted, and otherwise as unquoted text.
 */
export function parseTyped(text: string): RawValue {
  const trimmed = text.trim()
  if (trimmed === 'null') return new Plain(text, null)
  if (!/^[{["]/.test(trimmed)) {
    const word = plainWord(trimmed)
    return typeof word.value === 'string' ? new Plain(text, text) : word
  }
  try {
    JSON.parse(text)
  } catch {
    return text
  }
  return readJson(text)
}
