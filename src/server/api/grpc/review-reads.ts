/** The reads that `Changes.GetReview` adds to a change. Each goes through the caller's rights, as its own call does. */
import { CountersignError } from '../../../base/errors.js'
import type { Steps } from '../../../base/steps.js'
import {
  epochPath,
  isOpen,
  layoutPathsOver,
  openStates,
  restoreId,
  type Path,
} from '../../../core/approval/index.js'
import type { ChangeView } from '../../../domain/queries/index.js'
import { changesMethods, type Review } from '../../../wire/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import { changesPage, valueAt } from '../reading/index.js'

/** These keep the additions about as cheap as one small list. A client reads a larger change in lists anyway. */
const addedMax = { paths: 100, bytes: 128 * 1024, changes: 100, receipts: 16 }

export const emptyReview: Review = {
  revision: 0,
  entries: [],
  unsetPaths: [],
  openOfAuthor: [],
  receipts: [],
}

export interface ReviewReads {
  /** Parts of the response, encoded. */
  readonly parts: readonly Uint8Array[]
  /** The changes whose receipts prove the old values and their layouts. */
  readonly writers: readonly string[]
}

export function* readForReview(now: () => ConfigReads, change: ChangeView): Steps<ReviewReads> {
  const parts: Uint8Array[] = []
  let bytes = 0
  function* add(fields: Partial<Review>): Steps<void> {
    const part = changesMethods.getReview.response.encode({ ...emptyReview, ...fields })
    bytes += part.length
    if (bytes <= addedMax.bytes) parts.push(part)
    yield part.length
  }

  const paths = change.paths.length <= addedMax.paths ? change.paths : []
  const written = new Set([...paths, epochPath])
  const layouts = isOpen(change) ? paths.flatMap(layoutPathsOver) : []
  const writers = new Set<string>()
  for (const path of new Set([...written, ...layouts])) {
    if (bytes > addedMax.bytes) break
    const entry = yield* valueIfVisible(now, path)
    if (entry === 'hidden') continue
    if (entry !== undefined && path !== epochPath) writers.add(entry.changeId)
    if (written.has(path)) yield* add(entry ? { entries: [entry] } : { unsetPaths: [path] })
    else yield 0
  }

  const filter = { author: change.author, states: openStates, limit: addedMax.changes }
  const openOfAuthor = yield* changesPage(now, filter, (summary) => summary)
  const isSmall = openOfAuthor.reduce((sum, one) => sum + one.paths.length, 0) <= listedPathsMax
  if (openOfAuthor.length < filter.limit && isSmall) yield* add({ openOfAuthor })

  // Genesis and a restore have no receipt of their own.
  const proven = [...writers].filter((id) => isOpen(change) && id !== '' && id !== restoreId)
  return { parts, writers: proven.slice(0, addedMax.receipts) }
}

/** The list is encoded in one step. */
const listedPathsMax = 2000

function* valueIfVisible(
  now: () => ConfigReads,
  path: Path,
): Steps<Review['entries'][number] | undefined | 'hidden'> {
  try {
    return yield* valueAt(now, path, 'tree')
  } catch (thrown) {
    if (thrown instanceof CountersignError) return 'hidden'
    throw thrown
  }
}
