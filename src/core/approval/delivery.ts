/** Decides which readers a staged rollout has reached. The result is deterministic. */
import { sha256 } from '../signing/hash.js'
import type { Hex16, Hex32, Label, Ms, Reader, Revision, Selection, Stage } from './types.js'

/** How far a change has been delivered. */
export interface Delivery {
  readonly changeId: Hex16
  /** Decides the positions of the replicas. A rollout that began below feature level 16 has none, and uses its id. */
  readonly seed?: Hex32 | undefined
  /** Absent for a change that reaches everybody at once. */
  readonly stages?: readonly Stage[]
  /** The log index at which each stage so far began. The first is that of the activation. */
  readonly moves: readonly Step[]
  /** Set if the rules wait for reports. A share below 100 then reaches only the replicas that are selected here. */
  readonly selections?: readonly (Selection & Step)[]
}

interface Step {
  readonly index: Revision
  /** The log time, which only nodes know. */
  readonly at?: Ms
}

/** Returns the revision at which the reader got the change, or undefined if it has not. */
export function deliveredAt(delivery: Delivery, reader: Reader | undefined): Revision | undefined {
  const { stages, moves, selections } = delivery
  if (stages === undefined) return moves[0]?.index
  if (selections === undefined || reader === undefined) {
    return moves.find((_move, stage) => isReached(stages, stage, seedOf(delivery), reader))?.index
  }
  const moved = moves.find((_move, at) => {
    const stage = stages[at]
    return stage !== undefined && 'labels' in stage
      ? hasAll(reader, stage.labels)
      : at === stages.length - 1
  })
  const position = rolloutPosition(seedOf(delivery), reader.unit)
  const selected = selections.find(
    ({ cutPpm, units }) => position < cutPpm || units.includes(reader.unit),
  )
  return moved && selected ? Math.min(moved.index, selected.index) : (moved ?? selected)?.index
}

/** Reports whether the stages 0 to `upTo` include the reader. Only the last stage reaches an anonymous one. */
export function isReached(
  stages: readonly Stage[],
  upTo: number,
  seed: string,
  reader: Reader | undefined,
): boolean {
  if (upTo >= stages.length - 1) return true
  if (reader === undefined) return false
  const percent = rolloutPosition(seed, reader.unit) / ppmPerPercent
  return stages
    .slice(0, upTo + 1)
    .some((stage) => ('share' in stage ? percent < stage.share : hasAll(reader, stage.labels)))
}

export function seedOf({ seed, changeId }: Pick<Delivery, 'seed' | 'changeId'>): string {
  return seed ?? changeId
}

const ppmPerPercent = 10_000

/**
 * Returns the replica's position in a rollout, 0 to 999,999. A share of s percent has the positions below s × 10,000. It
 * depends on the rollout's seed, so that no replica is always first.
 */
export function rolloutPosition(seed: string, replica: string): number {
  const digest = sha256(new TextEncoder().encode(`${seed}${replica}`))
  const hash = new DataView(digest.buffer, digest.byteOffset).getUint32(0)
  return (hash % 100) * ppmPerPercent + (Math.floor(hash / 100) % ppmPerPercent)
}

function hasAll({ labels = [] }: Reader, required: readonly Label[]): boolean {
  return required.every(({ name, value }) =>
    labels.some((label) => label.name === name && label.value === value),
  )
}

/**
 * Returns a function that says whether a replica (a process or host) has the change. The answer is undefined if a stage
 * selects by a label that the metrics lack, unless another stage has reached the replica.
 */
export function makeDeliveryCheck(
  delivery: Delivery,
  readerOf: (replica: string) => Reader | undefined,
): (replica: string) => boolean | undefined {
  const known = new Map<string, boolean | undefined>()
  const names = (delivery.stages ?? [])
    .slice(0, delivery.moves.length)
    .flatMap((stage) => ('labels' in stage ? stage.labels.map(({ name }) => name) : []))
  const evaluate = (unit: string): boolean | undefined => {
    const reader = readerOf(unit) ?? { unit }
    if (deliveredAt(delivery, reader) !== undefined) return true
    const says = (name: string): boolean => reader.labels?.some((one) => one.name === name) === true
    return names.every(says) ? false : undefined
  }
  return (replica) => {
    if (!known.has(replica)) known.set(replica, evaluate(replica))
    return known.get(replica)
  }
}
