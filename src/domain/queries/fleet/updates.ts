/** Counts how many units have each change, which is what an operator asks. */
import { eachInSteps, groupInSteps, sortInSteps } from '../../../base/lists-in-steps.js'
import { covers } from '../../../base/prefixes.js'
import type { Steps } from '../../../base/steps.js'
import type { KnownUnit } from '../../rollouts/index.js'
import type { UnitValues } from './configurations.js'
import type { Folder, Written } from './folders.js'
import type { ServiceUpdate, UpdateProgress } from './types.js'

export interface UnitWithValues {
  readonly unit: KnownUnit
  /** Undefined if it runs nothing, or does not say what. */
  readonly values: UnitValues | undefined
}

interface Update {
  readonly first: Written
  /** A change has a write in each prefix that it touches. */
  readonly writes: Set<Written>
  lacking: number
}

const keyOf = ({ changeId, of }: ServiceUpdate): string => `${of} ${changeId}`
const nameOf = ({ changeId, title, of }: Written): ServiceUpdate => ({ changeId, title, of })

/** Newest first. */
export function updatesIn(writes: Folder): readonly ServiceUpdate[] {
  const sorted = writes.toSorted((a, b) => b.revision - a.revision)
  return [...new Map(sorted.map((one) => [keyOf(one), nameOf(one)])).values()]
}

export function* countUpdates(
  all: readonly UnitWithValues[],
  itemsMax: number,
): Steps<{ readonly listed: readonly UpdateProgress[]; readonly total: number }> {
  const reporting = all.filter(({ unit }) => unit.presence !== 'unreporting')
  const updates = yield* findUpdates(reporting)
  const alike = yield* groupInSteps(reporting, ({ unit, values }) =>
    [values === undefined, ...unit.reads].join(' '),
  )
  const listed: UpdateProgress[] = []
  for (const { first, writes, lacking } of updates.slice(0, itemsMax)) {
    const paths = [...new Set([...writes].flatMap((written) => written.paths))]
    let [readers, running] = [0, 0]
    yield* eachInSteps(alike.values(), (units) => {
      const [one] = units
      if (!one?.unit.reads.some((read) => paths.some((path) => covers(read, path)))) return
      readers += units.length
      if (one.values !== undefined) running += units.length
    })
    listed.push({ ...nameOf(first), units: running - lacking, readers })
    yield 0
  }
  return { listed, total: updates.length }
}

/** Returns those that some unit lacks, newest first, or else the newest of all. */
function* findUpdates(units: readonly UnitWithValues[]): Steps<readonly Update[]> {
  const lacked = new Map<string, Update>()
  const newest = new Map<string, Update>()
  for (const [values, { length }] of yield* groupInSteps(units, (one) => one.values)) {
    if (values?.newest !== undefined) note(newest, values.newest)
    const own = new Set<Update>()
    yield* eachInSteps(values?.lacks ?? [], (written) => own.add(note(lacked, written)))
    for (const update of own) update.lacking += length
    yield 0
  }
  const found = [...(lacked.size > 0 ? lacked : newest).values()]
  const sorted = yield* sortInSteps(found, (a, b) => b.first.revision - a.first.revision)
  return lacked.size > 0 ? sorted : sorted.slice(0, 1)
}

function note(updates: Map<string, Update>, written: Written): Update {
  const update = updates.get(keyOf(written)) ?? { first: written, writes: new Set(), lacking: 0 }
  update.writes.add(written)
  updates.set(keyOf(written), update)
  return update
}
