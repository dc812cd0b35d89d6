/** Builds a small state around one change from what a reader can see, so that the state machine's checks run on it. */
import {
  trialName,
  featureLevelPath,
  type Genesis,
  type Governed,
  type Hex32,
  type Ms,
  type Revision,
} from '../../../core/approval/index.js'
import { caches, type Cache } from '../../../base/caches.js'
import { definedFields } from '../../../base/defined-fields.js'
import { encodeCanonical, type Json } from '../../../core/signing/index.js'
import {
  ChangeReader,
  decodeStoredRevision,
  deriveConstants,
  extendAuthorSet,
  type ApplyContext,
} from '../../../core/state-machine/apply-context.js'
import { findAccountOwners } from '../../../core/approval/governed.js'
import {
  checkRowId,
  entryOfChangeRowId,
  revisionRowId,
  writeRowId,
  type ChangeRow,
} from '../../../core/state-machine/state/records.js'
import { stateFrom } from '../../../core/state-machine/state/restore.js'
import type { State } from '../../../core/state-machine/state/state.js'
import type { ChangeView, EntryView, HistoryView, KeyStanding } from '../views.js'

/** The people, keys and policies at one point in time. */
export interface GovernanceSnapshot {
  readonly genesis: Genesis
  readonly governed: Governed
  readonly featureLevel: number
  readonly standings: ReadonlyMap<string, KeyStanding>
}

/** A change, and what was around it when it was activated, or is now if it is open. */
export interface WhatIfCircumstances {
  readonly change: ChangeView
  readonly clusterId: Hex32
  readonly nowMs: Ms
  /** Further entries that rules look at, such as the documents about readers and services. */
  readonly entries: readonly EntryView[]
  /** The last write of each path that matters. */
  readonly writes: readonly HistoryView[]
  /** The changes whose values it promotes. */
  readonly related: readonly ChangeView[]
  /** False if the reader may not see some of these. */
  readonly isComplete: boolean
}

export interface Scene {
  readonly context: ApplyContext
  /** A past change is APPROVED here, as it was just before its activation. */
  readonly row: ChangeRow
}

const result = { kind: 'accepted', index: 0 } as const

/** An earlier scene of the same snapshot ends with this call. */
export function buildScene(around: WhatIfCircumstances, snapshot: GovernanceSnapshot): Scene {
  const { change, writes, related } = around
  const { index = Number.MAX_SAFE_INTEGER, at = around.nowMs } = change.activation ?? {}
  const state = stateFor(around, snapshot)
  const constants = deriveConstants(snapshot.genesis, around.clusterId)
  const reader = new ChangeReader(state, constants)
  const context = {
    constants,
    state,
    reader,
    index,
    term: 0,
    verify: () => true,
    isTick: false,
    events: [],
    activated: 0,
  }
  // The transaction is never committed.
  if (state.journal.isOpen) state.journal.drop()
  state.journal.begin()
  state.setMeta({ logTime: at })
  for (const write of writes) {
    state.writes.put(writeRowId(write.path, write.modRevision), { ...write, createRevision: 0 })
  }
  for (const other of related) state.changes.put(other.changeId, relatedRow(other, index))
  const row = putChange(state, change)
  // The approvers of a past change are taken to have signed these rules.
  putVerdicts(
    state,
    change,
    row,
    change.activation ? reader.binding(row).digest : change.rulesDigest,
  )
  return { context, row }
}

const lastStates = caches.memoize<GovernanceSnapshot, Cache<string, State>>(() => caches.recent(2))

/** A large company has thousands of documents, so changes with the same surroundings share one state. */
function stateFor(
  { change, entries, writes }: WhatIfCircumstances,
  snapshot: GovernanceSnapshot,
): State {
  const written = new Set(writes.map(({ path }) => path))
  const values = [
    ...entries.filter(({ path }) => !written.has(path)),
    ...writes.filter(({ content }) => content.kind !== 'deleted'),
  ]
  // A key that was replaced since then did count.
  const revived = (change.activation?.counted ?? [])
    .map(({ keyId }) => keyId)
    .filter(
      (keyId) =>
        snapshot.governed.key(keyId)?.status !== 'active' ||
        (snapshot.standings.get(keyId)?.state ?? 'active') !== 'active',
    )
  const name = [...values.map(({ path, modRevision }) => `${path}@${modRevision}`), ...revived]
  return lastStates(snapshot).of(name.join(), () =>
    stateFrom(
      records(values, new Set(revived), snapshot).map(([key, row]) => [
        key,
        encodeCanonical(row as Json),
      ]),
    ),
  )
}

