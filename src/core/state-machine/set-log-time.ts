/**
 * Sets log time, the cluster's agreed clock, back to an approved time. Everything pending that was recorded with a
 * later time is treated as recorded now, so no wait is longer than the policies require. Closed changes stay closed.
 * Historical records keep their times, as the audit log has them.
 */
import { isOpen } from '../approval/change-state.js'
import { durationMs, later } from '../approval/forms/duration.js'
import type { Ms } from '../approval/types.js'
import { compareCodeUnits } from '../signing/json.js'
import type { ApplyContext } from './apply-context.js'
import { isRollingOut, stageOf } from './state/change-index.js'
import { reevaluate, withOpenDeadline } from './lifecycle.js'
import { dayOf, writeRowId, type ChangeRow } from './state/records.js'
import { requireStagedActivation, stageBakeMs } from './stages/rollout.js'
import type { State } from './state/state.js'
import type { Table } from './state/table.js'

const servicesPrefix = '/sys/services/'

export function setBack(context: ApplyContext, now: Ms): void {
  const { state, index } = context
  context.wentBackFrom = state.logTime
  // Moving `lastTickIndex` invalidates the nodes' earlier signed clock readings, which were wrong.
  state.setMeta({ logTime: now, lastTickIndex: index })
  context.events.push({ kind: 'timeAdvanced', ms: now })
  recountPeople(state, now)
  recountNodes(context, now)
  recountChanges(context, now)
  // Keys that were old enough may be too new again.
  for (const changeId of [...state.changeIndex.open].sort(compareCodeUnits)) {
    const change = state.changes.get(changeId)
    if (change !== undefined && isOpen(change)) reevaluate(context, change)
  }
}

function recountChanges(context: ApplyContext, now: Ms): void {
  const { state } = context
  for (const [, { changeId, isTimed }] of state.changeList.inOrder('opened')) {
    const change = isTimed ? state.changes.get(changeId) : undefined
    if (change === undefined) continue
    const next = isOpen(change) ? openSince(context, change, now) : endingWithin(state, change, now)
    if (next !== change) state.changes.put(changeId, next)
  }
}

function recountPeople(state: State, now: Ms): void {
  update(state.people, (row) => atMost(row, ['registeredAt'], now))
  update(state.keys, (row) => atMost(row, ['registeredAt', 'acknowledgedAt', 'revokedAt'], now))
  update(state.quotas, (row) => atMost(row, ['day'], dayOf(now)))
}

function recountNodes({ state, constants }: ApplyContext, now: Ms): void {
  update(state.episodes, (row) => {
    const { released } = row
    const since = atMost(row, ['at', 'silentAt'], now)
    return released === undefined || released.at <= now
      ? since
      : { ...since, released: { ...released, at: now } }
  })
  // The age of these reports is unknown, so they are expired. Detectors repeat those that still hold.
  const over = Math.max(0, now - durationMs(constants.genesis.agreementWindow) - 1)
  update(state.detections, (row) => (row.at > now ? { ...row, at: over } : row))
  update(state.tallies, (row) => (row.at > now ? { ...row, at: over } : row))
  update(state.nodeReports, (row) => (row.at > now ? { ...row, at: over } : row))
  recountServices(state, now)
}

/** Service descriptions count only after a delay (incidents/suspects.ts), which restarts now. */
function recountServices({ writeIndex, writes }: State, now: Ms): void {
  for (const path of writeIndex.paths(servicesPrefix)) {
    for (const revision of writeIndex.revisions(path)) {
      const id = writeRowId(path, revision)
      const row = writes.get(id)
      if (row !== undefined && row.at > now) writes.put(id, { ...row, at: now })
    }
  }
}

function openSince(context: ApplyContext, change: ChangeRow, now: Ms): ChangeRow {
  const { useFrom, useDeadline, ...rest } = atMost(
    change,
    ['openedAt', 'approvedAt', 'openFrom'],
    now,
  )
  // Without `useFrom`, the delay and the `use` deadline restart at the next Tick.
  const approved =
    useFrom === undefined || useFrom > now
      ? {}
      : { useFrom, ...(useDeadline !== undefined && { useDeadline }) }
  const lifeDeadline = later(now, context.constants.lifeMaxMs)
  const life = isAfter(rest.lifeDeadline, lifeDeadline) ? { lifeDeadline } : {}
  return withOpenDeadline(context, { ...rest, ...approved, ...life })
}

/** Makes a running bake, stage, review or temporary change end no later than if it began now. */
function endingWithin(state: State, change: ChangeRow, now: Ms): ChangeRow {
  const { bake, review, rollout, end } = change
  let next = change
  if (end !== undefined && isAfter(end.until, later(now, end.forMs))) {
    next = { ...next, end: { ...end, until: later(now, end.forMs) } }
  }
  if (bake !== undefined && isAfter(bake.until, later(now, bake.forMs))) {
    next = { ...next, bake: { ...bake, until: later(now, bake.forMs) } }
  }
  if (review !== undefined && isAfter(review.until, later(now, review.withinMs))) {
    next = { ...next, review: { ...review, until: later(now, review.withinMs) } }
  }
  if (rollout !== undefined && isRollingOut(change)) {
    const { stages } = requireStagedActivation(state, change)
    const until = later(now, stageBakeMs(stages, stageOf(rollout)))
    if (isAfter(rollout.until, until)) next = { ...next, rollout: { ...rollout, until } }
  }
  return next
}

const isAfter = (at: Ms | undefined, latest: Ms): boolean => at !== undefined && at > latest

function atMost<Row extends object>(row: Row, names: readonly (keyof Row)[], most: number): Row {
  const late = names.filter((name) => Number(row[name] ?? 0) > most)
  return late.length === 0
    ? row
    : { ...row, ...Object.fromEntries(late.map((name) => [name, most])) }
}

/** Writes only the rows that change. */
function update<Row extends object>(table: Table<Row>, next: (row: Row) => Row): void {
  for (const [id, row] of table.entries()) {
    const after = next(row)
    if (after !== row) table.put(id, after)
  }
}
