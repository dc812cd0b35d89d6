/**
 * Adds to a diff what layouts make of it for readers. It reads the layouts and settings around the change, and verifies
 * them like old values. No proof shows that a node has left none out, so a majority is asked for the layouts.
 */
import { isLayoutPath, type Path } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { pushAll } from '../../base/lists.js'
import {
  comparedValuesMax,
  FileBounds,
  isSettingPath,
  knownValueOf,
  layoutEffects,
  readAround,
  type LayoutQuestion,
} from '../../domain/layouts/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import { withNamedMembers } from './named-members.js'
import { entriesAt } from './current-entries.js'
import {
  claimOf,
  withSurroundings,
  type ClaimedDiff,
  type Neighbour,
  type ShownDiff,
} from '../../domain/differences/index.js'
import { deliveredEdits, planDiff, withDoubt, withEffects } from '../../domain/review/index.js'
import type { CountersignClient } from './types.js'
import { groupedBy } from '../../base/grouped-by.js'

export interface EntrySource extends Pick<CountersignClient, 'get'> {
  readonly first: (prefix: string, limit: number) => Promise<readonly EntryView[]>
}

export interface DeliverySource extends EntrySource {
  /** Returns what most nodes answer. The page has only its own node. */
  readonly byMajority?: (
    ask: (node: EntrySource) => Promise<readonly EntryView[]>,
  ) => Promise<readonly EntryView[]>
  readonly verify: (claimed: ClaimedDiff) => Promise<readonly ShownDiff[]>
  /** Also reads the rest of each file that the change touches, to show the lines around its own. */
  readonly readsFiles?: boolean
  readonly ahead?: ReadAhead | undefined
}

/** The first read of `withDelivery`, begun before the diff was verified. */
export interface ReadAhead {
  readonly question: string
  readonly entries: Promise<readonly EntryView[]>
}

/** Asks for the layouts while the old values are verified. The answer is used only if the verified diff has the same question. */
export function readAhead(
  unverified: readonly ShownDiff[],
  source: DeliverySource,
): ReadAhead | undefined {
  // What is asked about a layout depends on its old value, which a node could have made up.
  if (unverified.some(({ path }) => isLayoutPath(path))) return undefined
  if (!unverified.some(({ path }) => isSettingPath(path))) return undefined
  const first = readAround(deliveredEdits(unverified)).next()
  if (first.done === true) return undefined
  const entries = answer(first.value, source)
  // The review may end before it needs the answer.
  entries.catch(() => undefined)
  return { question: JSON.stringify(first.value), entries }
}

/** `diff` has been verified. For the writes of a rollback plan, `earlier` is the diff of its change. */
export async function withDelivery(
  diff: readonly ShownDiff[],
  source: DeliverySource,
  earlier: readonly ShownDiff[] = [],
): Promise<readonly ShownDiff[]> {
  if (!diff.some(({ path }) => isSettingPath(path))) return withNamedMembers(diff, source)
  const edits = deliveredEdits(earlier.length === 0 ? diff : planDiff(earlier, diff))
  const read = new Map<Path, EntryView>()
  const asking = readAround(edits, deliveredEdits(earlier))
  let step = asking.next()
  while (step.done !== true) {
    let entries: readonly EntryView[]
    try {
      entries = await answer(step.value, source)
    } catch (thrown) {
      const { code } = CountersignError.from(thrown)
      return withDoubt(
        diff,
        `the layouts and settings around this change could not be read (${code})`,
      )
    }
    for (const entry of entries) read.set(entry.path, entry)
    step = asking.next(new Map(entries.map(({ path, content }) => [path, knownValueOf(content)])))
  }
  const { values, isPartial } = step.value
  const writesLayout = diff.some(({ path }) => isLayoutPath(path))
  if (!writesLayout && ![...values.keys()].some(isLayoutPath)) return diff
  const effects = layoutEffects(edits, values)
  for (const { path } of [...diff, ...earlier]) read.delete(path)
  // Each proof takes a call, so other settings are verified only if something is said about them.
  const namesOthers = writesLayout || effects.some(({ kind }) => kind === 'inserted')
  const used = [...read.values()].filter(({ path }) => namesOthers || isLayoutPath(path))
  const checked = await source.verify(claimOf(used))
  const doubtful = [...diff, ...checked].find(({ unverified }) => unverified !== undefined)
  let shown = withEffects(diff, effects)
  if (source.readsFiles === true && earlier.length === 0 && !isPartial && doubtful === undefined) {
    const bounds = new FileBounds(edits, values)
    const files = new Set(
      diff.flatMap(({ path }) => (isSettingPath(path) ? bounds.laidOutOver(path).slice(0, 1) : [])),
    )
    const wholeFiles = await listFiles(files, source, read)
    for (const { path } of diff) read.delete(path)
    return withSurroundings(shown, {
      wholeFiles,
      neighbours: await verifyNeighbours([...read.values()], used, source),
    })
  }
  if (isPartial)
    shown = withDoubt(
      shown,
      `only ${comparedValuesMax} of the settings around this change were compared`,
    )
  if (doubtful?.unverified === undefined) return shown
  return withDoubt(shown, `a value that it depends on is not verified, as ${doubtful.unverified}`)
}

