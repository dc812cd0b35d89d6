/**
 * Staged changes as an edge holds them. The upstream sends a batch for each step of a rollout: the activation, a later
 * stage, or a selection of replicas. The batch's receipt proves both the plan and the steps, so an upstream can hold a
 * step back, but cannot invent one.
 */
import type { Delivery } from '../../core/approval/index.js'
import type { WatchBatch } from '../../server/node/ports/index.js'

export interface EdgeStoredBatch extends WatchBatch {
  /** Set for each step of a rollout but the last: how far the rollout has got with this batch. */
  readonly delivery?: Delivery
}

/** Adds the delivery that the batch's receipt proves, without the steps that came after the batch. */
export function withDelivery(batch: WatchBatch, proven: Delivery | undefined): EdgeStoredBatch {
  // The rollback of a staged change has the same receipt, and reaches all readers at once.
  if (proven === undefined || batch.written[0]?.modRevision !== proven.moves[0]?.index) return batch
  const isDue = ({ index }: { readonly index: number }): boolean => index <= batch.revision
  const selections = proven.selections?.filter(isDue)
  const delivery = {
    ...proven,
    moves: proven.moves.filter(isDue),
    ...(selections && { selections }),
  }
  return isEverywhere(delivery) ? batch : { ...batch, delivery }
}

export function isEverywhere({ stages = [], moves }: Delivery): boolean {
  return moves.length >= stages.length
}

/**
 * Returns the delivery at this edge after a batch, or undefined if the batch is for all readers. A step that the edge
 * has missed, as with an upstream that sends only last stages, takes place at this batch. So each reader still gets the
 * change once.
 */
export function deliveryAfter(
  { revision: index, written, delivery }: EdgeStoredBatch,
  before: Delivery | undefined,
): Delivery | undefined {
  const isLaterStep = written.some(({ modRevision }) => modRevision < index)
  const now = delivery ?? (isLaterStep ? before : undefined)
  if (now === undefined) return undefined
  const begun: readonly unknown[] = delivery?.moves ?? now.stages ?? []
  const selections = now.selections?.map((one, at) => before?.selections?.[at] ?? { ...one, index })
  return {
    ...now,
    ...(before && hasUsedPositions(before) && { seed: before.seed }),
    moves: begun.map((_stage, at) => before?.moves[at] ?? { index }),
    ...(selections && { selections }),
  }
}

/**
 * An edge that was upgraded during a rollout has stored its first steps without the seed. If positions changed now,
 * some readers would count as served although they never got the change.
 */
function hasUsedPositions({ selections }: Delivery): boolean {
  return selections?.some(({ cutPpm }) => cutPpm > 0) ?? true
}
