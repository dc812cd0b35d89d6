/** Decides when a reader may take what its watch has delivered. */
import type { LateBatch } from '../skipping.js'
import type { WatchEvent } from '../types.js'

type Batch = Extract<WatchEvent, { readonly kind: 'batch' }>

/** The writes of all activations that share a revision, with the id of the last. */
interface WholeBatch extends Pick<Batch, 'kind' | 'revision' | 'changeId' | 'written'> {
  readonly activations: readonly Batch[]
}

export type SettledEvent = (Exclude<WatchEvent, Batch> | WholeBatch) & {
  /** False while the watch catches up. What was missed is taken in one step: it may hold a bad change and its rollback. */
  readonly isSettled: boolean
}

/** `wasSettled` is how the previous watch ended. */
export async function* settle(
  events: AsyncIterable<WatchEvent | LateBatch>,
  wasSettled = true,
): AsyncGenerator<SettledEvent, void> {
  let isSettled = wasSettled
  /** They outlast a broken stream, because the watch does not deliver them again. */
  let batches: (Batch | LateBatch)[] = []
  for await (const event of events) {
    if (event.kind === 'started') isSettled = false
    if (event.kind === 'snapshot' || (event.kind === 'progress' && event.caughtUp === true))
      isSettled = true
    if (event.kind === 'snapshot') batches = []
    if (event.kind !== 'batch') {
      yield { ...event, isSettled }
      continue
    }
    if (!('restricted' in event)) batches.push(event)
    const last = batches.at(-1)
    if (event.more || last === undefined) continue
    const written = batches.flatMap(newsOf)
    const { changeId } = last
    const { revision } = 'late' in last ? last.late : last
    yield {
      kind: 'batch',
      revision,
      changeId,
      written,
      activations: batches,
      isSettled,
    }
    batches = []
  }
}

function newsOf(batch: Batch | LateBatch): Batch['written'] {
  return 'late' in batch
    ? batch.written.filter(({ path }) => batch.late.paths.has(path))
    : batch.written
}
