/** The line of difference in a row of a list. It is cached, because lists are read again after every event. */
import { isRedactedContent } from '../../../base/redacted.js'
import { isLayoutPath } from '../../../core/approval/index.js'
import { differenceLine } from '../../../domain/review/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import type { DifferenceKey } from '../../../domain/queries/index.js'

const cachedMax = 20_000
const cached = new Map<string, Line>()

interface Line {
  readonly text: string
  /** The earlier writes whose values it shows. They may be redacted later. */
  readonly replaced: readonly { readonly path: string; readonly modRevision: number }[]
}

/** The change must come from the same `reads`. That shows that the reader may see it, also for a cached line. */
export function differenceOf(
  reads: Pick<ConfigReads, 'firstWrites' | 'hidesValues' | 'seesWrite'>,
  { changeId, contentDigest, activatedIndex = 0 }: DifferenceKey,
): string {
  if (reads.hidesValues === true) return ''
  const key = `${changeId} ${contentDigest} ${activatedIndex}`
  const known = cached.get(key)
  if (known?.replaced.every((write) => reads.seesWrite?.(write) !== false) === true)
    return known.text
  const first = reads.firstWrites(changeId)
  const line = differenceLine(first)
  // Readers may see different parts of the layout that it replaces, and auditors see a redacted value.
  const differs = ({ path, before }: (typeof first.writes)[number]): boolean =>
    before !== undefined && (isLayoutPath(path) || isRedactedContent(before))
  if (first.writes.some(differs)) return line
  if (cached.size >= cachedMax) cached.delete(cached.keys().next().value ?? '')
  const replaced = first.writes.map(({ path, replaced: modRevision = 0 }) => ({
    path,
    modRevision,
  }))
  cached.set(key, { text: line, replaced })
  return line
}
