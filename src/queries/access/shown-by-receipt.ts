import { isLayoutPath, type ProposeBody } from '../../approval/index.js'
import { decodeReceiptFile } from '../../audit/receipt/index.js'
import type { Envelope, JsonObject } from '../../signing/index.js'
import { decodeParts } from '../../state-machine/apply-context.js'
import type { WrittenPath } from '../../state-machine/events.js'
import { valueIn } from '../../state-machine/state/config-tree.js'
import type { Shown } from './read-filter.js'
import { shownByOps } from './state-filters.js'

/** Thousands of watchers may get the same receipt. */
const known = new WeakMap<Uint8Array, readonly Shown[]>()

/**
 * Returns what a receipt shows: its change, the values that a rollback or a restore brought back, and the whole earlier
 * changes that wrote them. The bytes must be trusted.
 */
export function shownByReceipt(bytes: Uint8Array): readonly Shown[] {
  const shown = known.get(bytes) ?? decodeShown(bytes)
  known.set(bytes, shown)
  return shown
}

function decodeShown(bytes: Uint8Array): readonly Shown[] {
  const file = decodeReceiptFile(bytes)
  if (file.kind === 'refused' || file.value.kind === 'promise') return []
  if (file.value.kind === 'stood') return [shownByRecords(file.value.stood.records)]
  const { revision, parts, state, lineage } = file.value.receipt
  const earlier = (lineage?.before ?? []).flatMap((step) =>
    'rollback' in step ? [] : shownByRevision(step.revision, []),
  )
  return [shownByRevision(revision, parts), shownByRecords(state.records), ...earlier]
}

function shownByRevision({ body }: Envelope, parts: readonly Uint8Array[]): Shown {
  const { ops, rollback } = JSON.parse(new TextDecoder().decode(body)) as ProposeBody
  const hasLayout = ops.some(({ path }) => isLayoutPath(path))
  return shownByOps([...ops, ...(rollback?.ops ?? [])], decodeParts(hasLayout ? parts : []))
}

function shownByRecords(records: JsonObject): Shown {
  const writes = Object.entries(records)
    .filter(([key]) => key.startsWith('entry/') || key.startsWith('write/'))
    .map(([, record]) => record as unknown as WrittenPath)
  const layouts = writes
    .filter(({ path, content }) => isLayoutPath(path) && content.kind !== 'deleted')
    .map(({ path, content }) => [path, valueIn(content)] as const)
  return { paths: writes.map(({ path }) => path), layouts }
}
