/**
 * Shows the settings of a change as the files that readers get, before and after. The lines are written from signed and
 * verified values. What they do not show exactly stays a row of the diff, or becomes a sentence.
 */
import {
  isLayoutPath,
  layoutPathOf,
  layoutPathsOver,
  parseLayout,
  type Path,
} from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { isObject } from '../../../base/unknown-json.js'
import {
  describeEffects,
  FileBounds,
  isSettingPath,
  knownValueOf,
  layoutEffects,
  syntaxOf,
  withSide,
  type LayoutEffect,
  type FileSyntax,
} from '../../layouts/index.js'
import type { Sentence } from '../../wording/index.js'
import { plainSecretsIn } from '../../risk/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { EntryContent } from '../../../core/state-machine/index.js'
import { flagSentencesOf } from '../sentences.js'
import {
  exactLine,
  markLines,
  retypedText,
  surroundings,
  type DiffLine,
  type Neighbour,
  type ShownDiff,
} from '../../differences/index.js'
import { deliveredEdits } from '../delivery.js'
import { pairBySetting } from './pair-lines.js'
import {
  needsOwnRow,
  writeSide,
  type FileSide,
  type FileSlot,
  type WrittenLine,
} from './write-side.js'

export type FileLine = DiffLine & Pick<WrittenLine, 'path' | 'about' | 'member' | 'section'>

export interface ShownFile {
  readonly prefix: string
  readonly syntax: FileSyntax
  /** False if the file may have further settings, which the change does not write. */
  readonly isWhole: boolean
  readonly lines: readonly FileLine[]
  /** The writes that the file shows, with that of its layout. They need no row. */
  readonly writes: readonly ShownDiff[]
  /** The paths of its other writes, whose findings stand in their rows. */
  readonly ownRows: ReadonlySet<Path>
  readonly sentences: readonly Sentence[]
}

export interface FilesAndRows {
  readonly files: readonly ShownFile[]
  readonly rows: readonly ShownDiff[]
}

type SideName = 'before' | 'after'

/** All that is known of one file. */
interface Parts {
  readonly prefix: string
  readonly writes: readonly ShownDiff[]
  readonly neighbours: readonly Neighbour[]
  readonly values: Readonly<Record<SideName, ReadonlyMap<Path, Json>>>
  readonly bounds: FileBounds
}

/** `isPast` is for a closed change. Its neighbours are unknown, so what its layouts did to them is not spelled out. */
export function splitIntoFiles(diff: readonly ShownDiff[], isPast = false): FilesAndRows {
  if (isPast) return split(diff, true)
  const found = known.get(diff) ?? split(diff, false)
  known.set(diff, found)
  return found
}

/** Several parts of one review ask for the same diff. */
const known = new WeakMap<readonly ShownDiff[], FilesAndRows>()

function split(diff: readonly ShownDiff[], isPast: boolean): FilesAndRows {
  const settings = diff.filter(({ path }) => isSettingPath(path))
  if (settings.some(isDoubtful) || settings.some(lacksSurroundings))
    return { files: [], rows: diff }
  const { neighbours = [], wholeFiles = [] } = settings[0]?.[surroundings] ?? {}
  const edits = deliveredEdits(settings)
  const others = new Map(neighbours.map(({ path, content }) => [path, knownValueOf(content)]))
  const values = {
    before: withSide(others, edits, 'before'),
    after: withSide(others, edits, 'after'),
  }
  const bounds = new FileBounds(edits, others)
  if (bounds.overlap()) return { files: [], rows: diff }
  const effects = layoutEffects(edits, others).filter(({ kind }) => !isPast || kind !== 'idle')
  const byCause = groupedBy(effects, ({ cause }) => cause)
  const byFile = groupedBy(neighbours, ({ path }) => bounds.fileOf(path))
  const files: ShownFile[] = []
  for (const [prefix, writes] of groupedBy(settings, ({ path }) => bounds.fileOf(path))) {
    if (prefix === undefined) continue
    const file = compareFile({
      prefix,
      writes,
      neighbours: byFile.get(prefix) ?? [],
      values,
      bounds,
    })
    if (file === undefined) continue
    const own = file.writes.flatMap(({ path }) => byCause.get(path) ?? [])
    const isShown = (effect: LayoutEffect): boolean =>
      bounds.fileOf(effect.path) === prefix && showsInLines(effect, file)
    const isReordered = own.some((effect) => effect.kind === 'reordered' && isShown(effect))
    const sentences = [
      ...(isReordered ? [{ text: 'The order of names changes.' }] : []),
      ...describeEffects(own.filter((effect) => !isShown(effect))),
      ...describeMappings(file.writes),
    ]
    const ownRows = new Set(writes.map(({ path }) => path))
    for (const { path } of file.writes) ownRows.delete(path)
    files.push({ ...file, prefix, ownRows, isWhole: wholeFiles.includes(prefix), sentences })
  }
  const shown = new Set(files.flatMap(({ writes }) => writes))
  return { files, rows: diff.filter((item) => !shown.has(item)) }
}

