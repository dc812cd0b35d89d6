/**
 * Collects the evidence for a receipt (the offline proof that a change was approved): the signed messages and rules of
 * its activation, the records of the people involved, and the Merkle proofs of those records.
 */
import {
  epochStartIndex,
  features,
  restoreId,
  restoreProofId,
  requiredGroups,
  type EffectiveRule,
  type Genesis,
  type Hex16,
  type Path,
  type Revision,
} from '../../../core/approval/index.js'
import { autopilotPath, isolatedPath } from '../../../core/approval/documents/autopilot.js'
import { freezePathOf } from '../../../core/approval/documents/freeze.js'
import { requiresLineage, type Lineage } from '../../../core/audit/receipt/index.js'
import { refusal } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import {
  asJson,
  detachedDigest,
  type Envelope,
  type Json,
  type JsonObject,
} from '../../../core/signing/index.js'
import { restoredAt } from '../../../core/state-machine/epoch/earlier-changes.js'
import type { Activation } from '../../../core/state-machine/events.js'
import {
  epochRowId,
  revisionRowId,
  writeRowId,
  type ChangeRow,
  type WriteRow,
} from '../../../core/state-machine/state/records.js'
import {
  decodeStoredRevision,
  type ReadContext,
} from '../../../core/state-machine/apply-context.js'
import { refuse, type Refused } from '../../../core/state-machine/refused.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { lineageOf } from './lineage.js'
import { riskOf, signedBy } from './signed-messages.js'
import { auditFrom } from '../../../core/state-machine/audit/retention.js'
import { fitPaths } from '../../../core/audit/index.js'
import {
  inOwnSlice,
  loadEach,
  loadHistory,
} from '../../../core/state-machine/state/large-change.js'

export interface ActivationEvidence {
  readonly leaf: number
  readonly revision: Envelope
  /** The detached values of the paths. Other parts, such as the rationale, are not disclosed. */
  readonly parts: readonly Uint8Array[]
}

export interface ReceiptEvidence extends ActivationEvidence {
  readonly approvals: readonly Envelope[]
  /** The effective rules, in the form that their digest covers. */
  readonly rules: Json
  /** The risk report that the approvals were checked against, or null if none counted. */
  readonly risk: Envelope | null
  readonly genesis: Genesis
  /** The signed restore document with which the log began, or null if it began with genesis. */
  readonly epoch: JsonObject | null
  /** The index of the leaf that rolled the change back, or null. */
  readonly takenBack: number | null
  /** A proof from the current state. Its root is `post` of the leaf at `index`. */
  readonly state: {
    readonly index: number
    readonly records: JsonObject
    readonly nodes: readonly Uint8Array[]
  }
  /** The activations and replacements since genesis that changed the nodes, in log order. */
  readonly members: readonly ActivationEvidence[]
  /** Proof of how the approvers and rules came from genesis. Null if genesis is enough, or if it was not requested. */
  readonly lineage: Lineage | null
}

/** The evidence for a change from before a restore, whose leaf is in the log of an earlier epoch. */
export interface RestoredStateEvidence extends Pick<ReceiptEvidence, 'genesis'> {
  readonly changeId: Hex16
  /** The signed document with which the cluster was restored. */
  readonly epoch: JsonObject
  /** The paths that were rolled back since the restore. The proof leaves them out. */
  readonly undone: readonly Path[]
}

export type FoundEvidence =
  | { readonly kind: 'ok'; readonly evidence: ReceiptEvidence }
  | { readonly kind: 'stood'; readonly evidence: RestoredStateEvidence }
  | Refused

/**
 * Unless the cluster requires the lineage, or the change uses a standing approval, it is included only with
 * `withLineage`, because older verifiers refuse it.
 */
