/**
 * Activates a change and applies the consequences at the same index: overlapping changes become STALE, all open changes
 * are evaluated again after a policy or identity change, and dependent changes are activated in turn.
 */
import { featureLevelPath, predates, requireKnownLevel } from '../approval/bodies/features.js'
import { isOpen } from '../approval/change-state.js'
import { nodeKeyFields } from '../approval/documents/node.js'
import { kindWritten } from '../approval/documents/registry.js'
import type { EffectiveRule, GenesisNode, PersonKey } from '../approval/documents/types.js'
import { later } from '../approval/forms/duration.js'
import { rulesText } from '../approval/rules/effective.js'
import { ratifyWithinMs } from '../approval/rules/quorum.js'
import type {
  ChangeKind,
  Hex16,
  Hex32,
  Id,
  Op,
  Revision,
  ProposeBody,
  Path,
} from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { compareCodeUnits } from '../signing/json.js'
import { isWeakening, setsClock } from './after-state.js'
import type { ApplyContext } from './apply-context.js'
import { closeKeys, openKeys } from './audit/log-keys.js'
import { saltOfChange } from './audit/salts.js'
import { write, type LaterAuthority, type UndoAuthority } from './authority.js'
import { outdateChecks } from './checks/outdating.js'
import { passedChecks } from './checks/standing.js'
import { evaluateApprovals } from './counted-approvals.js'
import { recordDependent } from './dependencies.js'
import type { Activation, WrittenPath } from './events.js'
import { checkBase, firstOwnObstacle } from './guard.js'
import { noteIsolatedByPeople } from './healing/autopilot.js'
import { markRolledBack, reevaluate, transition } from './lifecycle.js'
import { decideGrant } from './rollback/plan.js'
import { retiresSecret } from './rollback/replaced-secrets.js'
import { pauseOverwritten, beginRollout } from './stages/rollout.js'
import { seedOfRollout } from './stages/seed.js'
import type { State } from './state/state.js'
import { setBack } from './set-log-time.js'
import { approvalsAsRequests, findReplaced } from './stages/replacement.js'
import { changesGovernance } from './state/config-tree.js'
import { activationRowId, takenRowId, type ChangeRow } from './state/records.js'
import { findPassedRestrictions } from './readers/widenings.js'
import { standingWrittenBy } from '../approval/documents/standing.js'
import { endSwitchesOfDeleted } from './standing/deleted-flags.js'
import { countUse } from './standing/in-force.js'
import { markExtended, planEnd, findTemporaryUnder } from './temporary/begin.js'
import { findExtended } from './temporary/extension.js'
import { definedFields } from '../../base/defined-fields.js'
import { findUnseenSuspension } from './standing/suspension.js'

type WriteScope = Pick<ChangeRow, 'changeId' | 'kind' | 'paths'>

/**
 * Activates every candidate that is ready, and then the changes that waited for it. The order is (index at which
 * APPROVED was reached, changeId), and each is checked against the state that the previous one left.
 */
export function activateReady(
  context: ApplyContext,
  first: Iterable<Hex16>,
  mode: 'auto' | 'tick',
): void {
  let ids: readonly Hex16[] = [...first]
  while (ids.length > 0) {
    const followers = new Set<Hex16>()
    for (const change of inApprovalOrder(context, ids)) {
      // An earlier activation in this pass may have changed its state.
      const now = context.state.changes.get(change.changeId)
      if (now?.state !== 'APPROVED') continue
      // A Tick (the entry that advances log time) must not activate a change that sets the time back.
      if (mode === 'tick' && setsClock(now)) continue
      if (firstOwnObstacle(context, now) !== null || !makeWayFor(context, now)) continue
      activate(context, now, mode)
      for (const id of waitingFor(context, now)) followers.add(id)
    }
    ids = [...followers]
  }
}

/** Returns the rollouts that a ready replacement or rollback is about to end. They must not begin another stage first. */
export function findAboutToEnd(context: ApplyContext): ReadonlySet<Hex16> {
  const { state, reader } = context
  const found = new Set<Hex16>()
  if (state.stageIndex.rollingOut.size === 0) return found
  for (const change of inApprovalOrder(context, [...state.changeIndex.approved])) {
    const body = reader.body(change)
    const target = predates(state.governance, 'rollbacksBeforeStages') ? undefined : body.target
    if (target && firstOwnObstacle(context, change) === null) found.add(target.changeId)
    const replaced = findReplaced(state, body)
    if (replaced === undefined || firstOwnObstacle(context, change) !== null) continue
    if (approvalsAsRequests(context, change, replaced) !== null) found.add(replaced.changeId)
  }
  return found
}

