/** Finds the activations under a prefix from the writes of its paths, so that those of other folders are not read. */
import type { Path, Revision } from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { activationRowId } from '../../../core/state-machine/state/records.js'
import type { Restricted } from '../views.js'

/** Each page looks at every path. With more of them, it is likely to be cheaper to read all activations. */
export const followedPathsMax = 1000

/**
 * Returns a function that yields the ids of activations below the index `end`, newest first. They include all that the
 * reader may see and that wrote the prefix or a path under it. The state may change between two of them.
 */
export function* findActivations(
  current: () => ReadContext,
  end: Revision,
  { prefix = '/', access }: { readonly prefix?: string } & Restricted,
): Steps<() => Iterable<string>> {
  if (prefix === '/') return () => allBefore(current, end)
  const lastWrites = new Map<Path, Revision>()
  const top = prefix.replace(/\/$/, '')
  for (let path: Path | undefined = top; path !== undefined; yield 0) {
    const { writeIndex } = current().state
    // The end of a page must not tell when, or how much, was written at restricted paths.
    if (access?.sees(path) !== false)
      lastWrites.set(path, writeIndex.revisionBefore(path, end) ?? 0)
    if (lastWrites.size > followedPathsMax) return () => allBefore(current, end)
    const [next]: Iterable<Path | undefined> = writeIndex.writtenBelow(top, path)
    path = next
  }
  return () => merged(current, new Map(lastWrites))
}

function* allBefore(current: () => ReadContext, end: Revision): Generator<string> {
  for (let below = activationRowId(end, 0); ;) {
    const [id] = current().state.activations.idsBelow('', below)
    if (id === undefined) return
    yield id
    below = id
  }
}

/** `lastWrites` has the newest write of each path that is yet to come, or 0. */
function* merged(current: () => ReadContext, lastWrites: Map<Path, Revision>): Generator<string> {
  for (let index: Revision; (index = maxOf([...lastWrites.values()])) > 0;) {
    const { writeIndex } = current().state
    for (const [path, revision] of lastWrites)
      if (revision === index) lastWrites.set(path, writeIndex.revisionBefore(path, index) ?? 0)
    for (const id of allBefore(current, index + 1)) {
      if (id < activationRowId(index, 0)) break
      yield id
    }
  }
}