/** Rows say what is in doubt. They also show a value that lies at the path of a layout and is none. */
function isDoubtful({
  path,
  before,
  after,
  unverified,
  missing,
  isDeliveryUncertain,
}: ShownDiff): boolean {
  if (unverified !== undefined || missing !== undefined || isDeliveryUncertain === true) return true
  return (
    isLayoutPath(path) &&
    [before, after].some(
      (side) => side !== undefined && parseLayout(knownValueOf(side)) === undefined,
    )
  )
}

/** The sentences of such a write come from layouts that a file would not know. */
const lacksSurroundings = (item: ShownDiff): boolean =>
  item.delivery !== undefined && item[surroundings] === undefined

interface Compared extends Pick<ShownFile, 'syntax' | 'lines' | 'writes'> {
  /** The paths whose new values have only a label. */
  readonly labelled: ReadonlySet<Path>
}

function compareFile(parts: Parts, syntax = preferredSyntax(parts)): Compared | undefined {
  const was = collectSide(parts, 'before', syntax)
  const is = collectSide(parts, 'after', syntax)
  const before = writeSide(was, syntax)
  const after = writeSide(is, syntax)
  if (before === undefined || after === undefined)
    return syntax === 'yaml' ? undefined : compareFile(parts, 'yaml')
  const { lines } = markLines(before, after)
  const changed = new Set(lines.filter(({ mark }) => mark !== ' ').map(({ source }) => source.path))
  if (changed.size === 0) return undefined
  return {
    syntax,
    lines: pairBySetting(
      lines.map(({ mark, parts, source: { path, about, member, section } }) => ({
        mark,
        parts,
        path,
        about,
        member,
        section,
      })),
    ),
    writes: parts.writes.filter(
      (item) => isLayoutPath(item.path) || (changed.has(item.path) && !hasOwnRow(item, syntax)),
    ),
    labelled: new Set([...is.slots].filter(([, slot]) => 'label' in slot).map(([path]) => path)),
  }
}

/** Without a word from the layout, names in capitals are taken for an environment. */
function preferredSyntax({ prefix, writes, values }: Parts): FileSyntax {
  const layout = layoutPathOf(prefix)
  const isVariable = ({ path }: ShownDiff): boolean =>
    isLayoutPath(path) || /^[A-Z_\d]+$/.test(path.slice(prefix.length))
  const named = syntaxOf(parseLayout(values.after.get(layout) ?? values.before.get(layout)))
  return named ?? (writes.every(isVariable) ? 'env' : 'yaml')
}

function collectSide(parts: Parts, side: SideName, syntax: FileSyntax): FileSide {
  const { prefix, writes, neighbours, values, bounds } = parts
  const slots = new Map<Path, FileSlot>()
  for (const neighbour of neighbours) slots.set(neighbour.path, slotBeside(neighbour, syntax))
  for (const item of writes) {
    const content = item[side]
    if (content === undefined) continue
    slots.set(item.path, hasOwnRow(item, syntax) ? { label: '(shown below)' } : slotFor(content))
  }
  for (const inner of bounds.filesIn(prefix, side))
    slots.set(inner.slice(0, -1), { label: '(a file of its own)' })
  const inside = [...slots.keys()].filter(isLayoutPath)
  for (const path of inside) slots.delete(path)
  const layouts = [...layoutPathsOver(prefix), ...inside].map(
    (path) => [path, values[side].get(path) ?? null] as const,
  )
  return { prefix, slots, layouts }
}

