/**
 * Reads settings from files, and gives each a path. In a folder, the names of subfolders and files are part of the
 * path: `shop/payments.yaml` sets the paths under `/shop/payments/`, and `shop/.env` those under `/shop/`.
 */
import { stat } from 'node:fs/promises'
import path from 'node:path'
import {
  isLayoutPath,
  isPath,
  isSealedJson,
  limits,
  listOfPart,
  partsName,
  pathOfName,
} from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { isObject } from '../../../base/unknown-json.js'
import { pushAll } from '../../../base/lists.js'
import { compareCodeUnits, type Json } from '../../../core/signing/index.js'
import type { DiffView, EntryView } from '../../../domain/queries/index.js'
import type { EntryContent } from '../../../core/state-machine/index.js'
import { badInput, readFailure } from '../../../base/failures.js'
import {
  formatOf,
  isRawMap,
  readValues,
  remarksOn,
  spellingOf,
  valueAt,
  type RawValue,
  type SettingsReading,
} from '../../../domain/formats/index.js'
import { readCurrent } from '../../../client/api/index.js'
import { contentLine } from '../../../domain/differences/index.js'
import type { ClusterReads } from '../../../client/api/internal.js'
import { convertedSettings, isComparedWith } from './converted-flags.js'
import { filesInFolder, leftOutLines, type LeftOutFile } from './read-folder.js'
import type { Placing, Setting } from './setting.js'
import { maskedValue } from '../secrets/secrets.js'

/** Reads a file, a folder, or standard input for `-`. Skipped files of a folder are added to `leftOut`. */
export async function readSettings(
  place: string,
  placing: Placing,
  leftOut: LeftOutFile[] = [],
  given: SettingsReading = {},
): Promise<readonly Setting[]> {
  const reading = { ...given, keepsEmptySections: true }
  const settings = (await isFolder(place))
    ? await settingsInFolder(place, placing, leftOut, reading)
    : await settingsInFile(place, placing, reading)
  if (settings.length === 0) {
    throw badInput(
      [`${place} has no settings.`, ...leftOutLines(leftOut)].join('\n'),
      'Use .env, JSON, YAML, TOML, .properties or INI files, or --format text for any others.',
    )
  }
  refuseCollisions(settings)
  return settings
}

export function refuseCollisions(settings: readonly Setting[]): void {
  const places = new Map<string, Setting>()
  for (const setting of settings) {
    const other = places.get(setting.path)
    if (other !== undefined) throw collision(other, setting)
    places.set(setting.path, setting)
  }
}

function collision(one: Setting, other: Setting): Error {
  if (one.file !== other.file) {
    return badInput(`${one.path} is set in both ${one.file} and ${other.file}.`)
  }
  const both = [one, other].map(({ names }) => names.map((name) => JSON.stringify(name)).join('.'))
  return badInput(
    `${one.file}: ${both.join(' and ')} would both be at ${one.path}.`,
    'Rename one of them, or use --levels to keep them inside a value.',
  )
}

async function isFolder(place: string): Promise<boolean> {
  if (place === '-') return false
  const found = await stat(place).catch((error: unknown) => {
    throw readFailure(place, error)
  })
  return found.isDirectory()
}

async function settingsInFile(
  file: string,
  { below, levels, format: given, environment }: Placing,
  reading: SettingsReading,
): Promise<readonly Setting[]> {
  const name = file === '-' ? 'standard input' : path.basename(file)
  const format = given ?? formatOf(file) ?? (path.extname(file) === '' ? undefined : 'text')
  if (format === 'text' && given === undefined) {
    reading.warn?.(`${name} is taken as one text. To read the settings in it, name its --format.`)
  }
  const isNamed = format === 'text' && levels > 0 && file !== '-'
  const prefix = isNamed ? `${pathOfName(below, name)}/` : below
  const document = await readValues(file, format, reading)
  return settingsOrFlagsIn(document, name, { below: prefix, levels, format, environment })
}

