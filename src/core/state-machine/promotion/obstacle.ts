/** Holds a change until its values have stood elsewhere (docs/guides/rollouts.md#promote-a-change). */
import { predates } from '../../approval/bodies/features.js'
import { isOpen } from '../../approval/change-state.js'
import { deploymentsPrefix, isDeploymentPath } from '../../approval/deployment-path.js'
import { later } from '../../approval/forms/duration.js'
import { atPath } from '../../approval/forms/path-list.js'
import {
  requiredPromotions,
  findUnpromotable,
  type Promotion,
} from '../../approval/rules/promotion.js'
import { isExcepted } from '../../approval/documents/promote.js'
import { findMembers } from '../../approval/rules/effect.js'
import { isRestrictedBy, mayRead, restrictionsAgainst } from '../../approval/read-rights.js'
import type { Id, Ms, Path, ProposeBody } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import { definedFields } from '../../../base/defined-fields.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { maxOf } from '../../../base/lists.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import type { BindingRules, ReadContext } from '../apply-context.js'
import type { EntryContent } from '../events.js'
import { onlyGoesBack } from '../rollback/exemption.js'
import { isSame, contentAfter, contentAt, type Parts } from '../state/config-tree.js'
import { inOwnSlice, loadValues } from '../state/large-change.js'
import { writeRowId, type ChangeRow, type WriteRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { bringsNewDigest, isDeployed, whyNotDeployed } from './deployments.js'
import { linkTermsOf } from './link-terms.js'
import { checkLink, findFirst, findFollowed, linkedPromotions, versionOfLinks } from './links.js'
import { Namesakes } from './namesakes.js'
import { hasStood, hasStoodForLink, type Stood, type PromotedWriteRow } from './stood.js'
import { isRewrite } from '../readers/rewrites.js'
import { findExtended } from '../temporary/extension.js'
import { isServiceMove } from '../services/unread.js'

interface Compared extends Promotion {
  /** Set if waiting does not help. */
  readonly fault?: string
  /** What must have stood. Absent with a fault, and if the source was never written. */
  readonly write?: PromotedWriteRow
}

type SourceState = Compared & Stood

/** Refuses what waiting cannot mend. A value that is there already, or on its way by `dependsOn`, is accepted. */
export function checkPromotion(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
  parts: Parts,
): Refusal | null {
  const { state } = context
  const broken = checkLink(state, body)
  if (broken !== null || !isPromoted(context, body, binding, () => parts)) return broken
  const promotions = promotionsOf(state, body, binding, parts)
  // The answer would tell the author whether they have guessed a value that they may not read.
  const hidden = promotions.find(({ source }) => !mayRead(state.governance, body.person, source))
  if (hidden !== undefined) return notPromoted([hiddenFrom(body.person, hidden)])
  const coming = new Set(
    (body.dependsOn ?? []).flatMap((id) => {
      const change = state.changes.get(id)
      return change !== undefined && isOpen(change) ? change.paths : []
    }),
  )
  const faults = compareWithSources(state, body, promotions, parts).filter(
    ({ path, source, fault }) =>
      fault !== undefined && (isInPlan(body, path) || !coming.has(source)),
  )
  return notPromoted(faults) ?? checkPromotable(context, body, binding, () => parts)
}

const hiddenFrom = (person: Id, promotion: Promotion): Compared => ({
  ...promotion,
  fault: `${person} may not read ${promotion.source}.`,
})

function checkPromotable(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
  partsOf: () => Parts,
): Refusal | null {
  if (predates(context.state.governance, 'effects')) return null
  if (!isPromoted(context, body, binding, partsOf)) return null
  const found = findUnpromotable(binding.rules, binding.effect)
  if (found === undefined) return null
  const { path, to } = found
  const message = `${path} can change what readers get for ${to}, which takes only promoted values. Write under that prefix, or choose another name.`
  return refusal('NOT_PROMOTED', message, { path, paths: [], waits: false })
}

export function promotionObstacle(context: ReadContext, change: ChangeRow): Refusal | null {
  const { state, reader } = context
  const body = reader.body(change)
  const first = findFirst(state, body)
  const broken = checkLink(state, body)
  // While the first change is open, the dependency says what this one waits for.
  if (broken !== null || (first !== undefined && isOpen(first))) return broken
  const unmet = standings(context, change).filter(({ at = Infinity }) => state.logTime < at)
  const faults = unmet.filter(({ fault }) => fault !== undefined)
  return (
    checkPromotable(context, body, reader.binding(change), () => reader.parts(change)) ??
    notPromoted(faults.length > 0 ? faults : unmet)
  )
}

/** Returns when all values have stood long enough. A time that has not begun counts as if it began now. */
export function promotedAt(
  context: ReadContext,
  change: ChangeRow,
): { readonly at: Ms; readonly isKnown: boolean } {
  const all = standings(context, change)
  const { logTime } = context.state
  return {
    at: all.reduce(
      (latest, { at, requiredMs }) => Math.max(latest, at ?? later(logTime, requiredMs)),
      0,
    ),
    isKnown: all.every(({ at }) => at !== undefined),
  }
}

/**
 * Keyed by the paths of an open change. Every Tick and every scan for deadlines asks for all waiting changes, which
 * must not read and compare their values each time.
 */
const known = caches.byObject<
  readonly Path[],
  { readonly binding: BindingRules; readonly version: string; readonly all: readonly Compared[] }
>()

export function standings(context: ReadContext, change: ChangeRow): readonly SourceState[] {
  const { governance } = context.state
  // The rule or the restriction may have come after the proposal.
  const restrictions = predates(governance, 'rightToRead')
    ? []
    : restrictionsAgainst(governance, change.author)
  // The values of one change have stood equally long.
  const found = new Map<string, Stood>()
  const stoodForLink = (write: PromotedWriteRow, { requiredMs, sourceIndex }: Promotion): Stood => {
    if (linkTermsOf(context, change) === undefined)
      return hasStood(context, write, requiredMs, null)
    // A source has no bake time to wait out, so only records can show a failure.
    const needsRecords = sourceIndex !== undefined && requiredMs > 0
    return hasStoodForLink(context, write, requiredMs, needsRecords ? change.openedIndex : 0)
  }
  const withTime = (one: Compared): SourceState => {
    const { write, fault, ...promotion } = one
    const { source, requiredMs } = promotion
    if (isRestrictedBy(restrictions, source)) return hiddenFrom(change.author, promotion)
    if (write === undefined) return fault === undefined ? { ...one, at: 0 } : one
    // No replica reports on a single digest.
    const askedIndex = isDeploymentPath(source) ? null : change.openedIndex
    const isLinked = promotion.isLinked === true && askedIndex !== null
    const key = [
      write.changeId,
      write.modRevision,
      write.restsOn,
      requiredMs,
      askedIndex,
      isLinked,
    ].join()
    const stood =
      found.get(key) ??
      (isLinked ? stoodForLink(write, promotion) : hasStood(context, write, requiredMs, askedIndex))
    found.set(key, stood)
    return { ...one, ...stood }
  }
  const all = comparisons(context, change)
  return inOwnSlice(context.state, `standings of ${change.changeId}`, all, () => all.map(withTime))
}

function comparisons(context: ReadContext, change: ChangeRow): readonly Compared[] {
  const { state, reader } = context
  const body = reader.body(change)
  const binding = reader.binding(change)
  if (!isPromoted(context, body, binding, () => reader.parts(change))) return []
  // Namesakes also depend on what the author may read.
  const linked = linkedPromotions(state, body)
  const prefixes = binding.rules
    .flatMap(({ rule }) => rule.promote ?? [])
    .concat([...new Set(linked.map(({ promote }) => promote))])
    .flatMap(({ from, to, except }) =>
      except === undefined && !to.startsWith(deploymentsPrefix) ? from : [from, to, '/sys/'],
    )
  const version = [
    state.governance.featureLevel,
    versionOfLinks(state, linked),
    ...prefixes.map((prefix) => reader.versionUnder(prefix)),
  ].join()
  const before = isOpen(change) ? known.get(change.paths) : undefined
  if (before?.binding === binding && before.version === version) return before.all
  const isDetached = body.ops.some((op) => 'detached' in op)
  const parts = isDetached ? reader.parts(change) : new Map<never, never>()
  const all = compareWithSources(state, body, promotionsOf(state, body, binding, parts), parts)
  if (isOpen(change)) known.set(change.paths, { binding, version, all })
  return all
}

/** Its exemptions are those from stages, except that a rewrite may also trim a layout here. */
function isPromoted(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
  partsOf: () => Parts,
): boolean {
  const { state } = context
  if (findFollowed(state, body).length > 0) return true
  return (
    binding.rules.some(({ rule }) => rule.promote !== undefined) &&
    !onlyGoesBack(state, body, partsOf) &&
    !isRewrite(state, body, partsOf) &&
    findExtended(state, body) === undefined &&
    !isServiceMove(context, body, binding, partsOf)
  )
}

/** Leaves out the excepted paths, unless they can stand in for a promoted one. */
function promotionsOf(
  state: State,
  body: ProposeBody,
  { rules, digest, effect }: BindingRules,
  parts: Parts,
): readonly Promotion[] {
  const { changeId, ops, rollback } = body
  const namesakes = new Namesakes(state, body.person)
  // The author may have given a path a value of its own, and secrets are never copied.
  const isCopied = ({ path, source, sourceIndex }: Promotion): boolean => {
    const op = atPath(ops, path)
    if (sourceIndex === undefined || op === undefined) return true
    const content = contentAfter(op, parts)
    return content?.kind !== 'sealed' && isSame(content, contentAt(state, source, sourceIndex))
  }
  const followed = linkedPromotions(state, body)
  const isRequired = (promotion: Promotion): boolean => {
    const { path, promote } = promotion
    if (isOfDeployment(state, promotion)) {
      if (isExcepted(promote, path)) return false
      if (followed.length > 0 || atPath(rollback?.ops ?? [], path)?.action === 'put') return true
      const op = atPath(ops, path)
      return bringsNewDigest(state, path, op && contentAfter(op, parts))
    }
    if (!isExcepted(promote, path)) return true
    const own = [ops, rollback?.ops ?? []].flatMap((list) => atPath(list, path) ?? [])
    const written = own.map((op) => contentAfter(op, parts))
    const hasMembers = [state.entries.get(path)?.content, ...written]
      .map((content) => findMembers(content))
      .some((members) => typeof members === 'string' || members.size > 0)
    return namesakes.find(promote, path, hasMembers) !== undefined
  }
  const withDigests = !predates(state.governance, 'promotedDeployments')
  loadValues(
    state,
    followed.map(({ source }) => ({ path: source })),
  )
  return inOwnSlice(state, `promotions of ${changeId} under ${digest}`, ops, () => {
    const required = requiredPromotions(rules, effect, withDigests).filter(isRequired)
    // Where a rule has the same source, its time holds.
    const unruled = followed
      .filter(isCopied)
      .filter(
        ({ path, source }) => !required.some((one) => one.path === path && one.source === source),
      )
    return [...required, ...unruled]
  })
}

function isOfDeployment({ governance }: State, { path, source }: Promotion): boolean {
  if (predates(governance, 'promotedDeployments')) return false
  return isDeployed(path) && isDeployed(source)
}

function compareWithSources(
  state: State,
  body: ProposeBody,
  promotions: readonly Promotion[],
  parts: Parts,
): readonly Compared[] {
  const compare = (promotion: Promotion): Compared => {
    const { path, source } = promotion
    const op = atPath(body.ops, path)
    const last = state.writeIndex.lastRevision(source)
    const write = last === undefined ? undefined : state.writes.get(writeRowId(source, last))
    const fault = isInPlan(body, path)
      ? 'Its rollback plan has a value of its own there. Leave out the plan.'
      : (whyDifferent(state, body, promotion, op && contentAfter(op, parts)) ??
        whyAbandoned(state, write))
    if (fault !== undefined) return { ...promotion, fault }
    if (write === undefined) return promotion
    // The result is cached, so it must not hold on to a large value.
    const { content: _content, ...written } = write
    return { ...promotion, write: written }
  }
  const sources = promotions.map(({ source }) => ({ path: source }))
  loadValues(state, sources)
  return inOwnSlice(state, `sources of ${body.changeId}`, promotions, () => promotions.map(compare))
}

function isInPlan({ rollback }: ProposeBody, path: Path): boolean {
  return atPath(rollback?.ops ?? [], path) !== undefined
}

/** Nodes cannot compare sealed values, so a sealed value needs a newer sealed value than the one that it replaces. */
function whyDifferent(
  state: State,
  { base }: ProposeBody,
  promotion: Promotion,
  content: EntryContent | undefined,
): string | undefined {
  if (content !== undefined && isOfDeployment(state, promotion))
    return whyNotDeployed(state, promotion, content)
  const { path, source } = promotion
  const there = state.entries.get(source)
  if (content === undefined) return there && `Delete ${source} first.`
  if (content.kind === 'sealed') {
    const replaced = atPath(base, path)?.modRevision ?? state.modRevision(path)
    const isNewer = there?.content.kind === 'sealed' && there.modRevision > replaced
    return isNewer ? undefined : `Set a new sealed value at ${source} first.`
  }
  if (isSame(content, there?.content)) return undefined
  return `${source} has ${there === undefined ? 'no' : 'another'} value. Set it there first.`
}

/** A rollback leaves one-way paths as they are, but what it has left is no evidence. */
function whyAbandoned({ changes }: State, write: WriteRow | undefined): string | undefined {
  const writer = write && changes.get(write.changeId)
  if (write === undefined || writer?.state !== 'ROLLED_BACK') return undefined
  if (writer.closed?.index === write.modRevision) return undefined
  return `The change that wrote ${write.path} was rolled back. Set it there again first.`
}

const pathsNamedMax = 20

const sourceWillNotRun =
  'If the replicas there will not run it, withdraw this change, and propose a fix, or the same values with --set.'

const lackTexts: Readonly<Record<NonNullable<Stood['lacks']>, string>> = {
  readers: 'That time begins when all readers have it, and an emergency must be ratified.',
  tallies: machineText.lacksTallies,
  health: machineText.unitsUnhealthy,
  'healthy time': machineText.lacksHealthyTime,
}

function notPromoted(unmet: readonly SourceState[]): Refusal | null {
  const [first] = unmet
  if (first === undefined) return null
  const { path, source, promote, fault, lacks } = first
  const times = unmet.flatMap(({ at }) => at ?? [])
  const next = times.length === unmet.length ? maxOf(times) : undefined
  const waits = lacks === undefined ? machineText.notStoodYet : lackTexts[lacks]
  const despite = isExcepted(promote, path)
    ? ' It is in `except`, but can change a promoted setting with a similar name.'
    : ''
  const isHeldByReplicas =
    first.isLinked === true && first.agreed !== undefined && lacks !== undefined
  const { reached = 0, applied = 0 } = first.agreed?.counts ?? {}
  const isHealthy = lacks === 'healthy time' && applied === reached
  const advice =
    first.sourceIndex === undefined ? machineText.unitsWillNotRun : !isHealthy && sourceWillNotRun
  const wayOut = isHeldByReplicas && advice !== false ? ` ${advice}` : ''
  const others = new Set(unmet.map((one) => one.path)).size - 1
  const more =
    others === 0
      ? ''
      : ` ${others} more of its paths ${others === 1 ? 'is' : 'are'} not ready either.`
  return refusal(
    'NOT_PROMOTED',
    machineText.notPromoted({
      path,
      source,
      stood: promote.stood,
      why: `${fault ?? waits}${despite}${more}${wayOut}`,
    }),
    {
      paths: unmet.slice(0, pathsNamedMax).map((one) => ({ path: one.path, source: one.source })),
      waits: fault === undefined,
      ...definedFields({ next }),
    },
  )
}