function slotBeside({ path, content, isVerified }: Neighbour, syntax: FileSyntax): FileSlot {
  if (!isVerified) return { label: '(not verified)' }
  const value = knownValueOf(content)
  if (needsOwnRow(value, syntax))
    return { label: typeof value === 'string' ? '(a text)' : '(a long value)' }
  // Nobody has asked for this value, and the review may end up in a pipeline's log.
  const hasSecret =
    content.kind !== 'sealed' && value !== '(secret)' && plainSecretsIn(path, value).size > 0
  return hasSecret ? { label: '(has a secret)' } : slotFor(content)
}

const slotFor = (content: EntryContent): FileSlot =>
  content.kind === 'sealed' ? { label: exactLine(content) } : { value: content.value }

/** A flag is shown in words and a retyped secret with a warning, which the lines of a file have no room for. */
const hasOwnRow = (item: ShownDiff, syntax: FileSyntax): boolean =>
  [item.before, item.after].some(
    (side) => side !== undefined && needsOwnRow(knownValueOf(side), syntax),
  ) ||
  flagSentencesOf(item) !== undefined ||
  retypedText(item.before, item.after) !== undefined

/** Only what is new may go without words, and a mark only in a syntax that it changes. */
function showsInLines(effect: LayoutEffect, { syntax, labelled, writes }: Compared): boolean {
  if (effect.kind === 'idle') return onlyJoinsNewNames(effect, writes)
  if (effect.from !== undefined) return false
  const { kind, path, cause, before, after } = effect
  const isChanged = before !== undefined && JSON.stringify(before) !== JSON.stringify(after)
  switch (kind) {
    case 'name':
      return !isChanged
    case 'bare':
    case 'float':
    case 'bareNames':
    case 'quotes':
      // A value that meets an older mark may surprise its author.
      if (before === undefined && !isLayoutPath(cause)) return false
      return !isChanged && !labelled.has(path) && syntaxesOfMark[kind].includes(syntax)
    case 'reordered':
    case 'inserted':
    case 'appended':
    case 'unsorted':
      return !labelled.has(path)
  }
}

/** A sorted order counts as idle. For names such as `prometheus.io/port` it is needed, and their new lines show it. */
function onlyJoinsNewNames(
  { path, field, before, after }: Extract<LayoutEffect, { readonly kind: 'idle' }>,
  writes: readonly ShownDiff[],
): boolean {
  if (field !== 'order' || Object.keys(before).length > 0) return false
  const top = path.slice(0, path.lastIndexOf('/'))
  const added = new Set(writes.filter((item) => item.before === undefined).map((item) => item.path))
  return Object.entries(after as Readonly<Record<string, readonly string[]>>).every(
    ([place, names]) =>
      !place.includes('~') &&
      names.some((name) => name.includes('/')) &&
      names.every((name) => added.has(`${top}${place}/${name}`)),
  )
}

const syntaxesOfMark = {
  bare: ['yaml'],
  bareNames: ['yaml'],
  float: ['yaml', 'json', 'toml'],
  quotes: ['ini'],
}

/** A file looks the same whether a mapping is one value or a folder, but a reader of one path notices. */
function describeMappings(writes: readonly ShownDiff[]): readonly Sentence[] {
  const isMapping = (content: EntryContent | undefined): boolean => {
    const value = content && knownValueOf(content)
    return isObject(value) && Object.keys(value).length > 0
  }
  const paths = writes
    .filter(
      ({ path, before, after }) => !isLayoutPath(path) && isMapping(after) && !isMapping(before),
    )
    .map(({ path }) => path)
  return paths.length === 0
    ? []
    : [{ text: 'Each of these mappings is stored as one value:', after: paths }]
}

/** Returns a summary such as `yaml: 2 changed, 1 new`. */
export function summarizeFile({ syntax, writes, isWhole }: ShownFile): string {
  const edits = groupedBy(
    writes.filter(({ path }) => !isLayoutPath(path)),
    ({ before, after }) =>
      before === undefined ? 'new' : after === undefined ? 'deleted' : 'changed',
  )
  const counts = Array.from(edits, ([edit, its]) => `${its.length} ${edit}`).join(', ')
  return `${syntax}${isWhole ? '' : ' excerpt'}${counts && `: ${counts}`}`
}