/** Adds the files' entries to `read`, and returns the files that were read whole. The others are shown as excerpts. */
async function listFiles(
  files: Iterable<string>,
  source: DeliverySource,
  read: Map<Path, EntryView>,
): Promise<readonly string[]> {
  const whole: string[] = []
  let left = comparedValuesMax
  for (const prefix of files) {
    const entries = await source.first(prefix, left + 1).catch(() => undefined)
    if (entries === undefined || entries.length > left) break
    left -= entries.length
    for (const entry of entries) if (!read.has(entry.path)) read.set(entry.path, entry)
    whole.push(prefix)
  }
  return whole
}

/** Each change that wrote a neighbour costs a receipt. The values of further ones are not shown. */
const neighbourReceiptsMax = 64

async function verifyNeighbours(
  entries: readonly EntryView[],
  proven: readonly EntryView[],
  source: DeliverySource,
): Promise<readonly Neighbour[]> {
  const verified = new Set(proven.map(({ path }) => path))
  const byWriter = groupedBy(
    entries.filter(({ path }) => !verified.has(path)),
    ({ changeId }) => changeId,
  )
  const asked = [...byWriter.values()]
    .sort((a, b) => b.length - a.length)
    .slice(0, neighbourReceiptsMax)
  for (const { path, unverified } of await source.verify(claimOf(asked.flat()))) {
    if (unverified === undefined) verified.add(path)
  }
  return entries
    .map(({ path, content }) => ({ path, content, isVerified: verified.has(path) }))
    .filter(({ path, isVerified }) => isVerified || !isLayoutPath(path))
}

async function answer(
  question: LayoutQuestion,
  source: DeliverySource,
): Promise<readonly EntryView[]> {
  if (source.ahead?.question === JSON.stringify(question)) return source.ahead.entries
  if ('prefix' in question) return source.first(question.prefix, question.limit)
  const ask = (node: EntrySource): Promise<readonly EntryView[]> =>
    readMany(node, '/', question.paths)
  return source.byMajority?.(ask) ?? ask(source)
}

/** Up to this many paths are read one by one. */
const singleReadsMax = 32
/** A list replaces single reads unless the folder holds more than this many values for each of them. */
const listedPerPathMax = 8

/** Every setting could have a layout of its own, and hardly any has. So one list saves thousands of reads. */
async function readMany(
  source: EntrySource,
  folder: string,
  paths: readonly Path[],
): Promise<readonly EntryView[]> {
  const groups = [
    ...groupedBy(paths, (path) => path.slice(0, path.indexOf('/', folder.length) + 1)),
  ]
  const large = groups.filter(([inner, its]) => inner !== '' && its.length > singleReadsMax)
  const rest = groups.flatMap((group) => (large.includes(group) ? [] : group[1]))
  // If nearly all paths are in one inner folder, the list of that one is shorter.
  if (large.length > 1 || rest.length > singleReadsMax) {
    const limit = listedPerPathMax * paths.length
    const listed = await source.first(folder, limit)
    const asked = new Set(paths)
    if (listed.length < limit) return listed.filter(({ path }) => asked.has(path))
  }
  const found = [...(await entriesAt(source, rest)).values()]
  for (const [inner, its] of large) pushAll(found, await readMany(source, inner, its))
  return found
}
