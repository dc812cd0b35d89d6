/** A page of what took effect, with the rows of its changes, for the API. */
import { restoreId } from '../../../core/approval/index.js'
import type { Steps } from '../../../base/steps.js'
import type { ConfigReads } from '../../node/ports/index.js'
import type {
  ChangeListed,
  TimelinePage,
  TimelinePageQuery,
} from '../../../domain/queries/index.js'
import { differenceOf } from './differences.js'

const examinedMax = 2000
/** A row has every path of its change, so a page of large changes ends early. */
const bytesMax = 1024 * 1024

export function* timelinePage(
  now: () => Pick<ConfigReads, 'timeline' | 'changes' | 'firstWrites' | 'hidesValues'>,
  query: TimelinePageQuery,
): Steps<TimelinePage> {
  const { before = Number.MAX_SAFE_INTEGER } = query
  const { events, next = 0 } = yield* now().timeline({
    ...query,
    before,
    to: Infinity,
    examinedMax,
  })
  const changes = new Map<string, ChangeListed>()
  let bytes = 0
  for (const [at, { changeId, index }] of events.entries()) {
    if (bytes > bytesMax && index !== events[at - 1]?.index) {
      return { events: events.slice(0, at), changes: [...changes.values()], next: index + 1 }
    }
    if (changeId === restoreId || changes.has(changeId)) continue
    const [summary] = now().changes({ idPrefix: changeId, limit: 1 })
    if (summary === undefined) continue
    changes.set(changeId, { ...summary, difference: differenceOf(now(), summary) })
    const size = summary.paths.reduce((sum, path) => sum + path.length, 0)
    bytes += size
    yield size
  }
  return { events, changes: [...changes.values()], next }
}
