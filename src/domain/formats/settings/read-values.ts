/** Picks the reader for a file of values, for `import`, `drift`, `check`, `--set-file` and change files. */
import path from 'node:path'
import { badInput } from '../../../base/failures.js'
import { findOpeningFence, findPasteFault } from '../../../base/pasted-text.js'
import { looksLikeJson } from '../documents/read-document.js'
import { exactTextOf, readBytes, readInput, decodeFile } from '../documents/read-text.js'
import { formatOf, settingsFormats, type SettingsFormat } from './formats.js'
import { dataOfConfigMap } from './read-configmap.js'
import { readToml } from './read-toml.js'
import { readJson } from './read-json.js'
import type { EmptySection, LineSetting, ReadLines } from './line-setting.js'
import { lineReaders } from './read-lines.js'
import { readYaml } from './read-yaml.js'
import { isRawMap, ParseError, PlainValue, plainWord, type RawValue } from './raw-value.js'
import { setMember } from './spelling.js'

export interface SettingsReading {
  /** What the file name `-` stands for. */
  readonly stdin?: AsyncIterable<Uint8Array>
  /** Gets a line for each setting that other programs would read differently. */
  readonly warn?: (line: string) => void
  /** An empty section of INI becomes an empty mapping. Otherwise it is left out, with a warning. */
  readonly keepsEmptySections?: boolean
}

/** Reads a file of values. Without a format its extension decides, and a file without one is read as `.env`. */
export async function readValues(
  file: string,
  given?: SettingsFormat,
  reading: SettingsReading = {},
): Promise<RawValue> {
  const input = file === '-' ? reading.stdin : undefined
  const shown = input === undefined ? file : 'standard input'
  const ending = path.extname(file)
  const format = given ?? formatOf(file) ?? (ending === '' && !input ? 'env' : undefined)
  if (format === undefined) {
    throw badInput(
      input
        ? 'Standard input needs a format.'
        : `${file}: files that end in ${ending} are not read.`,
      `Name the format with --format: ${settingsFormats.join(', ')}. With text, the file is one value.`,
    )
  }
  const bytes = input === undefined ? await readBytes(file) : await readInput(input)
  const text = format === 'text' ? exactTextOf(bytes, shown) : decodeFile(bytes, shown)
  const fence = format === 'text' && !/^\.(md|markdown)$/i.test(ending) && findOpeningFence(text)
  if (fence) warningsOf(shown, reading)(fence.line, fence.why)
  const isAssumed = given === undefined && formatOf(file) === undefined
  return readValuesText(text, format, shown, reading, isAssumed)
}

const warningsOf =
  (shown: string, { warn }: SettingsReading): Warn =>
  (line, why) =>
    warn?.(`${shown}, line ${line}: ${why}`)

/** Errors and warnings name the text as `shown`, with their line. `isAssumed` means that nobody has chosen the format. */
export function readValuesText(
  text: string,
  format: SettingsFormat,
  shown: string,
  reading: SettingsReading,
  isAssumed = false,
): RawValue {
  try {
    return parseValues(text, format, warningsOf(shown, reading), reading.keepsEmptySections)
  } catch (error) {
    if (!(error instanceof ParseError)) throw error
    const where = error.line === undefined ? shown : `${shown}, line ${error.line}`
    throw badInput(
      `${where}: ${error.message}.`,
      isAssumed
        ? `The file has no extension, so it was read as ${format}. ${otherFormatsText(text)}`
        : 'docs/reference/file-formats.md says how files are read. `import --format text` stores a file as it is.',
    )
  }
}

/** Only names the formats. They can give one text different values, so people choose. */
function otherFormatsText(text: string): string {
  const fits = (format: SettingsFormat): boolean => {
    try {
      return isRawMap(parseAs(text, format))
    } catch (error) {
      if (error instanceof ParseError) return false
      throw error
    }
  }
  const strict = (['ini', 'toml', 'json', 'yaml'] as const).filter(fits)
  // Nearly any text parses as properties.
  const fitting = strict.length > 0 ? strict : (['properties'] as const).filter(fits)
  return fitting.length === 0
    ? `Name another with --format: ${settingsFormats.join(', ')}.`
    : `It parses with ${fitting.map((format) => `--format ${format}`).join(' or ')}. Name the format that it is written in.`
}

