/**
 * Recognises the settings that go with a retirement or a rename. No service runs with them, so no replica would ever report
 * on a stage, and nothing could stand in staging. They still need the approvals of their rules.
 */
import { isDeploymentPath } from '../../approval/deployment-path.js'
import type { Person } from '../../approval/documents/types.js'
import { isRestrictedBy, restrictionsAgainst } from '../../approval/read-rights.js'
import { isExcepted } from '../../approval/documents/promote.js'
import { differInOneName, serviceScopeOf } from '../../approval/service-scope.js'
import type { Id, Op, Path, ProposeBody } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import type { BindingRules, ReadContext } from '../apply-context.js'
import { hasNeighbour, hasOtherReader, reachesOthers, wasWritten } from '../stages/first-values.js'
import { isRollingOut, isTemporary, isUnderReview } from '../state/change-index.js'
import { isSame, contentAfter, contentAt, valueIn, type Parts } from '../state/config-tree.js'
import { inOwnSlice, loadValues } from '../state/large-change.js'
import { revisionRowId, writeRowId } from '../state/records.js'
import type { State } from '../state/state.js'
import { findServicesOf } from './pending.js'

export function isServiceMove(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
  partsOf: () => Parts,
): boolean {
  return areLeftovers(context, body) || areCopies(context, body, binding, partsOf)
}

/** Reports whether the change only deletes what was in the folder of a service when one of its dependencies removed that. */
export function areLeftovers(context: ReadContext, body: ProposeBody): boolean {
  const { state } = context
  if (!isPlain(body) || body.ops.some(({ action }) => action !== 'delete')) return false
  const removed = findServicesOf(context, body).filter(({ status }) => status === 'removed')
  const { id, folder } = findUnsharedFolder(state, body, removed) ?? {}
  if (id === undefined || folder === undefined) return false
  // A top folder such as `/prod/` also holds the settings of programs that never joined.
  if (folder.split('/').length <= 3 && folder !== `/${id}/`) return false
  const path = peoplePrefix + id
  const isGone = state.governance.person(id)?.status === 'removed'
  const removal = isGone ? state.writes.get(writeRowId(path, state.modRevision(path))) : undefined
  // A removal is never delayed, so it must not claim a folder by widening the scope.
  const living = valueIn(
    contentAt(state, path, removal?.previousModRevision ?? state.modRevision(path)),
  ) as Person | undefined
  if (living?.status === 'removed' || serviceScopeOf(living)?.includes(folder) !== true)
    return false
  // A later value belongs to another program, which has used the folder since.
  return body.base.every(({ modRevision }) => modRevision < (removal?.modRevision ?? Infinity))
}

/** Reports whether the change gives a new service, as its first values, those of its old name. */
function areCopies(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
  partsOf: () => Parts,
): boolean {
  const { state } = context
  const { changeId, revision, ops } = body
  const { from, to } = findRename(context, body) ?? {}
  if (from === undefined || to === undefined) return false
  // A large folder is copied in several parts, which are all proposed while it is empty.
  const proposedAt = state.revisions.get(revisionRowId(changeId, revision))?.index ?? Infinity
  const paths = ops.map(({ path }) => path)
  if (wasWritten(state, to, proposedAt) || hasNeighbour(state, to, paths, proposedAt)) return false
  const demanding = binding.rules.filter(
    ({ rule }) => (rule.stages ?? rule.risk ?? rule.promote) !== undefined,
  )
  if (reachesOthers(binding, demanding, paths)) return false
  return (
    paths.every((path) => isPromotedAlike(binding, from + path.slice(to.length), path)) &&
    equalsOriginals(context, body, { from, to }, partsOf)
  )
}

interface Rename {
  readonly from: string
  readonly to: string
}

