/** The line of difference in a row of a list. It is cached, because lists are read again after every event. */
import { isLayoutPath } from '../../../core/approval/index.js'
import { differenceLine } from '../../../domain/wording/review/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import type { ChangeSummary } from '../../../domain/queries/index.js'

const cachedMax = 20_000
const cached = new Map<string, string>()

/** `summary` must come from the same `reads`. That shows that the reader may see the change, also for a cached line. */
export function differenceOf(
  reads: Pick<ConfigReads, 'firstWrites' | 'hidesValues'>,
  { changeId, contentDigest, activatedIndex = 0 }: ChangeSummary,
): string {
  if (reads.hidesValues === true) return ''
  const key = `${changeId} ${contentDigest} ${activatedIndex}`
  const known = cached.get(key)
  if (known !== undefined) return known
  const first = reads.firstWrites(changeId)
  const line = differenceLine(first)
  // Readers may see different parts of the layout that it replaces.
  if (first.writes.some(({ path, before }) => isLayoutPath(path) && before !== undefined))
    return line
  if (cached.size >= cachedMax) cached.delete(cached.keys().next().value ?? '')
  cached.set(key, line)
  return line
}
