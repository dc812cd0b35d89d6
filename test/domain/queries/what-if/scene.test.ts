/** The scenes of a prediction share a state, and none sees what another has put there. */
import t from 'tap'
import { governedBy, overlay } from '../../../../src/core/approval/index.js'
import {
  buildScene,
  type GovernanceSnapshot,
  type WhatIfCircumstances,
} from '../../../../src/domain/queries/what-if/scene.js'
import { keyOf, StateMachineHarness } from '../../../support/state-machine/harness.js'

const harness = new StateMachineHarness()
const { genesis, clusterId, machine } = harness
const path = '/prod/shop/port'
const carry = (value: number): string =>
  harness.carry({ by: 'alice', set: { [path]: value } }, ['bob', 'carol']).changeId
const older = carry(1)
const newer = carry(2)
const open = harness.propose({ by: 'alice', set: { '/prod/shop/host': 'a' } }).changeId
const writes = machine.reads.history(path, { limit: 2 })

function snapshotOf(governed = governedBy(genesis)): GovernanceSnapshot {
  return { genesis, governed, featureLevel: genesis.featureLevel, standings: new Map() }
}

function around(changeId: string, more: Partial<WhatIfCircumstances> = {}): WhatIfCircumstances {
  const nothing = { entries: [], writes: [], related: [], isComplete: true }
  return { change: harness.change(changeId), clusterId, nowMs: harness.now, ...nothing, ...more }
}

await t.test('a state is built once for the same surroundings and snapshot', async (t) => {
  const snapshot = snapshotOf()
  const { state } = buildScene(around(open), snapshot).context
  t.equal(buildScene(around(newer), snapshot).context.state, state)
  t.not(buildScene(around(newer), snapshotOf()).context.state, state)
})

await t.test('a scene has nothing of the one before it', async (t) => {
  const snapshot = snapshotOf()
  const related = [harness.change(older)]
  const { state } = buildScene(around(newer, { related }), snapshot).context
  t.strictSame([...state.changes.ids()], [older, newer])
  t.equal(state.decisionIndex.of(newer).length, 2)
  buildScene(around(open), snapshot)
  t.strictSame([...state.changes.ids()], [open])
  t.strictSame(state.decisionIndex.of(newer), [])
})

await t.test('each scene has its own values', async (t) => {
  const snapshot = snapshotOf()
  const valuesWith = [writes.slice(0, 1), writes.slice(1), [], writes.slice(0, 1)].map((some) =>
    buildScene(around(open, { writes: some }), snapshot).context.state.valueAt(path),
  )
  t.strictSame(valuesWith, [2, 1, undefined, 2])
})

await t.test('a revoked key counts only for the past change that it approved', async (t) => {
  const value = { ...keyOf('bob'), status: 'revoked' } as const
  const { keyId } = value
  const snapshot = snapshotOf(overlay(governedBy(genesis), [{ kind: 'key', name: keyId, value }]))
  const statuses = [newer, open, older].map(
    (id) => buildScene(around(id), snapshot).context.state.governance.key(keyId)?.status,
  )
  t.strictSame(statuses, ['active', 'revoked', 'active'])
})