/**
 * Rolls back the rollout that a ready change replaces, and reports whether the change can be activated at this index.
 * A path is written at most once at an index, so a replacement follows the rollback at the next Tick.
 */
function makeWayFor(context: ApplyContext, change: ChangeRow): boolean {
  const replaced = findReplaced(context.state, context.reader.body(change))
  if (replaced === undefined) return true
  if (replaced.closed !== undefined) {
    const isWrittenNow = (path: Path): boolean =>
      context.state.writeIndex.lastRevision(path) === context.index
    return replaced.closed.index < context.index && !change.paths.some(isWrittenNow)
  }
  // Verifiers take all writes of a change at the index of its rollback for that rollback.
  if (replaced.rollout?.moves.at(-1)?.index === context.index) return false
  const by = approvalsAsRequests(context, change, replaced)
  if (by === null) return false
  const { changeId } = change
  const reason = refusal('CHANGE_ROLLED_BACK', `Change ${changeId} replaces it.`, { changeId })
  undo(context, { kind: 'rollback', change: replaced, by }, reason)
  return false
}

/** Writes the rollback of a change, and closes it. */
export function undo(context: ApplyContext, authority: UndoAuthority, reason?: Refusal): void {
  const { change } = authority
  const counted = authority.kind === 'rollback' ? authority.by : []
  const done = writeFor(context, authority, { mode: 'rollback', counted })
  markRolledBack(context, change, done.id, reason)
  emitLaterWrites(context, change.kind, done)
}

/** Activates a choice or a change that somebody asks for, and then the changes that waited for it. */
export function activateNow(
  context: ApplyContext,
  change: ChangeRow,
  mode: 'auto' | 'manual',
): void {
  activate(context, change, mode)
  activateReady(context, waitingFor(context, change), 'auto')
}

function activate(context: ApplyContext, change: ChangeRow, mode: Activation['mode']): void {
  const { state, reader, index } = context
  const { logTime } = state
  const { digest, terms, rules, tier } = reader.binding(change)
  const { counted } = evaluateApprovals(context, change)
  const weakening = isWeakening(context, change) ? 'yes' : 'no'
  const rollback = decideGrant(context, change)
  const checks = passedChecks(context, change)
  const body = reader.body(change)
  const { stages } = body
  const seed = stages && seedOfRollout(state, change)
  const kind =
    change.kind === 'emergency'
      ? 'emergency'
      : change.standing === undefined
        ? 'quorum'
        : 'standing'
  const end = planEnd(context, body)
  const extended = findExtended(state, body)
  const overTemporary = extended ? [] : findTemporaryUnder(state, body)
  const suspended = findUnseenSuspension(state, change, counted)
  const asksRisk = terms.asksRisk && !change.isChoice
  // A standing approval is bound by the rules of its paths, but changes nothing that could be observed there.
  const { bakeMs, reports } = standingWrittenBy(body.ops) ? { bakeMs: 0 } : terms
  const passed = new Set(
    [...findPassedRestrictions(state, body.ops).values()].flatMap((some) => [...some]),
  )
  const retired = kind === 'emergency' &&
    retiresSecret(state, body) && { retiresSecret: true as const }
  const { written } = write(context, { kind, change })
  noteIsolatedByPeople(context, body.ops)
  recordOriginIndex(context, change)
  const activation: Activation = {
    changeId: change.changeId,
    revision: change.revision,
    contentDigest: change.contentDigest,
    index,
    at: logTime,
    mode,
    rulesDigest: digest,
    riskDigest: asksRisk ? (change.risk?.digest ?? 'none') : 'none',
    tier: asksRisk ? tier : 'none',
    weakening,
    counted,
    written: written.map(withoutContent),
    ...(rollback.kind === 'granted' && { grant: rollback.grant }),
    ...(checks.length > 0 && { checks }),
    ...(stages && { stages }),
    ...(seed !== undefined && { seed }),
    ...(reports && { reports }),
    ...(change.standing !== undefined && { standing: countUse(context, change.standing) }),
  }
  const id = storeActivation(context, activation)
  recordDependent(context, { ...change, activation: id }, kind === 'emergency' ? 0 : counted.length)
  if (state.isAudited) storeRules(context, rules, digest)
  // One person must not make the changes of a quorum wait.
  const overlap = change.isChoice ? 'allow' : terms.overlap
  // With several stages, the bake starts only when the last stage is reached.
  const isForAll = stages === undefined || stages.length === 1
  const untilOf = (ms: number) => (context.isTick ? { until: later(logTime, ms) } : {})
  const withinMs = change.kind === 'emergency' ? ratifyWithinMs(rules) : undefined
  transition(context, change, 'ACTIVE', {
    activation: id,
    ...(passed.size > 0 && { passed: [...passed].sort(compareCodeUnits) }),
    ...(bakeMs > 0 && {
      bake: { forMs: bakeMs, ...(overlap && { overlap }), ...(isForAll && untilOf(bakeMs)) },
    }),
    ...(stages && {
      rollout: {
        ...beginRollout(context, stages, activation),
        ...(overTemporary.length > 0 && { overTemporary }),
      },
    }),
    ...(withinMs !== undefined && { review: { withinMs, ...retired, ...untilOf(withinMs) } }),
    ...definedFields({ end, suspended }),
  })
  if (extended !== undefined) markExtended(context, extended, change.changeId)
  context.events.push({ kind: 'activated', activation, written })
  const target = body.target && state.changes.get(body.target.changeId)
  if (target !== undefined) markRolledBack(context, target, id)
  if (change.kind === 'emergency' || (change.isChoice && !stages)) pauseOverwritten(context, change)
  propagateWrites(context, change, body.ops)
  const [op] = body.ops
  if (setsClock(change) && op !== undefined && 'value' in op) setBack(context, Number(op.value))
}

