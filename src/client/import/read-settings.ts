/**
 * Reads settings from .env, JSON, YAML, .properties and INI files, and gives each a path. In a folder, the names of
 * subfolders and files are part of the path: `shop/payments.yaml` sets the paths under `/shop/payments/`, and
 * `shop/.env` those under `/shop/`.
 */
import { stat } from 'node:fs/promises'
import path from 'node:path'
import { isPath } from '../../approval/index.js'
import { compareCodeUnits, type Json } from '../../signing/index.js'
import type { DiffView, EntryContent, EntryView } from '../../state-machine/index.js'
import { badInput, readFailure } from '../../base/failures.js'
import {
  formatOf,
  isRawMap,
  readValues,
  remarksOn,
  valueAt,
  type RawValue,
} from '../../formats/index.js'
import { contentLine } from '../review/index.js'
import { filesInFolder, leftOutLines, type LeftOut } from './read-folder.js'
import { maskedValue } from './secrets.js'

export interface Setting {
  readonly path: string
  readonly value: Json
  /** The value as written in the file. Its type is decided again when it is compared with an active value. */
  readonly written: RawValue
  /** The file's path relative to the imported folder. */
  readonly file: string
}

export interface Placing {
  /** The prefix for the settings. It ends in "/". */
  readonly below: string
  /** How many levels of names become path segments. Deeper names stay in the value. With 0, a file is one value. */
  readonly levels: number
}

/** Reads a file or a folder. Skipped files of a folder are added to `leftOut`. */
export async function readSettings(
  place: string,
  placing: Placing,
  leftOut: LeftOut[] = [],
): Promise<readonly Setting[]> {
  const found = await stat(place).catch((error: unknown) => {
    throw readFailure(place, error)
  })
  const settings = found.isDirectory()
    ? await settingsInFolder(place, placing, leftOut)
    : settingsIn(await readValues(place), path.basename(place), placing)
  if (settings.length === 0) {
    throw badInput(
      [`${place} has no settings.`, ...leftOutLines(leftOut)].join('\n'),
      'Use .env, JSON, YAML, .properties or INI files.',
    )
  }
  const places = new Map<string, string>()
  for (const { path: at, file } of settings) {
    const other = places.get(at)
    if (other !== undefined) throw badInput(`${at} is set in both ${other} and ${file}.`)
    places.set(at, file)
  }
  return settings
}

async function settingsInFolder(
  root: string,
  { below, levels }: Placing,
  leftOut: LeftOut[],
): Promise<readonly Setting[]> {
  const found = await filesInFolder(root, below, stemOf)
  leftOut.push(...found.leftOut)
  const settings: Setting[] = []
  for (const { file, shown, below: prefix, holds } of found.files) {
    const document = await readValues(file)
    if (isEmpty(document)) {
      leftOut.push({ file: shown, why: 'it has no settings', holds })
      continue
    }
    for (const one of settingsIn(document, shown, { below: prefix, levels })) settings.push(one)
  }
  return settings
}

/** Returns undefined for an unsupported extension. */
function stemOf(name: string): string | undefined {
  return formatOf(name) === undefined ? undefined : name.slice(0, -extensionOf(name).length)
}

function settingsIn(
  document: RawValue,
  shown: string,
  { below, levels }: Placing,
): readonly Setting[] {
  if (!isBranch(document)) {
    throw badInput(
      `${shown} has no names with values.`,
      'Give each value a name: PORT=8080 in .env, PORT: 8080 in YAML, {"PORT": 8080} in JSON.',
    )
  }
  return flat(document, below.slice(0, -1), levels).map(([at, written]) => {
    const isRight: boolean = isPath(at)
    if (isRight) return { path: at, value: valueAt(at, written), written, file: shown }
    throw badInput(
      `${shown}: "${at}" is not a path.`,
      'Names may have letters, digits and . _ ~ -. Or use --levels to keep deeper names inside a value; --levels 0 makes the whole file one value.',
    )
  })
}

/** The name `.env` counts as an extension with an empty stem. */
function extensionOf(name: string): string {
  const base = path.basename(name)
  return base === '.env' ? base : path.extname(base).toLowerCase()
}

function flat(
  branch: ReadonlyMap<string, RawValue>,
  above: string,
  levels: number,
): readonly (readonly [string, RawValue])[] {
  if (levels === 0) return [[above, branch]]
  return [...branch].flatMap(([name, value]) => {
    const at = `${above}/${name}`
    return levels > 1 && isBranch(value) ? flat(value, at, levels - 1) : [[at, value] as const]
  })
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
  readonly remarks: readonly string[]
}

/** Returns undefined if the content is absent or sealed. */
export function plainOf(content: EntryContent | undefined): Json | undefined {
  return content === undefined || content.kind === 'sealed' ? undefined : content.value
}

export function compareSettings(
  settings: readonly Setting[],
  entries: readonly EntryView[],
): Comparison {
  const inFiles = new Map(settings.map((setting) => [setting.path, setting]))
  const inEffect = new Map(entries.map((entry) => [entry.path, entry]))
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
      : remarksOn(setting.written, maskedValue(path, after.value), path)
  })
  return { differences, same: all.length - differences.length - sealed.length, sealed, remarks }
}
