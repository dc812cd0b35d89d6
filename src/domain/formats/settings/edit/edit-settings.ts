/** Changes the values in a settings file, and keeps the rest of its text. See docs/reference/file-formats.md#editing. */
import { CountersignError } from '../../../../base/errors.js'
import { badInput } from '../../../../base/failures.js'
import { looksLikeJson } from '../../documents/read-document.js'
import { documentBytesMax, exactTextOf, decodeFile } from '../../documents/read-text.js'
import { formatOf, type SettingsFormat } from '../formats.js'
import { isRawMap, ParseError, PlainValue, type RawValue } from '../raw-value.js'
import { readJson } from '../read-json.js'
import { parseValues } from '../read-values.js'
import { cannotHold, namesOf, placeText, Unwritable } from '../write/places.js'
import { keyOf } from '../write/write-configmap.js'
import { writeSettings } from '../write/write-settings.js'
import { findDifference, isCollection, isSame, wordOf } from './compare.js'
import { editJson } from './edit-json.js'
import { editLines } from './edit-lines.js'
import { editToml } from './edit-toml.js'
import { editYaml } from './edit-yaml.js'
import { encodeLike } from './encode-like.js'
import { endsInBlock } from './yaml-outline.js'

/**
 * Returns the file with the edits after which `readValues` gives `wanted`, with empty sections kept. Only the order of
 * names may differ, where the format prescribes one. Without a format, `name` decides as it does for reading.
 */
export function editSettings(
  bytes: Uint8Array,
  given: SettingsFormat | undefined,
  wanted: RawValue,
  name: string,
): Uint8Array {
  const format = given ?? formatOf(name) ?? 'env'
  const isTyped = format === 'json' || format === 'yaml' || format === 'toml'
  const read = (from: Uint8Array): RawValue =>
    parseValues((format === 'text' ? exactTextOf : decodeFile)(from, name), format, undefined, true)
  try {
    const found = read(bytes)
    if (found === null && (wanted === null || isSame(new Map(), wanted))) return bytes
    let what = ''
    for (const result of resultsOf(bytes, format, found, wanted, name)) {
      if (result.length > documentBytesMax) {
        throw badInput(
          `${name} would be larger than ${documentBytesMax} bytes.`,
          'Split it into several files.',
        )
      }
      const readBack = unlessRefused(() => read(result))
      const place = findDifference(readBack ?? found, wanted, isTyped)
      if (place === undefined && readBack !== undefined) return result
      what =
        place === undefined || place.length === 0
          ? 'the change'
          : `the change of "${placeText(place)}"`
      if (readBack === undefined && format !== 'text') what += ', or a later one,'
    }
    throw badInput(
      `${name}: ${what} cannot be written so that the file is read back correctly.`,
      'Make this change in the file by hand.',
    )
  } catch (error) {
    if (error instanceof Unwritable) {
      throw new Unwritable(
        new CountersignError(error.code, `${name}: ${error.message}`, { details: error.details }),
        error.places,
      )
    }
    if (!(error instanceof ParseError)) throw error
    throw badInput(
      `${name}${error.line === undefined ? '' : `, line ${error.line}`}: ${error.message}.`,
    )
  }
}

/** A file without a last line break gets one only if its last value needs it. */
function resultsOf(
  bytes: Uint8Array,
  format: SettingsFormat,
  found: RawValue,
  wanted: RawValue,
  name: string,
): readonly Uint8Array[] {
  if (format === 'text') return [new TextEncoder().encode(writeSettings(wanted, format))]
  const text = decodeFile(bytes, name)
  const isOpen = text !== '' && !text.endsWith('\n')
  const edited = editText(isOpen ? `${text}\n` : text, format, found, wanted)
  // Our reader adds a missing last line break to a block scalar, but other readers of YAML do not.
  const isYaml = format === 'yaml' || format === 'configmap'
  const staysOpen = isOpen && !(isYaml && endsInBlock(edited) && !endsInBlock(`${text}\n`))
  return (staysOpen ? [edited.replace(/\n$/, ''), edited] : [edited]).map((each) =>
    encodeLike(bytes, each),
  )
}

function editText(
  text: string,
  format: Exclude<SettingsFormat, 'text'>,
  found: RawValue,
  wanted: RawValue,
): string {
  switch (format) {
    case 'json':
      return editJson(text, found, wanted)
    case 'yaml': {
      const isJson =
        looksLikeJson(text) &&
        text.trim() !== '{}' &&
        unlessRefused(() => readJson(text)) !== undefined
      return isJson ? editJson(text, found, wanted) : editYaml(text, wanted)
    }
    case 'toml':
      return editToml(text, found, wanted)
    case 'configmap': {
      if (isSame(found, wanted)) return text
      const manifest = parseValues(text, 'yaml')
      return editText(text, 'yaml', manifest, withData(manifest, wanted))
    }
    default:
      return editLines(text, format, wanted)
  }
}

function withData(manifest: RawValue, wanted: RawValue): RawValue {
  const fields = namesOf('configmap', manifest)
  const old = fields.get('data') ?? null
  const data = Array.from(namesOf('configmap', wanted), ([name, value]): [string, RawValue] => {
    const text = isCollection(value) ? null : wordOf(value)
    if (text === null) throw cannotHold('configmap', [name], 'its data are strings')
    const before = isRawMap(old) ? old.get(name) : undefined
    if (before === undefined) return [keyOf([name]), text]
    return [name, before instanceof PlainValue && before.text === text ? before : text]
  })
  return new Map(fields).set('data', new Map(data))
}

function unlessRefused(read: () => RawValue): RawValue | undefined {
  try {
    return read()
  } catch (error) {
    if (error instanceof ParseError || error instanceof CountersignError) return undefined
    throw error
  }
}
