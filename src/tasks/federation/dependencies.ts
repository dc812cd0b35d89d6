/**
 * Finds what a change builds on in the followed cluster: the changes that it depends on, and the values that it asserts.
 * Its approvers signed it only on top of those, so it is proposed only on top of their local counterparts.
 */
import {
  isSystemPath,
  isWithin,
  limits,
  pathHere,
  type FederatedCluster,
  type Hex16,
  type Path,
  type ProposeBody,
} from '../../core/approval/index.js'
import { ignoring } from '../../base/failures.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import { findPromotionTargets } from '../../client/changes/index.js'
import type { ChangeSummary, HistoryView } from '../../domain/queries/index.js'
import type { FederationRoute } from './followed.js'
import { isAlive, proposalsOf } from './proposals.js'
import { isSameValue } from './kept-values.js'

export interface Dependencies {
  /** The local changes that must be active first. */
  readonly dependsOn: readonly Hex16[]
  /** Set if it cannot be proposed yet. */
  readonly note?: string
  /** Only people here can end that wait. */
  readonly needsPeople?: boolean
}

/** Reports whether the local path has the value of a write there, or one that people have written since. */
export type IsSettled = (path: Path, write: HistoryView) => Promise<boolean>

interface Context {
  readonly route: FederationRoute
  readonly carry: FederatedCluster['carry']
  readonly change: ChangeSummary
  readonly isSettled: IsSettled
}

/** A change there, with the paths that count if they are not all of its own. */
interface Need {
  readonly changeId: Hex16
  readonly paths?: readonly Path[]
}

export const pathsNamedMax = 5

export async function findDependencies(
  context: Context,
  { dependsOn = [], asserts = [] }: ProposeBody,
): Promise<Dependencies> {
  const asserted = await mapInGroups(
    asserts.filter(({ path, modRevision }) => modRevision > 0 && !isSystemPath(path)),
    async ({ path }): Promise<Need> => ({
      changeId: (await writeBefore(context, path))?.changeId ?? '',
      paths: [path],
    }),
  )
  const needs = [...dependsOn.map((changeId) => ({ changeId })), ...asserted]
  const found = await mapInGroups(needs, (need) => findLocal(context, need))
  const ids = [...new Set(found.flatMap((one) => one.dependsOn))]
  const needsPeople = ids.length > limits.dependsOnMax || found.some((one) => one.needsPeople)
  const tooMany = `it depends on more than ${limits.dependsOnMax} changes. Propose it by hand`
  const note =
    found.find((one) => one.note !== undefined)?.note ??
    (ids.length > limits.dependsOnMax ? tooMany : undefined)
  return note === undefined ? { dependsOn: ids } : { dependsOn: [], note, needsPeople }
}

const met: Dependencies = { dependsOn: [] }

async function findLocal(context: Context, need: Need): Promise<Dependencies> {
  const { route, carry, change } = context
  const reading = route.there.getChange(need.changeId)
  const other = (await reading.catch(ignoring('NOT_A_READER')).catch(ignoring('UNKNOWN_CHANGE')))
    ?.value
  const depends = `it depends on ${other === undefined ? 'a change' : shortId(other.changeId)} there`
  const paths = need.paths ?? other?.paths
  if (paths === undefined)
    return {
      ...met,
      note: `${depends} that the courier may not read. Propose it by hand`,
      needsPeople: true,
    }
  // Each cluster has its own members.
  if (other?.kind === 'identity' || other?.kind === 'node') return met

  const carried = paths.filter((path) => pathHere(path, carry) !== null)
  let isDeclined = false
  if (carried.length === 0) {
    // What was promoted from staging has done its work there.
    const targets = await findPromotionTargets(route.there, paths)
    if (change.paths.some((path) => isWithin(targets, path))) return met
  } else if (other?.state === 'ACTIVE') {
    const { nextId, state } = await proposalsOf(route, other.changeId, 'carry')
    if (isAlive(state)) return { dependsOn: [nextId] }
    isDeclined = state !== undefined
  }
  const own = new Set(change.paths)
  const asked = (carried.length > 0 ? carried : paths).filter((path) => !own.has(path))
  const missing = (await mapInGroups(asked, (path) => findMissing(context, path))).flat()
  if (missing.length === 0) return { dependsOn: await findRollingOut(context, asked) }
  const why = carried.length > 0 ? 'has not come here' : 'is not carried'
  const waits = `It waits until that comes, or people set ${firstFew(missing, pathsNamedMax)} here`
  return {
    ...met,
    note: `${depends}, which ${why}. ${waits}`,
    needsPeople: carried.length === 0 || isDeclined,
  }
}

/** A path that is not carried is looked for where it would be without `except`, or else under its own name. */
function placeOf({ carry }: Context, source: Path): Path {
  const prefixes = carry.map(({ from, to }) => ({ from, to }))
  return pathHere(source, prefixes) ?? source
}

async function latestAt(
  client: FederationRoute['here'],
  path: Path,
): Promise<HistoryView | undefined> {
  return (await client.history(path, { limit: 1 })).value[0]
}

/** Returns the local changes to these paths that have not reached all replicas yet, and may still be rolled back. */
async function findRollingOut(
  context: Context,
  sources: readonly Path[],
): Promise<readonly Hex16[]> {
  const writes = await mapInGroups(sources, (source) =>
    latestAt(context.route.here, placeOf(context, source)),
  )
  return writes.flatMap((write) => (write?.rollout === undefined ? [] : [write.changeId]))
}

async function findMissing(context: Context, source: Path): Promise<readonly Path[]> {
  const { route, isSettled } = context
  const path = placeOf(context, source)
  const then = await writeBefore(context, source)
  if (then === undefined || (await isSettled(path, then))) return []
  return isSameValue(await latestAt(route.here, path), await latestAt(route.there, source))
    ? []
    : [path]
}

async function writeBefore(
  { route, change }: Context,
  path: Path,
): Promise<HistoryView | undefined> {
  const page = { before: change.activatedIndex ?? 0, limit: 1 }
  return (await route.there.history(path, page)).value[0]
}
