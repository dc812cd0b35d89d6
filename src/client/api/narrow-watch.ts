/** Nodes and edges before 0.5 ignore the `within` of a watch. This makes their stream into what a later one sends. */
import { isInRange, type Range } from '../../base/prefixes.js'
import type { WatchResponse } from '../../wire/index.js'

type Batch = Extract<WatchResponse, { kind: 'batch' }>

/** The result takes the messages of one stream, and returns those to pass on. */
export function narrowTo(range: Range): (message: WatchResponse) => readonly WatchResponse[] {
  const isRead = ({ path }: { readonly path: string }): boolean => isInRange(range, path)
  /** The batches of an unfinished revision. Its last one may be left out, and then another must end it. */
  let batches: Batch[] = []
  return (message) => {
    if (range.within === undefined || message.kind !== 'batch') return [message]
    const written = message.written.filter(isRead)
    const restricted = message.restricted?.filter(isRead)
    if ((restricted ?? written).length > 0)
      batches.push({ ...message, written, ...(restricted && { restricted }) })
    // A node that never ends a revision must not fill the memory, so only the latest batch waits.
    if (message.more) return batches.splice(0, batches.length - 1)
    const last = batches
    batches = []
    return last.map((batch, at) => ({ ...batch, more: at < last.length - 1 }))
  }
}