function settingsOrFlagsIn(document: RawValue, file: string, placing: Placing): readonly Setting[] {
  return convertedSettings(document, file, placing) ?? settingsIn(document, file, placing)
}

async function settingsInFolder(
  root: string,
  placing: Placing,
  leftOut: LeftOutFile[],
  reading: SettingsReading,
): Promise<readonly Setting[]> {
  const { below, format: given } = placing
  const found = await filesInFolder(root, below, given === 'text' ? (name) => name : stemOf)
  pushAll(leftOut, found.leftOut)
  const settings: Setting[] = []
  for (const { file, shown, below: prefix, holds } of found.files) {
    const format = given ?? formatOf(file)
    const document = await readValues(file, format, reading)
    if (isEmpty(document)) {
      leftOut.push({ file: shown, why: 'it has no settings', holds })
      continue
    }
    for (const one of settingsOrFlagsIn(document, shown, { ...placing, below: prefix, format }))
      settings.push(one)
  }
  return settings
}

/** Returns undefined for an unsupported extension. */
function stemOf(name: string): string | undefined {
  return formatOf(name) === undefined ? undefined : name.slice(0, -extensionOf(name).length)
}

/** `isOneValue` names the mappings that do not become folders. */
export function settingsIn(
  document: RawValue,
  file: string,
  { below: prefix, levels, format }: Placing,
  isOneValue: (path: string) => boolean = () => false,
): readonly Setting[] {
  const isWhole = format === 'text' || (levels === 0 && Array.isArray(document))
  if (!isWhole && !isBranch(document)) {
    throw badInput(
      `${file} has no names with values.`,
      'Give each value a name: PORT=8080 in .env, PORT: 8080 in YAML, {"PORT": 8080} in JSON. A list needs --levels 0.',
    )
  }
  const isTyped = format === 'json' || format === 'yaml' || format === 'toml'
  const hasLevels = levels !== Infinity
  return flat(
    { path: prefix.slice(0, -1), names: [], spellings: [], written: document },
    levels,
    isOneValue,
  ).map((leaf) => {
    const at = leaf.path
    if (listOfPart(at) !== undefined)
      throw badInput(
        `${file}: the name ${partsName} is reserved for the secrets of lists.`,
        'Rename it.',
      )
    const isRight: boolean = isPath(at)
    if (isRight)
      return { value: valueAt(at, leaf.written), file, prefix, isTyped, format, hasLevels, ...leaf }
    throw badInput(
      `${file}: "${at}" is not a path.`,
      `A path has 1 to ${limits.pathSegmentsMax} segments and at most ${limits.pathBytesMax} bytes. Choose another --below, or use --levels 0 to make the whole file one value.`,
    )
  })
}

/** The name `.env` counts as an extension with an empty stem. */
function extensionOf(name: string): string {
  const base = path.basename(name)
  return base === '.env' ? base : path.extname(base).toLowerCase()
}

type Leaf = Pick<Setting, 'path' | 'names' | 'spellings' | 'written'>

/** A mapping below the top stays one value if a path would be too long or too deep for one of its names. */
function flat(leaf: Leaf, levels: number, isOneValue: (path: string) => boolean): readonly Leaf[] {
  const mapping = leaf.written
  if (levels === 0 || !isBranch(mapping) || isOneValue(leaf.path)) return [leaf]
  const members = [...mapping].map(([name, written]) => ({
    path: pathOfName(leaf.path, name),
    names: [...leaf.names, name],
    spellings: [...leaf.spellings, spellingOf(mapping, name)],
    written,
  }))
  if (leaf.names.length > 0 && !members.every(({ path: at }) => isPath(at))) return [leaf]
  return members.flatMap((member) => flat(member, levels - 1, isOneValue))
}

const isBranch = (written: RawValue): written is ReadonlyMap<string, RawValue> =>
  isRawMap(written) && written.size > 0

const isEmpty = (written: RawValue): boolean =>
  written === null || (isRawMap(written) && written.size === 0)