type Warn = (line: number, why: string) => void

export function parseValues(
  text: string,
  format: SettingsFormat,
  warn?: Warn,
  keepsEmptySections = false,
): RawValue {
  const fence = format === 'text' ? undefined : findOpeningFence(text)
  if (fence !== undefined) throw new ParseError(fence.why, fence.line)
  try {
    return parseAs(text, format, warn, keepsEmptySections)
  } catch (error) {
    if (!(error instanceof ParseError) || error.namesSpace) throw error
    const fault = findPasteFault(text, (other) => parseAs(other, format))
    throw fault === undefined ? error : new ParseError(fault.why, fault.line)
  }
}

function parseAs(
  text: string,
  format: SettingsFormat,
  warn?: Warn,
  keepsEmptySections = false,
): RawValue {
  switch (format) {
    case 'env':
    case 'docker-env':
    case 'properties':
    case 'ini':
      return namesOf(lineReaders[format](text), warn, keepsEmptySections)
    case 'json':
      // An empty file has no values, as in YAML.
      return text.trim() === '' ? null : readJson(text)
    case 'yaml':
      return looksLikeJson(text) ? readBraces(text) : readYaml(text)
    case 'toml':
      return readToml(text)
    case 'configmap':
      return dataOfConfigMap(parseAs(text, 'yaml'))
    case 'text':
      return text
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

function namesOf(
  { settings, odd, warnings, repeatedSections = [], emptySections = [] }: ReadLines,
  warn: Warn | undefined,
  keepsEmptySections: boolean,
): RawValue {
  const fault = odd[0] ?? repeatedSections[0]
  if (fault !== undefined) throw new ParseError(fault.why, fault.line, fault)
  const names = new Map<string, RawValue>()
  const places = new Map<string, number>()
  const sectionNamed = (section: string, line: number): Map<string, RawValue> => {
    const found = names.get(section)
    if (found !== undefined && !(found instanceof Map)) {
      throw new ParseError(`${section} is the name of both a value and a section`, line)
    }
    const branch = (found as Map<string, RawValue> | undefined) ?? new Map<string, RawValue>()
    names.set(section, branch)
    return branch
  }
  const kept = keepsEmptySections ? emptySections : []
  const entries: (LineSetting | EmptySection)[] = [...settings, ...kept]
  for (const entry of entries.sort((a, b) => a.line - b.line)) {
    const { section, line } = entry
    const branch = section === '' ? names : sectionNamed(section, line)
    if (!('name' in entry)) continue
    const { name, text, isQuoted, isAlone, quote, expands } = entry
    const place = JSON.stringify([section, name])
    const first = places.get(place)
    if (first !== undefined) {
      throw new ParseError(`${name} appears twice, first in line ${first}`, line)
    }
    places.set(place, line)
    const spelling = quote ? { quote } : expands && { expands }
    setMember(branch, name, isAlone ? null : isQuoted ? text : plainWord(text), spelling)
  }
  for (const { line, why } of warnings) warn?.(line, why)
  for (const { section, line } of keepsEmptySections ? [] : emptySections)
    warn?.(line, `[${section}] is empty, so it is not stored`)
  return names
}

/**
 * Parses a value from the command line: as JSON if it is a list, an object or quoted, and otherwise as unquoted text.
 */
export function parseTyped(text: string): RawValue {
  const trimmed = text.trim()
  if (trimmed === 'null') return new PlainValue(text, null)
  if (!/^[{["]/.test(trimmed)) {
    const word = plainWord(trimmed)
    return typeof word.value === 'string' ? new PlainValue(text, text) : word
  }
  try {
    JSON.parse(text)
  } catch {
    return text
  }
  return readJson(text)
}
