/**
 * Settings from .env, JSON, YAML, .properties or INI files, each with the path that it belongs to. In a folder
 * the names of folders and files are part of the path: `shop/payments.yaml` holds what is below
 * `/shop/payments/`, and `shop/.env` what is below `/shop/`.
 */
import { stat } from 'node:fs/promises'
import path from 'node:path'
import { Option, type Command } from 'commander'
import { isPath } from '../../approval/index.js'
import { compareCodeUnits, type Json } from '../../signing/index.js'
import type { DiffView, EntryContent, EntryView } from '../../state-machine/index.js'
import { readFailure } from '../index.js'
import { formatOf, readValues } from '../../formats/settings/read-values.js'
import { isNames, remarksOn, valueAt, type Written } from '../../formats/settings/scalars.js'
import { badInput, usage } from '../../base/failures.js'
import { contentLine } from '../../cli/present/content.js'
import { filesInFolder, leftOutLines, type LeftOut } from './read-folder.js'
import { maskedValue } from './secrets.js'

export interface Setting {
  readonly path: string
  readonly value: Json
  /** What the value was made of: beside what is in effect it may be another. */
  readonly written: Written
  /** As a person finds it. */
  readonly file: string
}

interface Placing {
  /** The prefix that the file or folder stands for; ends in "/". */
  readonly below: string
  /** So many levels of names become segments of a path; what is deeper is a value. 0: the whole file. */
  readonly levels: number
}

/** What a folder holds and is not read is added to `leftOut`. */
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

/** What of a file's name belongs to the path; undefined: files with its ending are not read. */
function stemOf(name: string): string | undefined {
  return formatOf(name) === undefined ? undefined : name.slice(0, -extensionOf(name).length)
}

function settingsIn(
  document: Written,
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

/** `.env` itself is all extension. */
function extensionOf(name: string): string {
  const base = path.basename(name)
  return base === '.env' ? base : path.extname(base).toLowerCase()
}

function flat(
  branch: ReadonlyMap<string, Written>,
  above: string,
  levels: number,
): readonly (readonly [string, Written])[] {
  if (levels === 0) return [[above, branch]]
  return [...branch].flatMap(([name, value]) => {
    const at = `${above}/${name}`
    return levels > 1 && isBranch(value) ? flat(value, at, levels - 1) : [[at, value] as const]
  })
}

const isBranch = (written: Written): written is ReadonlyMap<string, Written> =>
  isNames(written) && written.size > 0

const isEmpty = (written: Written): boolean =>
  written === null || (isNames(written) && written.size === 0)

/** Where files belong in the configuration: the same for import and drift. */
export interface PlacingOptions {
  readonly below: string
  readonly levels: number
}

/** As deep as a path may be. */
const everyLevel = 32

export function addPlacingOptions(command: Command): Command {
  return command
    .argument('<place>', 'a .env, JSON, YAML, .properties or INI file, or a folder of them')
    .requiredOption('--below <prefix>', 'the prefix that the settings go under, e.g. /prod/shop/')
    .addOption(
      new Option(
        '--levels <n>',
        'how many levels of names become paths; deeper ones stay in the value',
      )
        .argParser(levelsOf)
        .default(everyLevel, 'all'),
    )
}

export function placingOf({ below, levels }: PlacingOptions): Placing {
  const prefix = below.endsWith('/') ? below : `${below}/`
  if (prefix === '/' || isPath(prefix.slice(0, -1))) return { below: prefix, levels }
  throw badInput(`"${below}" is not a prefix.`, 'A prefix looks like /prod/shop/.')
}

function levelsOf(text: string): number {
  const levels = Number(text)
  if (/^\d{1,2}$/.test(text) && levels <= everyLevel) return levels
  throw usage(`--levels must be a whole number from 0 to ${everyLevel}, not "${text}".`)
}

interface Comparison {
  /** By path. `before` is in effect, `after` stands in a file. */
  readonly differences: readonly DiffView[]
  readonly same: number
  /** Nobody here can read these, so they are neither the same nor different. */
  readonly sealed: readonly DiffView[]
  /** Values that may have been meant as something else. */
  readonly remarks: readonly string[]
}

/** Undefined where nothing stands, or what nobody here can read. */
export function plainOf(content: EntryContent | undefined): Json | undefined {
  return content === undefined || content.kind === 'sealed' ? undefined : content.value
}

/** What files say beside what is in effect. */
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
