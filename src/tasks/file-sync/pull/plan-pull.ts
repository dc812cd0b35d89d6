/** Works out which of the cluster's changes go into which file. The author's own edits stay. */
import { groupedBy } from '../../../base/grouped-by.js'
import { listOfPart } from '../../../domain/formats/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { CountersignClient } from '../../../client/api/index.js'
import { isSameWritten } from '../../../domain/differences/index.js'
import { chooseSides, type Choosing, type SyncSide } from '../compare/choose-sides.js'
import { spellerOf } from './choose-spelling.js'
import type { FileComparison, WorkingCopy } from '../compare/compare-files.js'
import { foldersOver, withDoubts } from './find-doubts.js'
import { findLostSecrets, findStaying, isClosed } from './lost-secrets.js'
import { mayHold, type LeftOutFile } from '../read/read-folder.js'
import type { Setting } from '../read/setting.js'
import { traceWrites, type Traced } from '../compare/trace-writes.js'
import type { FileDivergence } from '../compare/verdicts.js'
import {
  originReader,
  readPathsOfSiblings,
  type WriteSource,
  type WriteOrigin,
} from '../compare/write-origins.js'

export interface Pulling extends WriteSource {
  readonly choosing: Choosing
  readonly leftOut: readonly LeftOutFile[]
  readonly keepOrder: boolean | undefined
}

export interface Pulled extends Traced {
  readonly file: string
  /** A secret is open here. Undefined removes the setting. */
  readonly value: Json | undefined
  /** Where the value came from. */
  readonly setBy: WriteOrigin | undefined
}

export interface PullPlan {
  readonly pulled: readonly Pulled[]
  /** The pulled paths whose values leave the files. A list's secret that only moves is not among them. */
  readonly removed: readonly string[]
  /** The paths at which the files keep their own value. */
  readonly edited: readonly string[]
  /** Secrets that may have changed, and that no identity opens. */
  readonly closed: readonly string[]
  /** Active paths that belong in none of the files. */
  readonly unplaced: readonly string[]
}

export async function planPull(
  client: CountersignClient,
  pulling: Pulling,
  comparison: FileComparison,
): Promise<PullPlan> {
  const { copy, choosing } = pulling
  const { settings, base } = comparison
  const inFiles = new Set(settings.map(({ path }) => path))
  const elsewhere = new Set(await base.readPathsOfOthers(inFiles))
  const mayBeIn = placer(settings, elsewhere, pulling)
  const wholeOf = (path: string): string => listOfPart(path) ?? path
  // In a file, a temporary value would outlive its end, and the next import would bring it back.
  const temporary = new Set([...comparison.temporary.keys()].map(wholeOf))
  const all = [...comparison.divergences, ...(await addedSecrets(comparison, copy))].filter(
    ({ item }) => !temporary.has(wholeOf(item.path)),
  )
  const placed = all.filter(({ item }) => mayBeIn(item.path) !== undefined)
  const traced = await traceWrites(client, copy, placed)
  const additions = traced.flatMap(({ item, writes }) => (item.after === undefined ? writes : []))
  for (const path of await readPathsOfSiblings(pulling, additions, inFiles)) elsewhere.add(path)
  const fileOf = placer(settings, elsewhere, pulling)
  const byFile = groupedBy(traced, ({ item }) => fileOf(item.path))
  const { examined, setBy } = await examine(client, pulling, comparison, { byFile, elsewhere })
  const values = new Map<string, Json | undefined>()
  for (const one of examined) values.set(one.item.path, await openValue(one, copy))
  const lost = findLostSecrets(examined, values, base.secrets)
  // No answer would change these, so they need no question. A secret that opens may be one that the author keeps.
  const moot = findStaying(
    examined.filter((one) => one.item.before?.kind !== 'sealed' || isClosed(one, values)),
    values,
  )
  const doubted = examined.map((one): Traced => {
    const isReplaced = lost.has(one.item.path) && one.item.before !== undefined
    return isReplaced && usualSide(one) === 'cluster' ? { ...one, doubt: 'sealed whole' } : one
  })
  const choices = await chooseSides(comparison, doubted, choosing, (one) => {
    const side = usualSide(one)
    if (side === 'file' || one.verdict === 'both' || isClosed(one, values)) return side
    if (moot.has(one.item.path)) return 'cluster'
    return lost.has(one.item.path) ? undefined : side
  })
  const taken = choices.filter(({ side }) => side === 'cluster')
  const staying = findStaying(taken, values)
  const pulled = taken
    .filter(({ item }) => !staying.has(item.path))
    .map((choice): Pulled => {
      const { path } = choice.item
      return {
        ...choice,
        value: values.get(path),
        file: fileOf(path) ?? '',
        setBy: setBy.get(path),
      }
    })
  return {
    pulled,
    removed: pulled.flatMap(({ item: { path }, value }) =>
      value === undefined && (listOfPart(path) === undefined || lost.has(path)) ? path : [],
    ),
    edited: choices.flatMap(({ item, side }) => (side === 'file' ? item.path : [])),
    closed: taken.flatMap((one) => (isClosed(one, values) ? one.item.path : [])),
    unplaced: all.flatMap(({ item }) => (fileOf(item.path) === undefined ? item.path : [])),
  }
}

/**
 * Returns the settings that still differ after a pull, and that its plan does not account for. `after` compares the
 * written files as `drift` does, so no reason for leaving a setting behind can hide it.
 */
export function findNotPulled(
  { edited, closed, unplaced }: PullPlan,
  after: FileComparison,
): readonly string[] {
  const named = new Set([...edited, ...closed, ...unplaced, ...after.temporary.keys()])
  return after.divergences.flatMap(({ item: { path } }) => (named.has(path) ? [] : path))
}

