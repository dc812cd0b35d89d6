import { escapeLine } from '../../client/review/index.js'
import type { NoticeSources } from '../../node/index.js'
import { isSuspect } from '../../risk/index.js'
import type { FirstWrites } from '../../queries/index.js'
import { publicReads } from '../access/index.js'
import { differenceOf } from '../reading/index.js'

/** A webhook sees what a reader without a token sees, in the words of the command line and the page. */
export const noticeSources: NoticeSources = {
  escape: escapeLine,
  difference: (reads, change) =>
    hasPlainSecret(reads.firstWrites(change.changeId))
      ? null
      : differenceOf(publicReads(reads), change),
}

/** The risk report may come after the notice, and says nothing about the value that a change replaces. */
function hasPlainSecret({ writes }: FirstWrites): boolean {
  return writes.some(({ path, before, after }) =>
    [before, after].some(
      (side) => side?.kind === 'value' && isSuspect({ path, value: side.value }),
    ),
  )
}