/** Writes made on behalf of a change that was approved earlier. */
interface LaterWrites {
  /** The key of the activation row. */
  readonly id: string
  readonly activation: Activation
  readonly written: readonly WrittenPath[]
  readonly ops: readonly Op[]
}

/**
 * Writes on behalf of a change that is already active: its rollback, or an action that its rules allow detectors.
 * `counted` lists the messages that triggered it. The caller must then call {@link emitLaterWrites}.
 */
export function writeFor(
  context: ApplyContext,
  authority: LaterAuthority,
  what: Pick<Activation, 'mode' | 'node' | 'counted'>,
): LaterWrites {
  const { state, index } = context
  const { changeId, revision, contentDigest } = authority.change
  const { rulesDigest = '' } = state.activationOf(authority.change) ?? {}
  const at = state.logTime
  const { ops, written } = write(context, authority)
  const activation: Activation = {
    changeId,
    revision,
    contentDigest,
    rulesDigest,
    index,
    at,
    riskDigest: 'none',
    tier: 'none',
    weakening: 'no',
    ...what,
    written: written.map(withoutContent),
  }
  const id = storeActivation(context, activation)
  return { id, activation, written, ops }
}

/** Emits the activation event and applies the consequences of the writes. */
export function emitLaterWrites(
  context: ApplyContext,
  kind: ChangeKind,
  { activation, written, ops }: LaterWrites,
): void {
  context.events.push({ kind: 'activated', activation, written })
  const { changeId } = activation
  propagateWrites(context, { changeId, kind, paths: ops.map(({ path }) => path) }, ops)
}

function withoutContent({
  path,
  modRevision,
  previousModRevision,
}: WrittenPath): Activation['written'][number] {
  return { path, modRevision, previousModRevision }
}

function storeActivation(context: ApplyContext, activation: Activation): string {
  const id = activationRowId(context.index, context.activated)
  context.activated++
  const { state } = context
  state.activations.put(id, { ...activation, ...saltOfChange(state, activation.changeId) })
  return id
}

/** Applies the consequences of these writes to people, nodes and other changes, at the same index. */
function propagateWrites(context: ApplyContext, written: WriteScope, ops: readonly Op[]): void {
  applyGovernanceOps(context, ops)
  requireKnownLevel(context.state.governance.featureLevel)
  recheckOpenChanges(context, written)
  outdateChecks(context, written.changeId, written.paths)
  endSwitchesOfDeleted(context, written.changeId, ops)
}

/** Stores the rules for receipts, because the policies may change later. */
export function storeRules(
  { state }: ApplyContext,
  rules: readonly EffectiveRule[],
  digest: Hex32,
): void {
  if (!state.rules.has(digest)) state.rules.put(digest, { text: rulesText(rules) })
}

/** Marks overlapping open changes STALE. After a governance change, evaluates all other open changes again. */
function recheckOpenChanges(context: ApplyContext, written: WriteScope): void {
  const { state, reader } = context
  const overlapping = state.changeIndex.openOn(written.paths)
  // At a higher level, an open change may reach more rules than before.
  const isRaised =
    written.paths.includes(featureLevelPath) && !predates(state.governance, 'effects')
  const again =
    isRaised || changesGovernance(kindWritten(written)) ? state.changeIndex.open : overlapping
  // Load all rows first. A disk read interrupts the entry, and its retry would repeat the costly checks.
  for (const changeId of again) {
    const change = state.changes.get(changeId)
    if (change !== undefined) reader.body(change)
    state.decisionIndex.of(changeId)
  }
  for (const changeId of [...again].sort(compareCodeUnits)) {
    const change = state.changes.get(changeId)
    if (change === undefined || !isOpen(change)) continue
    if (overlapping.has(changeId)) {
      const body = reader.body(change)
      const reason = checkBase(context, body) ?? checkNotDeletedAgain(state, body)
      if (reason === null && findReplaced(state, body) !== undefined) continue
      invariant(reason !== null, 'An open change overlaps an activation and is not stale.')
      transition(context, change, 'STALE', { reason })
    } else {
      reevaluate(context, change)
    }
  }
}

