/** Works out which of the cluster's changes go into which file. The author's own edits stay. */
import { listOfPart } from '../../formats/index.js'
import type { Json } from '../../signing/index.js'
import type { CountersignClient } from '../index.js'
import { chooseSides, type Choosing, type Side } from './choose-sides.js'
import type { Divergence, FileComparison, WorkingCopy } from './compare-files.js'
import { mayHold, type LeftOut } from './read-folder.js'
import type { Setting } from './read-settings.js'
import { traceWrites, type Traced } from './trace-writes.js'

export interface Pulling {
  readonly copy: WorkingCopy
  readonly choosing: Choosing
  readonly leftOut: readonly LeftOut[]
  /** A file cannot have a path that is deeper than this. */
  readonly levels: number
}

export interface Pulled extends Traced {
  readonly file: string
  /** A secret is open here. Undefined removes the setting. */
  readonly value: Json | undefined
}

export interface PullPlan {
  readonly pulled: readonly Pulled[]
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
  const elsewhere = await base.readPathsOfOthers(new Set(settings.map(({ path }) => path)))
  const fileOf = placer(settings, elsewhere, pulling)
  const wholeOf = (path: string): string => listOfPart(path) ?? path
  // In a file, a temporary value would outlive its end, and the next import would bring it back.
  const temporary = new Set([...comparison.temporary.keys()].map(wholeOf))
  const all = [...comparison.divergences, ...(await addedSecrets(comparison, copy))].filter(
    ({ item }) => !temporary.has(wholeOf(item.path)),
  )
  const placed = all.filter(({ item }) => fileOf(item.path) !== undefined)
  const traced = await traceWrites(client, copy, placed)
  const choices = await chooseSides(comparison, traced, choosing, (one) => {
    const side = usualSide(one)
    // The file may have the only copy of a secret that its author can read.
    const losesSecret = side === 'cluster' && !one.item.before && base.secrets.has(one.item.path)
    return losesSecret && listOfPart(one.item.path) === undefined ? undefined : side
  })
  const pulled: Pulled[] = []
  const closed: Traced[] = []
  for (const choice of choices.filter(({ side }) => side === 'cluster')) {
    const { path, before } = choice.item
    const value = before?.kind === 'sealed' ? await copy.secrets.open(path, before) : before?.value
    if (before !== undefined && value === undefined) closed.push(choice)
    else pulled.push({ ...choice, value, file: fileOf(path) ?? '' })
  }
  // A list stays as it is, or its items could get the secrets of others.
  const held = new Set(closed.map(({ item }) => listOfPart(item.path)))
  return {
    pulled: pulled.filter(({ item: { path } }) => !held.has(listOfPart(path) ?? path)),
    edited: choices.flatMap(({ item, side }) => (side === 'file' ? item.path : [])),
    closed: closed.map(({ item }) => item.path),
    unplaced: all.flatMap(({ item }) => (fileOf(item.path) === undefined ? item.path : [])),
  }
}

/** Without a base, a value is replaced unasked only if the history still has it. */
function usualSide({ item, changedIn, isUncertain, isEarlier, writes }: Traced): Side | undefined {
  if (changedIn === 'file' || writes.length === 0) return 'file'
  if (changedIn === 'both') return undefined
  const isSafe = changedIn === 'cluster' || item.after === undefined || isEarlier || isUncertain
  return isSafe ? 'cluster' : undefined
}

/** Returns the sealed values that the user's identity opens, unless they were taken out of these files. */
async function addedSecrets(
  { entries, otherSecrets, base }: FileComparison,
  { secrets }: WorkingCopy,
): Promise<readonly Divergence[]> {
  const paths = new Set(otherSecrets)
  for (const { path } of base.shapes) paths.delete(path)
  const added: Divergence[] = []
  for (const { path, modRevision, content: before } of entries) {
    if (!paths.has(path) || before.kind !== 'sealed') continue
    if ((await secrets.open(path, before)) === undefined) continue
    added.push({ item: { path, modRevision, before }, changedIn: 'cluster', isUncertain: false })
  }
  return added
}

/** Returns a function that finds a path's file: the one that has it, or else the one with the nearest prefix. */
function placer(
  settings: readonly Setting[],
  elsewhere: ReadonlySet<string>,
  { leftOut, levels }: Pulling,
): (path: string) => string | undefined {
  const byPath = new Map(settings.map(({ path, file }) => [path, file]))
  const files = [...new Map(settings.map((setting) => [setting.file, setting])).values()]
  const nearestFirst = files
    .filter(({ names }) => names.length > 0)
    .sort((a, b) => b.prefix.length - a.prefix.length)
  return (given) => {
    const path = listOfPart(given) ?? given
    if (byPath.has(path) || elsewhere.has(path) || leftOut.some((each) => mayHold(each, path)))
      return byPath.get(path)
    const nearest = nearestFirst.find(({ prefix }) => path.startsWith(prefix))
    // The prefix of a folder's `.env` is also that of the other files in it.
    const most = files.length > 1 && nearest?.format === 'env' ? 1 : levels
    return path.slice(nearest?.prefix.length).split('/').length > most ? undefined : nearest?.file
  }
}