export function equalsOriginals(
  context: ReadContext,
  { changeId, person, ops }: ProposeBody,
  { from, to }: Rename,
  partsOf: () => Parts,
): boolean {
  const { state } = context
  const originOf = (path: Path): Path => from + path.slice(to.length)
  // The answer would tell the author whether they have guessed a value that they may not read.
  const restrictions = restrictionsAgainst(state.governance, person)
  if (ops.some(({ path }) => isRestrictedBy(restrictions, originOf(path)))) return false
  const version = `${from} ${to} ${context.reader.versionUnder(from)}`
  const before = compared.get(ops)
  if (before?.reader === context.reader && before.version === version) return before.areEqual
  const parts = ops.some((op) => 'detached' in op) ? partsOf() : new Map<never, never>()
  loadValues(
    state,
    ops.map(({ path }) => ({ path: originOf(path) })),
  )
  const areEqual = inOwnSlice(state, `copies in ${changeId}`, ops, () =>
    ops.every((op) => isCopy(state, originOf(op.path), contentAfter(op, parts))),
  )
  compared.set(ops, { reader: context.reader, version, areEqual })
  return areEqual
}

/** Every Tick asks about all waiting changes, which must not read and compare their values each time. */
const compared = caches.byObject<
  readonly Op[],
  { readonly reader: object; readonly version: string; readonly areEqual: boolean }
>()

const peoplePrefix = '/sys/people/'

/**
 * Returns the folders between which the change claims to copy. It asserts the old name, and so must the dependency that
 * adds the new one: a quorum for settings cannot declare a rename.
 */
export function findRename(context: ReadContext, body: ProposeBody): Rename | undefined {
  const { state } = context
  const asserted = body.asserts?.find(({ path }) => path.startsWith(peoplePrefix))?.path
  if (asserted === undefined || !isPlain(body)) return undefined
  const source = state.governance.person(asserted.slice(peoplePrefix.length))
  if (source?.status !== 'active') return undefined
  const dependsOn = (body.dependsOn ?? []).filter((id) =>
    state.changes.get(id)?.asserted?.includes(asserted),
  )
  const added = findServicesOf(context, { dependsOn }).filter(({ status }) => status === 'active')
  const to = findUnsharedFolder(state, body, added)?.folder
  if (to === undefined) return undefined
  const kept = new Set(added.flatMap((one) => serviceScopeOf(one) ?? []))
  const from = serviceScopeOf(source)?.find((one) => !kept.has(one) && differInOneName(one, to))
  return from === undefined ? undefined : { from, to }
}

/** Any other change would write again later, when replicas may run. */
function isPlain(body: ProposeBody): boolean {
  const { kind, stages, rollback, lasts, standing, origin, schedule, activate } = body
  const hasTerms = (stages ?? lasts ?? standing ?? origin ?? schedule ?? activate) !== undefined
  return kind === 'config' && !hasTerms && rollback?.plan === 'none'
}

/**
 * Returns a folder of these services that holds all paths of the change, unless another service reads some of it. Only the
 * first is tried, because one person can propose thousands of services.
 */
function findUnsharedFolder(
  state: State,
  { ops }: ProposeBody,
  services: readonly Person[],
): { readonly id: Id; readonly folder: string } | undefined {
  // The paths are sorted.
  const ends = [...ops.slice(0, 1), ...ops.slice(-1)]
  for (const service of services) {
    const folder = serviceScopeOf(service)?.find((one) =>
      ends.every(({ path }) => path.startsWith(one)),
    )
    if (folder === undefined) continue
    if (ops.some(({ path }) => isDeploymentPath(path))) return undefined
    const own = new Set(services.map(({ id }) => id))
    return hasOtherReader(state, own, folder) ? undefined : { id: service.id, folder }
  }
  return undefined
}

/** A copy must not carry a value from another environment past its promotion. */
function isPromotedAlike({ rules }: BindingRules, original: Path, copy: Path): boolean {
  return rules.every(({ rule: { promote } }) => {
    if (promote === undefined || !copy.startsWith(promote.to)) return true
    return original.startsWith(promote.to) || isExcepted(promote, copy)
  })
}

/** Nodes cannot compare secrets, so one counts if the original is a secret too. */
function isCopy(state: State, original: Path, content: ReturnType<typeof contentAfter>): boolean {
  const entry = state.entries.get(original)
  if (entry === undefined || content === undefined) return false
  const writer = state.changes.get(entry.changeId)
  if (writer && (isRollingOut(writer) || isUnderReview(writer) || isTemporary(writer))) return false
  return content.kind === 'sealed'
    ? entry.content.kind === 'sealed'
    : isSame(content, entry.content)
}