/** A temporary deletion that is extended or uncovered is written again, which moves no revision. */
function checkNotDeletedAgain(state: State, open: ProposeBody): Refusal | null {
  if (predates(state.governance, 'temporaryChanges')) return null
  if (findReplaced(state, open) !== undefined) return null
  return refusal('STALE_BASE', 'A temporary deletion of one of its paths was written again.', {
    paths: [],
  })
}

/** Returns the approved changes for which this activation may have removed the last obstacle. */
export function waitingFor(context: ApplyContext, activated: ChangeRow): readonly Hex16[] {
  const { state, reader } = context
  const ids = [...state.changeIndex.approved]
  if (kindWritten(activated) !== 'config') return ids
  return ids.filter((id) => {
    const change = state.changes.get(id)
    if (change === undefined) return false
    return reader.body(change).dependsOn?.includes(activated.changeId) === true
  })
}

function inApprovalOrder(context: ApplyContext, ids: readonly Hex16[]): readonly ChangeRow[] {
  const approved: ChangeRow[] = []
  for (const id of ids) {
    const change = context.state.changes.get(id)
    if (change?.state !== 'APPROVED') continue
    if (context.reader.body(change).activate === 'manual') continue
    approved.push(change)
  }
  const at = (change: ChangeRow): number => change.approvedIndex ?? 0
  return approved.sort((a, b) => at(a) - at(b) || compareCodeUnits(a.changeId, b.changeId))
}

const peoplePrefix = '/sys/people/'
const keysPrefix = '/sys/keys/'
const nodesPrefix = '/sys/nodes/'

/**
 * Updates the rows of the people, keys and nodes whose documents were written. A new key is pending until it
 * acknowledges the log. Its `registeredAt` is set when log time next advances: the current value may be stale, and that
 * must not shorten the cool-off (the wait before a new key's approvals count).
 */
export function applyGovernanceOps(context: ApplyContext, ops: readonly Op[]): void {
  for (const { path } of ops) {
    if (path.startsWith(peoplePrefix)) registerPerson(context, path.slice(peoplePrefix.length))
    if (path.startsWith(keysPrefix)) registerKey(context, path.slice(keysPrefix.length))
    if (path.startsWith(nodesPrefix)) registerNode(context, path.slice(nodesPrefix.length))
    if (path === featureLevelPath) admitNodes(context.state)
  }
}

/** Records every current node id as used. */
export function admitNodes(state: State): void {
  if (predates(state.governance, 'nodeChanges')) return
  for (const node of state.governance.nodes()) {
    if (state.nodes.has(node.id)) continue
    const entry = state.entries.get(`${nodesPrefix}${node.id}`)
    recordNode(state, node, entry?.createRevision ?? 0)
  }
}

function registerNode({ state, index }: ApplyContext, id: Id): void {
  const row = state.nodes.get(id)
  const node = state.governance.node(id)
  if (node === undefined) {
    if (row !== undefined) state.nodes.put(id, { ...row, removedIndex: index })
    if (state.isAudited) closeKeys(state, id)
  } else if (row === undefined) recordNode(state, node, index)
}

function recordNode(state: State, node: GenesisNode, admittedIndex: Revision): void {
  state.nodes.put(node.id, {
    id: node.id,
    incarnation: node.incarnation,
    keys: nodeKeyFields.map((field) => node[field]),
    admittedIndex,
  })
  if (state.isAudited) openKeys(state, node)
}

function registerPerson({ state }: ApplyContext, person: string): void {
  if (!state.people.has(person)) state.people.put(person, { registeredAt: state.logTime })
}

function registerKey({ state }: ApplyContext, keyId: Hex32): void {
  const key: PersonKey | undefined = state.governance.key(keyId)
  if (key === undefined) return
  const row = state.keys.get(keyId) ?? { person: key.person }
  const revoked = key.status === 'revoked' && row.revokedAt === undefined
  state.keys.put(keyId, revoked ? { ...row, revokedAt: state.logTime } : row)
}

/** Records each path's index in the originating cluster, so that an older change from there is always refused. */
function recordOriginIndex({ state }: ApplyContext, { kind, origin, paths }: ChangeRow): void {
  if (origin === undefined || kind === 'rollback') return
  const { from, index } = origin
  for (const path of paths) state.taken.put(takenRowId(from, path), { index })
}