function records(
  values: readonly (EntryView | HistoryView)[],
  revived: ReadonlySet<Hex32>,
  { governed, standings, featureLevel }: GovernanceSnapshot,
): readonly (readonly [string, object])[] {
  const document = (path: string, value: unknown) => ({
    path,
    content: { kind: 'value', value },
    modRevision: 1,
  })
  const keys = [...governed.keys()].map((key) =>
    revived.has(key.keyId) ? { ...key, status: 'active' } : key,
  )
  const all = [
    ...values,
    document(featureLevelPath, featureLevel),
    ...keys.map((key) => document(`/sys/keys/${key.keyId}`, key)),
    ...[...governed.people()].map((person) => document(`/sys/people/${person.id}`, person)),
    ...[...governed.groups()].map((group) => document(`/sys/groups/${group.name}`, group)),
    ...[...governed.policies()].map((one) => document(`/sys/policies/${one.name}`, one.document)),
  ]
  return [
    ['meta/state', { appliedIndex: 0, logTime: 0, lastTickIndex: 0, refusals: 0, noise: 0 }],
    ...all.map(
      ({ path, content, modRevision }) =>
        [`entry/${path}`, { path, content, modRevision }] as const,
    ),
    ...keys.map(({ keyId, person }) => {
      const { state = 'active', ...times } = standings.get(keyId) ?? {}
      // A key from genesis has no times, because it counts from the start.
      const counts = state === 'active' || revived.has(keyId)
      return [
        `key/${keyId}`,
        { person, ...(counts && { registeredAt: 0, acknowledgedAt: 0 }), ...times },
      ] as const
    }),
  ]
}

function plainRow(view: ChangeView): ChangeRow {
  const { changeId, kind, state, revision, contentDigest, title, author, paths } = view
  const { openedAt, openedIndex, updatedIndex } = view
  return {
    changeId,
    kind,
    state,
    revision,
    contentDigest,
    title,
    author,
    // The state machine keys caches by this list, so two scenes must not share it.
    paths: [...paths],
    openedAt,
    openedIndex,
    updatedIndex,
    authorSet: [],
  }
}

/** Returns an activated change as it was before this index. */
function relatedRow(view: ChangeView, index: Revision): ChangeRow {
  const { closed, rollout, review, decisions, kind } = view
  const isEarlier = (event: { readonly index: Revision }): boolean => event.index < index
  const isRatified = review?.state === 'ratified' && decisions.every(isEarlier)
  return {
    ...plainRow(view),
    ...(closed && isEarlier(closed) ? { closed } : { state: 'ACTIVE' }),
    ...(rollout && {
      rollout: { stages: rollout.stages, moves: rollout.moves.filter(isEarlier), wordsFrom: 0 },
    }),
    ...(kind === 'emergency' && !isRatified && { review: { withinMs: 0 } }),
  }
}

function putChange(state: State, view: ChangeView): ChangeRow {
  const { changeId, sponsor, standing, activation } = view
  let authorSet: ChangeRow['authorSet'] = []
  for (const revision of view.revisions) {
    const stored = { ...revision, changeId, result }
    state.revisions.put(revisionRowId(changeId, revision.revision), stored)
    const body = decodeStoredRevision(stored)
    const owners = findAccountOwners(state.governance, body.requestedBy ?? [])
    authorSet = extendAuthorSet(state, [...authorSet, ...owners], body.person, body.sponsor)
  }
  const report = view.reports.find(({ counts }) => counts)
  const row: ChangeRow = {
    ...plainRow(view),
    ...(activation && { state: 'APPROVED' }),
    ...definedFields({ sponsor, standing }),
    ...(standing !== undefined && activation?.counted.length === 0 && { isChoice: true }),
    authorSet,
    // If no risk report arrives, the highest tier applies eventually.
    risk: {
      digest: view.riskDigest,
      tier: view.tier === 'none' ? (report?.tier ?? 'high') : view.tier,
    },
  }
  state.changes.put(changeId, row)
  return row
}

/** Puts the decisions, the risk report and the results of checks that count. */
function putVerdicts(state: State, view: ChangeView, row: ChangeRow, rulesDigest: Hex32): void {
  const { changeId, revision, contentDigest } = row
  const about = { changeId, contentDigest, rulesDigest, riskDigest: view.riskDigest, result }
  for (const one of view.decisions) {
    // A later rejection has suspended a standing approval.
    if (one.index > (view.activation?.index ?? Infinity)) continue
    // The view of a past change marks only the needed approvals as counting.
    if (view.activation ? one.revision !== revision || one.decision === 'ratify' : !one.counts)
      continue
    const decision = { ...one, ...about, word: one.decision, keyId: one.envelope.keyId }
    state.decisions.put(entryOfChangeRowId(changeId, one.index), decision)
  }
  for (const one of view.reports.filter(({ counts }) => counts)) {
    state.risks.put(entryOfChangeRowId(changeId, one.index), {
      ...one,
      ...about,
      keyId: one.envelope.keyId,
    })
  }
  const trials = (view.trials ?? []).map(({ results }) => ({ name: trialName, results }))
  for (const { name, results } of [...(view.checks ?? []), ...trials]) {
    for (const one of results) {
      const id = checkRowId({ ...one, changeId, revision, name })
      state.checks.put(id, { ...one, result, keyId: one.envelope.keyId })
    }
  }
}
