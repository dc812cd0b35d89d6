/** What an analysis is given of a change: plain data, read out of the state. */
import {
  decodeDocuments,
  findApprovalGaps,
  kindOfPath,
  overlay,
  type Hex16,
  type Id,
  type Op,
  type Path,
} from '../../approval/index.js'
import type {
  BakingChange,
  Edit,
  OpenChange,
  Outcome,
  PastChange,
  Plan,
  Subject,
} from '../../risk/index.js'
import { canonicalText, type Json } from '../../signing/index.js'
import type { ReadContext } from '../apply-context.js'
import type { Activation, EntryContent, WrittenPath } from '../events.js'
import { changesGovernance, contentAfter, lastWriter, type Parts } from '../state/config-tree.js'
import { writeRowId, type ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'

/** A change as it was proposed, or will be. */
export interface Proposal {
  readonly changeId: Hex16
  readonly title: string
  readonly author: Id
  readonly ops: readonly Op[]
  /** What it names for its own rollback. */
  readonly planOps: readonly Op[]
  readonly dependsOn: readonly Hex16[]
  readonly parts: Parts
}

/** The latest. They are read between two heartbeats of the leader, so they have to be bounded. */
const openMax = 100
/** Detached values of another open change; a larger one is seen when it is checked itself. */
const openBytesMax = 32 * 1024
/** Values below one prefix. */
const valuesMax = 2000

export function proposalOf({ reader }: ReadContext, change: ChangeRow): Proposal {
  const { ops, rollback, dependsOn = [] } = reader.body(change)
  const { changeId, title, author } = change
  const planOps = rollback?.ops ?? []
  return { changeId, title, author, ops, planOps, dependsOn, parts: reader.parts(change) }
}

function isSmall({ reader }: ReadContext, { changeId, revision }: ChangeRow): boolean {
  const { detached } = reader.revision(changeId, revision)
  return detached.reduce((sum, part) => sum + part.length, 0) <= openBytesMax
}

/**
 * Undefined when every value is sealed: there is nothing to check, and no report means the top tier in the end. One
 * sealed value among others does not keep their findings from the approvers.
 */
export function openSubjectOf(context: ReadContext, proposal: Proposal): Subject | undefined {
  const ops = [...proposal.ops, ...proposal.planOps]
  return ops.every((op) => 'sealed' in op) ? undefined : subjectOf(context, proposal)
}

/** `configuration` reads the state as it is when it is asked: use it at once. */
function subjectOf(context: ReadContext, proposal: Proposal): Subject {
  const { state } = context
  const beside = [...state.changeIndex.open]
    .flatMap((id) => state.changes.get(id) ?? [])
    .filter((change) => change.changeId !== proposal.changeId && isSmall(context, change))
    .sort((a, b) => a.openedIndex - b.openedIndex)
    .slice(-openMax)
  return {
    ...openChange(state, proposal),
    ...sealedAmong(proposal.ops),
    ...(proposal.planOps.length > 0 && { plan: planOf(context, proposal) }),
    author: proposal.author,
    now: state.logTime,
    configuration: { valueAt: (path) => valueAt(state, path), under: (top) => under(state, top) },
    open: beside.map((change) => otherChange(context, change)),
    baking: bakingChanges(state, proposal.ops),
    ...approvalsAfter(context, proposal.ops),
    history: pastChanges(state),
  }
}

function sealedAmong(ops: readonly Op[]): Pick<Subject, 'sealed'> {
  const sealed = ops.filter((op) => 'sealed' in op).map(({ path }) => path)
  return sealed.length === 0 ? {} : { sealed }
}

function planOf(context: ReadContext, proposal: Proposal): Plan {
  const { ops, planOps } = proposal
  // Where the plan names nothing, the value of the change stays.
  const left = new Map([...ops, ...planOps].map((op) => [op.path, op]))
  return {
    edits: openChange(context.state, { ...proposal, ops: planOps }).edits,
    ...sealedAmong(planOps),
    ...approvalsAfter(context, [...left.values()]),
  }
}

/** While a change is open nobody else writes its paths, or it would be STALE: it stays as it was read. */
const others = new WeakMap<ChangeRow, OpenChange>()

function otherChange(context: ReadContext, row: ChangeRow): OpenChange {
  let change = others.get(row)
  if (change === undefined) {
    change = openChange(context.state, proposalOf(context, row))
    others.set(row, change)
  }
  return change
}

function openChange(
  state: State,
  { changeId, title, ops, dependsOn, parts }: Proposal,
): OpenChange {
  const edits = ops.flatMap((op): readonly Edit[] => {
    // What is sealed nobody can check.
    if ('sealed' in op) return []
    const after = valueOf(contentAfter(op, parts))
    return [{ path: op.path, before: valueAt(state, op.path), after }]
  })
  return { changeId, title, edits, dependsOn }
}

function valueAt(state: State, path: Path): Json | undefined {
  return valueOf(state.entries.get(path)?.content)
}

function* under(state: State, top: Path): Iterable<readonly [Path, Json]> {
  let looked = 0
  for (const path of state.writeIndex.paths(top)) {
    if (++looked > valuesMax) return
    const value = valueAt(state, path)
    if (value !== undefined) yield [path, value]
  }
}

/** Undefined where nothing stands, and where nobody can read what does. */
function valueOf(
  content: EntryContent | { readonly kind: 'deleted' } | undefined,
): Json | undefined {
  return content === undefined || !('value' in content) ? undefined : content.value
}

/** What these ops do to the approvals of later changes; nothing of a change that cannot alter them. */
function approvalsAfter(
  { constants, state }: Pick<ReadContext, 'constants' | 'state'>,
  ops: readonly Op[],
): Pick<Subject, 'approvals'> {
  const kind = kindOfPath(ops[0]?.path ?? '')
  if (kind === null || !changesGovernance(kind)) return {}
  const { governance } = state
  const decoded = decodeDocuments(ops, governance.featureLevel)
  if (decoded.kind === 'refused') return {}
  const gaps = findApprovalGaps({
    before: governance,
    after: overlay(governance, decoded.documents),
    registeredAt: (keyId) => state.keys.get(keyId)?.registeredAt,
    coolOffMs: constants.coolOffMs,
    now: state.logTime,
  })
  return { approvals: { gaps, coolOff: constants.genesis.coolOff } }
}

/** More are not active at once in a cluster whose people can still follow. */
const latestMax = 400

/** Those that this change has to wait for, and whatever else is still watched of the latest. */
function bakingChanges(state: State, ops: readonly Op[]): readonly BakingChange[] {
  const latest = state.writeIndex
    .latestActivations(latestMax)
    .map((id) => state.activations.get(id)?.changeId)
  const ids = new Set([...latest, ...ops.map(({ path }) => lastWriter(state, path))])
  return [...ids].flatMap((id) => {
    const change = id ? state.changes.get(id) : undefined
    if (change?.bake === undefined) return []
    const { changeId, title, bake } = change
    const { until } = bake
    if (until !== undefined && state.logTime >= until) return []
    const paths = change.paths.filter((path) => lastWriter(state, path) === changeId)
    return [{ changeId, title, paths, ...(until === undefined ? {} : { until }) }]
  })
}

/** The latest: older ones say little. They are read between two heartbeats, so they have to be bounded. */
const pastMax = 400
/** Of past values altogether, the latest first. */
const pastBytesMax = 4 * 1024 * 1024

/** Rollbacks happen within days; after that a change counts as good. */
const quietMs = 7 * 24 * 60 * 60 * 1000

interface Remembered {
  readonly bytes: number
  readonly change: PastChange
}

const remembered = new WeakMap<Activation, Remembered>()

function pastChanges(state: State): readonly PastChange[] {
  const found: PastChange[] = []
  let bytesLeft = pastBytesMax
  for (const id of state.writeIndex.latestActivations(pastMax).toReversed()) {
    const activation = state.activations.get(id)
    // A rollback shows as the outcome of the change that it rolled back.
    if (!activation || activation.mode === 'rollback' || activation.mode === 'freeze') continue
    const { bytes, change } = recall(state, activation)
    bytesLeft -= bytes
    if (bytesLeft < 0) break
    found.push(change)
  }
  return found.reverse()
}

/**
 * The rows that it is read from never change, so each change is put together once, and is the same object from
 * then on: only how it ended may still come out.
 */
function recall(state: State, activation: Activation): Remembered {
  const before = remembered.get(activation)
  if (before !== undefined && before.change.outcome !== 'open') return before
  const { bytes, change } = before ?? read(state, activation)
  const outcome = outcomeOf(state, activation, change.edits)
  if (before !== undefined && outcome === 'open') return before
  const now = { bytes, change: { ...change, outcome } }
  remembered.set(activation, now)
  return now
}

function read(state: State, { changeId, at, written }: Activation): Remembered {
  const edits = written.map(({ path, modRevision, previousModRevision }) => ({
    path,
    before: writtenAt(state, path, previousModRevision),
    after: writtenAt(state, path, modRevision),
  }))
  const author = state.changes.get(changeId)?.author ?? ''
  const change = { changeId, author, activatedAt: at, edits, outcome: 'open' as const }
  return { bytes: bytesOf(state, written), change }
}

/** Values that are not detached are small: they stand in the signed body. */
function bytesOf(state: State, written: Activation['written']): number {
  return written.reduce((sum, { path, modRevision }) => {
    const content = state.writes.get(writeRowId(path, modRevision))?.content
    return sum + (content?.kind === 'detached' ? content.size : 0)
  }, 0)
}

function writtenAt(state: State, path: Path, revision: number): Json | undefined {
  return valueOf(state.writes.get(writeRowId(path, revision))?.content)
}

/**
 * Rolled back: soon after it each of its paths got the value from before again. Both ends are for good: what
 * comes later takes nothing back any more.
 */
function outcomeOf(
  state: State,
  {
    at,
    written,
  }: {
    readonly at: number
    readonly written: readonly Pick<WrittenPath, 'path' | 'modRevision'>[]
  },
  edits: readonly Edit[],
): Outcome {
  const isRolledBack = written.every(({ path, modRevision }, i) => {
    const next = state.writeIndex.revisionAfter(path, modRevision)
    const row = next === undefined ? undefined : state.writes.get(writeRowId(path, next))
    if (row === undefined || row.at >= at + quietMs) return false
    return isSame(valueOf(row.content), edits[i]?.before)
  })
  if (isRolledBack) return 'rolled-back'
  return state.logTime >= at + quietMs ? 'quiet' : 'open'
}

function isSame(a: Json | undefined, b: Json | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return a === b || canonicalText(a) === canonicalText(b)
}