export function evidenceOf(
  { state, constants }: ReadContext,
  changeId: Hex16,
  withLineage = false,
): FoundEvidence {
  const epoch = state.epochs.get(epochRowId)?.signed ?? null
  const { genesis } = constants
  // Below feature level 11, a change of this epoch may have the restore's id. It then gets its own receipt.
  const isOfRestore =
    changeId === restoreProofId ||
    (changeId === restoreId && state.subjects.get(`change/${changeId}`)?.activated === undefined)
  if (epoch !== null && isOfRestore) {
    return { kind: 'stood', evidence: { changeId: restoreId, epoch, genesis, undone: [] } }
  }
  const change = state.changes.get(changeId)
  if (change === undefined) {
    return refuse(refusal('UNKNOWN_CHANGE', `There is no change ${changeId}.`, { changeId }))
  }
  const activation = state.activationOf(change)
  if (activation === undefined) {
    const message = `Change ${shortId(changeId)} is ${change.state}. It was never active, so it has no receipt.`
    return refuse(refusal('NOT_ACTIVE', message, { changeId, state: change.state }))
  }
  const own = activationEvidence(state, change)
  const text = state.rules.get(activation.rulesDigest)?.text
  if (own === undefined || text === undefined) {
    if (epoch !== null) return restoredStateEvidence(state, change, { epoch, genesis })
    const message = `The change has no receipt: it was activated before the audit log began (feature level ${features.auditLog}).`
    return refuse(refusal('FEATURE_LEVEL', message, { changeId, index: activation.index }))
  }
  const rules = JSON.parse(text) as Json
  if (change.takenBack !== undefined) loadHistory(state, change)
  const lineage =
    withLineage || requiresLineage(genesis) || activation.standing !== undefined
      ? inOwnSlice(state, 'lineage', change.paths, () => lineageOf(state, change))
      : null
  const records = inOwnSlice(state, 'records', change.paths, () =>
    recordsOf(state, change, activation, rules as unknown as readonly EffectiveRule[]),
  )
  loadEach(state, 'proofs', [...records.keys()], (key) => state.map.load(key))
  return {
    kind: 'ok',
    evidence: {
      ...own,
      approvals: signedBy(state, changeId, activation.counted),
      rules,
      risk: riskOf(state, activation),
      genesis,
      epoch,
      takenBack: state.subjects.get(`change/${changeId}`)?.takenBack ?? null,
      state: {
        index: state.tree.news - 1,
        records: asJson(Object.fromEntries(records)),
        nodes: state.map.extract(records.keys()),
      },
      members: memberChanges(state),
      lineage,
    },
  }
}

/** The restored state cannot show a later rollback, so the evidence must exclude the paths rolled back since. */
function restoredStateEvidence(
  state: State,
  { changeId, paths, takenBack: rollbackId = '' }: ChangeRow,
  founding: Pick<RestoredStateEvidence, 'epoch' | 'genesis'>,
): FoundEvidence {
  const back = state.activations.get(rollbackId)
  const isSince = back !== undefined && back.index > restoredAt(state)
  const undone = isSince ? back.written.map(({ path }) => path) : []
  if (!isSince || paths.some((path) => !undone.includes(path))) {
    return { kind: 'stood', evidence: { ...founding, changeId, undone } }
  }
  const message = `Change ${shortId(changeId)} took effect before the cluster was restored and was rolled back since, so it has no receipt.`
  return refuse(refusal('NOT_ACTIVE', message, { changeId, state: 'ROLLED_BACK' }))
}

/** Returns undefined for a change that was activated before the audit log began. */
function activationEvidence(state: State, change: ChangeRow): ActivationEvidence | undefined {
  const { changeId, revision } = change
  const leaf = state.subjects.get(`change/${changeId}`)?.activated
  const row = state.revisions.get(revisionRowId(changeId, revision))
  if (leaf === undefined || row === undefined) return undefined
  const { envelope, detached } = row
  if (detached.length === 0) return { leaf, revision: envelope, parts: [] }
  const values = new Set(
    decodeStoredRevision(row).ops.flatMap((op) => ('detached' in op ? op.detached.digest : [])),
  )
  const parts = detached.filter((part) => values.has(detachedDigest(part)))
  return { leaf, revision: envelope, parts }
}

/** Returns the records of the change, and of its people, their keys and the approving groups as of the activation. */
function recordsOf(
  state: State,
  change: ChangeRow,
  activation: Activation,
  rules: readonly EffectiveRule[],
): ReadonlyMap<string, object> {
  const { changeId, revision, authorSet } = change
  const { index, counted } = activation
  const records = new Map<string, object>([[`change/${changeId}`, change]])
  const add = (path: Path): void => {
    for (const [key, row] of documentRecords(state, path, index)) records.set(key, row)
  }
  const author = state.revisions.get(revisionRowId(changeId, revision))?.envelope.keyId ?? ''
  for (const keyId of [author, ...counted.map((each) => each.keyId)]) {
    add(`/sys/keys/${keyId}`)
    const row = state.keys.get(keyId)
    if (row !== undefined) records.set(`key/${keyId}`, row)
  }
  for (const person of [...authorSet, ...counted.map((each) => each.person)]) {
    add(`/sys/people/${person}`)
  }
  const analyser = riskOf(state, activation)?.keyId
  if (analyser !== undefined) add(`/sys/keys/${analyser}`)
  for (const group of requiredGroups(rules, 'high')) add(`/sys/groups/${group}`)
  for (const [key, row] of restoredRecords(state, change, activation)) records.set(key, row)
  for (const row of detectorWrites(state, change, index))
    records.set(`write/${writeRowId(row.path, row.modRevision)}`, row)
  return records
}