async function openValue(
  { item }: FileDivergence,
  { secrets }: WorkingCopy,
): Promise<Json | undefined> {
  const { path, before } = item
  return before?.kind === 'sealed' ? secrets.open(path, before) : before?.value
}

interface Placed {
  readonly byFile: ReadonlyMap<string | undefined, readonly Traced[]>
  readonly elsewhere: ReadonlySet<string>
}

/** Reads where the cluster's side of each difference came from, and notes the doubts that remain. */
async function examine(
  client: CountersignClient,
  pulling: Pulling,
  { settings, entries, divergences, base }: FileComparison,
  { byFile, elsewhere }: Placed,
): Promise<{
  readonly examined: readonly Traced[]
  readonly setBy: ReadonlyMap<string, WriteOrigin>
}> {
  const active = new Map(entries.map((entry) => [entry.path, entry]))
  const agreeing = new Set(active.keys())
  for (const { item } of divergences) agreeing.delete(item.path)
  const based = new Set(base.shapes.map(({ path }) => path))
  const keepsQuotes = pulling.keepOrder !== false
  const examined: Traced[] = []
  const setBy = new Map<string, WriteOrigin>()
  for (const [file, own] of groupedBy(settings, (setting) => setting.file)) {
    const traced = byFile.get(file)
    if (traced === undefined || own[0] === undefined) continue
    const originOf = originReader(client, pulling, own[0])
    const origins = new Map<string, WriteOrigin['from']>()
    for (const {
      item: { path, before, after },
      writes,
    } of traced) {
      // A rollback or an end only brings back what an author had written.
      const authored = writes.filter(({ author }) => author !== '')
      const setting = authored.filter(({ content }) => content.kind !== 'deleted')
      const last = setting.find(
        ({ content }) => content.kind !== 'deleted' && isSameWritten(content, before),
      )
      if (last !== undefined) setBy.set(path, await originOf(last))
      for (const write of !before ? authored.slice(0, 1) : !after ? setting : []) {
        origins.set(path, (await originOf(write)).from)
        if (origins.get(path) !== 'no file') break
      }
    }
    const speller = spellerOf(own, keepsQuotes)
    for (const one of withDoubts({ own, traced, origins, active, agreeing, based, elsewhere })) {
      const { path } = one.item
      const value = listOfPart(path) === undefined ? await openValue(one, pulling.copy) : undefined
      const { doubt } = typeof value === 'string' ? speller(path, value, setBy.get(path)) : {}
      examined.push({ ...one, spellingDoubt: doubt })
    }
  }
  return { examined, setBy }
}

/** Without a base, a value is replaced unasked only if the history still has it. */
function usualSide({
  item,
  verdict,
  isUncertain,
  isEarlier,
  writes,
  doubt,
  spellingDoubt,
}: Traced): SyncSide | undefined {
  // The file's list may be split at a field that the cluster has never sealed. Such a part goes with its list.
  const followsList = verdict === 'cluster' && listOfPart(item.path) !== undefined
  if (verdict === 'file' || (writes.length === 0 && !followsList)) return 'file'
  if (verdict === 'both' || doubt !== undefined || spellingDoubt !== undefined) return undefined
  const isSafe = verdict === 'cluster' || item.after === undefined || isEarlier || isUncertain
  return isSafe ? 'cluster' : undefined
}

/** Returns the sealed values that the user's identity opens, unless they were taken out of these files. */
async function addedSecrets(
  { entries, otherSecrets, base }: FileComparison,
  { secrets }: WorkingCopy,
): Promise<readonly FileDivergence[]> {
  const paths = new Set(otherSecrets)
  for (const { path } of base.shapes) paths.delete(path)
  const added: FileDivergence[] = []
  for (const { path, modRevision, content: before } of entries) {
    if (!paths.has(path) || before.kind !== 'sealed') continue
    if ((await secrets.open(path, before)) === undefined) continue
    added.push({ item: { path, modRevision, before }, verdict: 'cluster', isUncertain: false })
  }
  return added
}

/** Returns a function that finds a path's file: the one that has it, or else the one with the nearest prefix. */
function placer(
  settings: readonly Setting[],
  elsewhere: ReadonlySet<string>,
  { leftOut, placing: { levels } }: Pulling,
): (path: string) => string | undefined {
  const byPath = new Map(settings.map(({ path, file }) => [path, file]))
  const files = [...new Map(settings.map((setting) => [setting.file, setting])).values()]
  const converted = files.filter(({ conversion }) => conversion !== undefined)
  const nearestFirst = files
    .filter(({ names }) => names.length > 0)
    .sort((a, b) => b.prefix.length - a.prefix.length)
  // A mapping in which only other files have settings is theirs.
  const theirs = new Set([...elsewhere].flatMap(foldersOver))
  for (const folder of [...byPath.keys()].flatMap(foldersOver)) theirs.delete(folder)
  return (given) => {
    const path = listOfPart(given) ?? given
    if (converted.some(({ prefix }) => path.startsWith(prefix))) return undefined
    if (
      byPath.has(path) ||
      foldersOver(path).some((one) => theirs.has(one)) ||
      leftOut.some((each) => mayHold(each, path))
    )
      return byPath.get(path)
    const nearest = nearestFirst.find(({ prefix }) => path.startsWith(prefix))
    // The prefix of a folder's `.env` is also that of the other files in it.
    const most = files.length > 1 && nearest?.format === 'env' ? 1 : levels
    return path.slice(nearest?.prefix.length).split('/').length > most ? undefined : nearest?.file
  }
}
