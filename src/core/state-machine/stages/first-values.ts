/** Recognises the first values of a service. It cannot run without them, so stages and rollbacks protect nothing. */
import { predates } from '../../approval/bodies/features.js'
import { flattenPath } from '../../approval/forms/flat-name.js'
import { globsOverlap, parsedGlobs } from '../../approval/forms/path.js'
import { isLayoutPath, layoutPathOf } from '../../approval/layout-path.js'
import { describeWrite, Effect } from '../../approval/rules/effect.js'
import { serviceScopeOf } from '../../approval/service-scope.js'
import type { Id, Path, Revision } from '../../approval/types.js'
import { partitionPoint } from '../../../base/binary-search.js'
import { compareCodeUnits } from '../../signing/json.js'
import { writeOfRowId } from '../state/records.js'
import type { State } from '../state/state.js'
import type { EffectiveRule } from '../../approval/documents/types.js'
import type { BindingRules } from '../apply-context.js'

/** Folders and values that are looked at around a new service. Beyond that, its values get stages. */
const neighboursMax = 2048

export function areFirstValues(state: State, paths: readonly Path[], index?: Revision): boolean {
  return findNewFolder(state, paths, index) !== undefined
}

/**
 * Returns the folder of a service's scope that holds all these paths, if nobody else reads it and nothing was written
 * in that scope before `index`. A deleted value counts, because replicas may still run with it.
 */
export function findNewFolder(
  state: State,
  paths: readonly Path[],
  index: Revision = Infinity,
): string | undefined {
  for (const person of state.governance.people()) {
    const scope = serviceScopeOf(person) ?? []
    const prefix = scope.find((one) => paths.every((path) => path.startsWith(one)))
    if (prefix === undefined || person.status !== 'active') continue
    if (scope.some((one) => wasWritten(state, one, index))) continue
    if (hasOtherReader(state, new Set([person.id]), prefix)) continue
    if (predates(state.governance, 'unreadFirstValues')) return prefix
    return hasNeighbour(state, prefix, paths, index) ? undefined : prefix
  }
  return undefined
}

/** A flat name can stand for a setting outside the service's folder, and that keeps its stages. */
export function reachesOthers(
  { effect }: BindingRules,
  rules: readonly EffectiveRule[],
  paths: readonly Path[],
): boolean {
  const written = new Effect(paths)
  return rules
    .flatMap(({ rule }) => rule.paths)
    .some((glob) => effect.reaches([glob]) && !written.reaches([glob]))
}

export function hasOtherReader(
  { governance }: State,
  own: ReadonlySet<Id>,
  prefix: string,
): boolean {
  const [folder = []] = parsedGlobs([`${prefix}**`])
  const scoped = [...governance.people()]
    .filter(({ kind, status }) => kind === 'service' && status !== 'removed')
    .map(({ id, scope = [] }) => ({ name: id, reads: scope }))
  return [...governance.services.values(), ...scoped].some(
    ({ name, reads }) =>
      !own.has(name) && parsedGlobs(reads).some((glob) => globsOverlap(glob, folder)),
  )
}

export function wasWritten(
  { writes, writeIndex }: State,
  prefix: string,
  index: Revision,
): boolean {
  const hadValue = (path: Path): boolean => (writeIndex.revisionAfter(path, 0) ?? Infinity) < index
  // A mapping at the folder, or above it, can hold its settings. A layout above it makes it a section of a file.
  for (let end = prefix.length - 1; end > 0; end = prefix.lastIndexOf('/', end - 1)) {
    const folder = prefix.slice(0, end)
    if (hadValue(folder) || hadValue(layoutPathOf(`${folder}/`))) return true
  }
  for (const id of writes.idsFrom(prefix)) if (writeOfRowId(id).modRevision < index) return true
  return false
}

/**
 * A program may read any folder above the prefix without being registered. Reports whether an earlier value suggests
 * one: it lies directly in such a folder, or under one and in no service's scope, or it can share a flat name with one
 * of the paths. A top folder such as `/prod/` holds unrelated services, so its subfolders suggest nothing.
 */
export function hasNeighbour(
  { writes, governance }: State,
  prefix: string,
  paths: readonly Path[],
  index: Revision,
): boolean {
  const scopes = new Set([...governance.people()].flatMap((one) => serviceScopeOf(one) ?? []))
  const [, surrounding = prefix] = foldersOf(prefix)
  const sharesName = makeNameCheck(paths)
  const isUnowned = (place: string): boolean =>
    place.startsWith(surrounding) && !foldersOf(place).some((folder) => scopes.has(folder))
  const isApart = (folder: string): boolean =>
    folder === prefix ||
    !(prefix.startsWith(folder) || isUnowned(folder) || sharesName(folder.slice(0, -1)))
  for (let from = '/', seen = 0; seen < neighboursMax; seen++) {
    const [id] = writes.idsFrom('/', from)
    if (id === undefined) return false
    const { path, modRevision } = writeOfRowId(id)
    const folders = foldersOf(path)
    const apart = folders.find(isApart)
    if (apart === undefined && modRevision < index) {
      const isAbove = prefix.startsWith(folders.at(-1) ?? '/')
      if (isAbove || isUnowned(path) || sharesName(path)) return true
    }
    // `A` follows `@` and `0` follows `/`, so this skips the path's later writes, or the whole folder.
    from = apart === undefined ? `${path}A` : `${apart.slice(0, -1)}0`
  }
  return true
}

/** Returns a test for a path whose flat name begins with that of one of these paths, or is the beginning of one. */
function makeNameCheck(paths: readonly Path[]): (other: Path) => boolean {
  const settings = paths.filter((path) => !isLayoutPath(path))
  const names = new Set(settings.flatMap((path) => describeWrite(path).setting?.name ?? []))
  const sorted = [...names].sort(compareCodeUnits)
  return (other) => {
    const name = flattenPath(other)
    const next = sorted[partitionPoint(sorted, (one) => one < name)]
    return next?.startsWith(name) === true || beginningsOf(name, '>').some((one) => names.has(one))
  }
}

/** Returns `/prod/` and `/prod/shop/` for `/prod/shop/port`. */
const foldersOf = (place: string): readonly string[] => beginningsOf(place, '/')

function beginningsOf(text: string, last: string): readonly string[] {
  const found: string[] = []
  for (let at = text.indexOf(last, 1); at > 0; at = text.indexOf(last, at + 1))
    found.push(text.slice(0, at + 1))
  return found
}
