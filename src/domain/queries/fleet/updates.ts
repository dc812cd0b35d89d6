/** Counts how many replicas have each change, which is what an operator asks. */
import { eachInSteps, groupInSteps, sortInSteps } from '../../../base/lists-in-steps.js'
import { covers } from '../../../base/prefixes.js'
import type { Steps } from '../../../base/steps.js'
import type { KnownReplica } from '../../rollouts/index.js'
import type { ReplicaValues } from './configurations.js'
import type { FleetFolder, WrittenFolder } from './folders.js'
import type { ServiceUpdate, UpdateProgress } from './types.js'

export interface ReplicaWithValues {
  readonly unit: KnownReplica
  /** Undefined if it runs nothing, or does not say what. */
  readonly values: ReplicaValues | undefined
}

interface Update {
  readonly first: WrittenFolder
  /** A change has a write in each prefix that it touches. */
  readonly writes: Set<WrittenFolder>
  lacking: number
}

const keyOf = ({ changeId, of }: ServiceUpdate): string => `${of} ${changeId}`
const nameOf = ({ changeId, title, of }: WrittenFolder): ServiceUpdate => ({ changeId, title, of })

/** Newest first. */
export function updatesIn(writes: FleetFolder): readonly ServiceUpdate[] {
  const sorted = writes.toSorted((a, b) => b.revision - a.revision)
  return [...new Map(sorted.map((one) => [keyOf(one), nameOf(one)])).values()]
}

export function* countUpdates(
  all: readonly ReplicaWithValues[],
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
    let readers = 0
    let running = 0
    yield* eachInSteps(alike.values(), (replicas) => {
      const [one] = replicas
      if (!one?.unit.reads.some((read) => paths.some((path) => covers(read, path)))) return
      readers += replicas.length
      if (one.values !== undefined) running += replicas.length
    })
    listed.push({ ...nameOf(first), units: running - lacking, readers })
    yield 0
  }
  return { listed, total: updates.length }
}

/** Returns those that some replica lacks, newest first, or else the newest of all. */
function* findUpdates(replicas: readonly ReplicaWithValues[]): Steps<readonly Update[]> {
  const lacked = new Map<string, Update>()
  const newest = new Map<string, Update>()
  for (const [values, { length }] of yield* groupInSteps(replicas, (one) => one.values)) {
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

function note(updates: Map<string, Update>, written: WrittenFolder): Update {
  const update = updates.get(keyOf(written)) ?? { first: written, writes: new Set(), lacking: 0 }
  update.writes.add(written)
  updates.set(keyOf(written), update)
  return update
}
