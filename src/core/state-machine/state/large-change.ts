/**
 * Spreads the reading and hashing for a change of thousands of paths over many time slices (base/pacing.ts). It alters no
 * result: work that is not paced does the same at once.
 */
import { limits } from '../../approval/limits.js'
import type { Path } from '../../approval/types.js'
import { aside, isPaced, keptResult, spend, unpaced } from '../../../base/pacing.js'
import { mapInSteps, type Steps } from '../../../base/steps.js'
import type { MachineEvent } from '../events.js'
import { MultisetDigest, toBigInt } from './digest.js'
import type { RowSink, TouchedRow } from './journal.js'
import type { StateWrite } from './record-reader.js'
import { writeRowId, type ChangeRow } from './records.js'
import { isProven, type State } from './state.js'

/** Reads the current values at these paths ahead. */
export function loadValues(state: State, items: readonly { readonly path: Path }[]): void {
  loadEach(state, `values from ${items[0]?.path ?? ''}`, items, ({ path }) => {
    const last = state.writeIndex.lastRevision(path)
    if (last !== undefined) state.writes.get(writeRowId(path, last))
    state.entries.get(path)
  })
}

/** Reads ahead what a rollback of the change looks at. */
export function loadHistory(state: State, change: ChangeRow): void {
  if (change.paths.length <= limits.opsMax) return
  const { written = [] } = state.activationOf(change) ?? {}
  loadValues(state, written)
  loadEach(state, `history of ${change.changeId}`, written, ({ path, previousModRevision }) =>
    state.writes.get(writeRowId(path, previousModRevision)),
  )
}

/** Without this, the work would start again after every fifty rows. */
export function loadEach<Item>(
  state: State,
  name: string,
  items: readonly Item[],
  load: (item: Item) => unknown,
): void {
  if (items.length <= limits.opsMax || !isPaced()) return
  // A snapshot may replace the state between two steps.
  aside(
    name,
    mapInSteps(items, (item) => state.recordReader.isClosed || load(item)),
  )
}

interface Found<T> {
  readonly list: readonly unknown[]
  readonly appliedIndex: number
  readonly result: T
}

/**
 * Ends the attempt after a pass over a long list, and gives its result to the next attempts. `find` must not write, and
 * must depend only on the state, the name and the list. Attempts repeat the same writes, so their count tells the state.
 */
export function inOwnSlice<T>(
  state: State,
  name: string,
  list: readonly unknown[],
  find: () => T,
): T {
  const { writeCount } = state.journal
  // Repeating many writes would cost more than it saves.
  if (list.length <= limits.opsMax || writeCount > limits.opsMax || !isPaced()) return find()
  const { appliedIndex } = state.stored
  const thing = `${name} after ${writeCount} writes`
  const kept = keptResult(thing) as Found<T> | undefined
  if (kept?.list === list && kept.appliedIndex === appliedIndex) return kept.result
  const result = find()
  spend(thing, Infinity, { list, appliedIndex, result })
  return result
}

export interface Hashed<Outcome> {
  readonly outcome: Outcome
  /** The writes that are committed already. */
  readonly writes: readonly StateWrite[]
}

const parkedName = 'parked entry'

/**
 * Calls `run` in an open transaction. If it writes many values, they are taken out of the state again, hashed in steps
 * while readers see the old state, and put back in one time slice. Only entries alter the state, so it is still the same then.
 */
export function runAndHash<Outcome extends { readonly events: readonly MachineEvent[] }>(
  state: State,
  run: () => Outcome,
): Hashed<Outcome> {
  const putBack = keptResult(parkedName) as (() => Hashed<Outcome>) | undefined
  if (putBack !== undefined) return unpaced(putBack)
  const outcome = run()
  const isLarge = outcome.events.some(
    (event) => event.kind === 'activated' && event.written.length > limits.opsMax,
  )
  if (isLarge && isPaced())
    return aside(parkedName, hashRows(state, state.journal.rows(), outcome))()
  state.loadMapPages()
  return { outcome, writes: [] }
}

function* hashRows<Outcome>(
  state: State,
  rows: readonly TouchedRow[],
  outcome: Outcome,
): Steps<() => Hashed<Outcome>> {
  const map = state.map.fork()
  const sink: RowSink = {
    digest: new MultisetDigest(),
    changed({ name }, key, hash) {
      if (isProven(name)) map.follow(key, hash)
    },
  }
  const hashing = mapInSteps(rows, ({ table, id, before, after }) =>
    table.finishRow(id, before, after, sink),
  )
  let step = hashing.next()
  for (; step.done !== true; step = hashing.next()) {
    map.root()
    yield 0
  }
  const writes = step.value
  return () => {
    for (const [at, { table, id, after }] of rows.entries()) {
      if (writes[at] !== undefined) table.restoreRow(id, after)
    }
    state.journal.digest.add(toBigInt(sink.digest.hex()))
    state.map.adopt(map)
    return { outcome, writes: writes.filter((write) => write !== undefined) }
  }
}
