/** Warns those who write over the values of a temporary change. It names only paths that the readers of their own change may read. */
import { durationText, isRestrictedBy, type Op } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { shortId } from '../../../base/short-id.js'
import { timeText } from '../../../base/time-text.js'
import { firstFew } from '../../../base/wording.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { contentText, signedText } from '../../../core/state-machine/readers/rewrites.js'
import {
  findTemporaryBefore,
  stillRestsOn,
  writeBefore,
} from '../../../core/state-machine/rollback/rests-on.js'
import { isTemporary } from '../../../core/state-machine/state/change-index.js'
import {
  inOwnSlice,
  loadHistory,
  loadValues,
} from '../../../core/state-machine/state/large-change.js'
import type { ChangeRow, WriteRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'

const namesMax = 3

/** `change` is open, or is a choice that a preview has just activated. */
export function* warnOfTemporary(
  { state, reader }: ReadContext,
  change: ChangeRow,
): Iterable<string> {
  if (state.changeIndex.temporary.size === 0) return
  const { ops, lasts, target } = reader.body(change)
  const index = state.activationOf(change)?.index ?? Infinity
  loadValues(state, ops)
  const byEarlier = inOwnSlice(state, `temporary under ${change.changeId}`, ops, () =>
    groupedBy(ops, ({ path }) => findTemporaryBefore(state, path, index)?.changeId ?? ''),
  )
  for (const [changeId, over] of byEarlier) {
    const earlier = state.changes.get(changeId)
    if (!isTemporary(earlier)) continue
    const name = `the temporary change ${shortId(changeId)}`
    const lasting = lasts === undefined && target === undefined ? over : []
    for (const [relation, some] of groupedBy(lasting, (op) =>
      relationOf(op, writeBefore(state, op.path, index)),
    )) {
      yield lastingTexts[relation](
        name,
        firstFew(some, namesMax, ({ path }) => path),
      )
    }
    if (target === undefined) yield* warnOfRest(state, change, earlier)
    if (index !== Infinity) continue
    const { until, forMs } = earlier.end
    const when = until === undefined ? `in ${durationText(forMs)}` : `at ${timeText(until)}`
    yield `It goes stale unless it is active before ${name} ends, ${when}.`
  }
}

/** Values that were set together may work only together, as those of a failover do. */
function* warnOfRest(state: State, change: ChangeRow, earlier: ChangeRow): Iterable<string> {
  const own = new Set(change.paths)
  const others = earlier.paths.filter((path) => !own.has(path))
  const activation = others.length === 0 ? undefined : state.activationOf(earlier)
  if (activation === undefined) return
  loadHistory(state, earlier)
  const rest = inOwnSlice(state, `rest of ${earlier.changeId} by ${change.changeId}`, others, () =>
    others.filter((path) => stillRestsOn(state, activation, path)),
  )
  if (rest.length === 0) return
  const further = [...state.governance.readers.values()].filter(
    (readers) => !change.paths.every((path) => isRestrictedBy([readers], path)),
  )
  const shown = new Set(
    rest.map((path) => (isRestrictedBy(further, path) ? 'restricted paths' : path)),
  )
  const id = shortId(earlier.changeId)
  yield `It writes only a part of the temporary change ${id}. When that ends, the earlier values of ${firstFew([...shown], namesMax)} will return alone. If the paths belong together, set them all in this change, or end that one first: countersign withdraw ${id}`
}

const lastingTexts = {
  same: (name: string, paths: string): string => `It makes permanent what ${name} did to ${paths}.`,
  edited: (name: string, paths: string): string =>
    `Whatever it keeps of ${name} in ${paths} becomes permanent, although the diff does not show that. Take it out, or wait for the end of that change.`,
  other: (name: string, paths: string): string =>
    `It replaces ${name} at ${paths}, so the value from before that will not return.`,
}

function relationOf(op: Op, write: WriteRow | undefined): keyof typeof lastingTexts {
  const content = write?.content.kind === 'deleted' ? undefined : write?.content
  if (op.action === 'delete' || content === undefined) return 'other'
  if (signedText(op) === contentText(content)) return 'same'
  if (content.kind === 'sealed') return 'other'
  const { value } = content
  const hasParts =
    typeof value === 'string' ? value.includes('\n') : typeof value === 'object' && value !== null
  return hasParts ? 'edited' : 'other'
}