interface Comparison {
  /** The differences, sorted by path. `before` is the active value and `after` the value in the files. */
  readonly differences: readonly DiffView[]
  readonly same: number
  /** Paths whose active value is sealed and so cannot be compared. */
  readonly sealed: readonly DiffView[]
  /** Warnings about values whose type is ambiguous. */
  readonly remarks: readonly ValueRemark[]
}

/** Returns undefined if the content is absent or sealed. */
export function plainOf(content: EntryContent | undefined): Json | undefined {
  return content === undefined || content.kind === 'sealed' ? undefined : content.value
}

/** Reads what the files are compared with. A whole file lies at the prefix itself, which a list leaves out. */
export async function readActive(
  client: ClusterReads,
  below: string,
  settings: readonly Setting[],
): Promise<{ readonly entries: readonly EntryView[]; readonly revision: number }> {
  const { value: listed, revision } = await client.list(below, { reader: 'tree' })
  const isCompared = isComparedWith(settings)
  const value = listed.filter(({ path: at }) => isCompared(at))
  const whole = settings.filter(({ path: at }) => !at.startsWith(below)).map(({ path: at }) => at)
  if (whole.length === 0) {
    const isEmpty = value.every(({ path: at }) => isLayoutPath(at) || listOfPart(at) !== undefined)
    const isOneFile = settings.every(({ prefix, hasLevels }) => prefix === below && !hasLevels)
    const mapping =
      isEmpty && isOneFile && below !== '/' ? await readMapping(client, below.slice(0, -1)) : []
    return { entries: [...mapping, ...value], revision }
  }
  const { entries } = await readCurrent(client, whole)
  return { entries: [...whole.flatMap((at) => entries.get(at) ?? []), ...value], revision }
}

/** A file may have been printed from one mapping at the prefix itself. */
async function readMapping(client: ClusterReads, at: string): Promise<readonly EntryView[]> {
  try {
    const entry = (await readCurrent(client, [at])).entries.get(at)
    if (entry === undefined) return []
    const { content } = entry
    const isMapping =
      content.kind === 'sealed' ? isSealedJson(content.ciphertext) : isObject(content.value)
    return isMapping ? [entry] : []
  } catch (error) {
    // An author may have the right to read only what is under the prefix.
    if (error instanceof CountersignError && ['NOT_A_READER', 'TOKEN_NEEDED'].includes(error.code))
      return []
    throw error
  }
}

/** Compares the settings alone. Layouts are compared in plan-layouts.ts. */
export function compareSettings(
  settings: readonly Setting[],
  entries: readonly EntryView[],
): Comparison {
  const inFiles = new Map(settings.map((setting) => [setting.path, setting]))
  const inEffect = new Map(
    entries.filter(({ path }) => !isLayoutPath(path)).map((entry) => [entry.path, entry]),
  )
  const paths = [...new Set([...inFiles.keys(), ...inEffect.keys()])].sort(compareCodeUnits)
  const all = paths.map((path): DiffView => {
    const setting = inFiles.get(path)
    const entry = inEffect.get(path)
    const value = setting && valueAt(path, setting.written, plainOf(entry?.content))
    return {
      path,
      modRevision: entry?.modRevision ?? 0,
      ...(entry !== undefined && { before: entry.content }),
      ...(value !== undefined && { after: { kind: 'value', value } }),
    }
  })
  const sealed = all.filter(({ before }) => before?.kind === 'sealed')
  const differences = all.filter(
    ({ before, after }) =>
      before?.kind !== 'sealed' &&
      (before === undefined || after === undefined || contentLine(before) !== contentLine(after)),
  )
  const remarks = differences.flatMap(({ path, after }) => {
    const setting = inFiles.get(path)
    return setting === undefined || after?.kind !== 'value'
      ? []
      : remarksOn(setting.written, maskedValue(path, after.value), path, setting.isTyped).map(
          (text) => ({ path, text }),
        )
  })
  return { differences, same: all.length - differences.length - sealed.length, sealed, remarks }
}

export interface ValueRemark {
  readonly path: string
  readonly text: string
}