/**
 * Returns the records that a rollback of the change wrote: the previous values, or those of its own rollback plan. A
 * rollback that was a separate change has no leaf in this receipt, and the leaf of a large one lists no paths. Its
 * activation record then shows that no path was left out.
 */
function restoredRecords(
  state: State,
  { takenBack: rollbackId = '' }: ChangeRow,
  { written, grant }: Activation,
): readonly (readonly [string, object])[] {
  const back = state.activations.get(rollbackId)
  if (back === undefined) return []
  const record = [`activation/${rollbackId}`, back] as const
  if (back.mode !== 'rollback') return [record]
  const before = new Map(written.map((each) => [each.path, each.previousModRevision]))
  const writes = back.written.flatMap(({ path, modRevision }) => {
    const isOwn =
      grant?.plan === 'ops' || state.writes.get(writeRowId(path, modRevision))?.skips !== undefined
    const revision = isOwn ? modRevision : (before.get(path) ?? 0)
    const id = writeRowId(path, revision)
    const row = state.writes.get(id)
    return row === undefined ? [] : [[`write/${id}`, row] as const]
  })
  return 'unlisted' in fitPaths({ written: back.written }) ? [record, ...writes] : writes
}

/** Returns what detectors have written on behalf of the change, which was activated at `index`. */
function detectorWrites(
  state: State,
  { changeId, paths }: ChangeRow,
  index: Revision,
): readonly WriteRow[] {
  const ofAutopilot = paths.includes(autopilotPath) ? [isolatedPath, ...nodePaths(state)] : []
  return [freezePathOf(changeId), ...ofAutopilot]
    .flatMap((path) => writesTo(state, path))
    .filter((row) => row.changeId === changeId && row.modRevision > index)
}

const nodePaths = (state: State): readonly Path[] =>
  Array.from(state.nodes.entries(), ([id]) => `/sys/nodes/${id}`)

const writesTo = (state: State, path: Path): readonly WriteRow[] =>
  state.writeIndex
    .revisions(path)
    .flatMap((revision) => state.writes.get(writeRowId(path, revision)) ?? [])

/**
 * Returns the records that prove the path's value before `index`: the current entry, or the write of that time and the
 * one that replaced it.
 */
function documentRecords(
  state: State,
  path: Path,
  index: Revision,
): readonly (readonly [string, object])[] {
  const entry = state.entries.get(path)
  if (entry !== undefined && entry.modRevision < index) return [[`entry/${path}`, entry]]
  const since = state.writeIndex.revisionAfter(path, index - 1)
  if (since === undefined) return []
  const [before] = state.writeIndex.revisionsBefore(path, since)
  return (before === undefined ? [since] : [before, since]).flatMap((revision) => {
    const id = writeRowId(path, revision)
    const row = state.writes.get(id)
    return row === undefined ? [] : [[`write/${id}`, row] as const]
  })
}

export function memberChanges(state: State): readonly ActivationEvidence[] {
  // Keyed by leaf, because one step writes several nodes, and one entry may activate several changes.
  const steps = new Map<number, ActivationEvidence>()
  for (const { path, modRevision, changeId } of nodePaths(state).flatMap((one) =>
    writesTo(state, one),
  )) {
    // A restore wrote this revision, even if a change has the restore's id.
    const change =
      modRevision === epochStartIndex(modRevision) ? undefined : state.changes.get(changeId)
    const own = change && activationEvidence(state, change)
    if (change === undefined || own === undefined) continue
    // The leaf of the autopilot's replacement is marked at the node that it has removed.
    const leaf =
      state.activationOf(change)?.index === modRevision
        ? own.leaf
        : state.subjects.get(path.replace('/sys/nodes/', 'node/'))?.replaced
    if (leaf !== undefined) steps.set(leaf, { ...own, leaf })
  }
  return [...steps.values()].sort((a, b) => a.leaf - b.leaf)
}

export type NodesEvidence = Pick<ReceiptEvidence, 'genesis' | 'epoch' | 'members'>

export function nodesEvidenceOf({ state, constants }: ReadContext): NodesEvidence {
  const epoch = state.epochs.get(epochRowId)?.signed ?? null
  return { genesis: constants.genesis, epoch, members: memberChanges(state) }
}

export interface Retention {
  /** The index of the first leaf to keep. 0 keeps all. */
  readonly from: number
  /** The leaves of membership changes, which every new receipt needs. */
  readonly members: readonly number[]
}

export function retentionOf(state: State): Retention {
  return { from: auditFrom(state), members: memberChanges(state).map(({ leaf }) => leaf) }
}
