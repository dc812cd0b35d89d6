import { isLayoutPath, type ProposeBody } from '../../../core/approval/index.js'
import { caches } from '../../../base/caches.js'
import { tryParseJson } from '../../../base/parse-json.js'
import type { JsonObject } from '../../../core/signing/index.js'
import { decodeParts } from '../../../core/state-machine/apply-context.js'
import type { WrittenPath } from '../../../core/state-machine/events.js'
import { valueIn } from '../../../core/state-machine/state/config-tree.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { Shown } from './read-filter.js'
import { shownByOps } from './state-filters.js'

/**
 * Returns what a receipt shows: its change, the values that a rollback or a restore brought back, and the whole earlier
 * changes that wrote them. The bytes must be trusted. Thousands of watchers may get the same receipt.
 */
export const shownByReceipt = caches.memoize(decodeShown)

/** The fields of a receipt, or of a proof of restored values, that can show a value. */
interface Showing {
  readonly records?: JsonObject
  readonly revision?: Signed
  readonly parts?: readonly string[]
  readonly state?: { readonly records: JsonObject; readonly leaf?: Leaf }
  readonly lineage?: { readonly before: readonly { readonly revision?: Signed }[] }
}

interface Leaf {
  readonly body: { readonly changeId?: string }
}

/** A receipt ends with what was the log's last leaf, which may have the signed bytes of any change. */
export const lastChangeIn = caches.memoize(
  (bytes: Uint8Array): string | undefined => parse(bytes).state?.leaf?.body.changeId,
)

const parse = (bytes: Uint8Array): Showing => tryParseJson(new TextDecoder().decode(bytes)) ?? {}

interface Signed {
  readonly payload: string
}

/** The strict decoder is much slower, and a receipt can have megabytes. */
function decodeShown(bytes: Uint8Array): readonly Shown[] {
  const { records, revision, parts = [], state, lineage } = parse(bytes)
  if (records !== undefined) return [shownByRecords(records)]
  if (revision === undefined || state === undefined) return []
  const earlier = (lineage?.before ?? []).flatMap((step) =>
    step.revision ? shownByRevision(step.revision, []) : [],
  )
  const last = { paths: [], layouts: [], changeIds: [state.leaf?.body.changeId ?? ''] }
  return [shownByRevision(revision, parts), shownByRecords(state.records), ...earlier, last]
}

function shownByRevision({ payload }: Signed, encoded: readonly string[]): Shown {
  const { changeId, ops, rollback } = JSON.parse(
    Buffer.from(payload, 'base64').toString(),
  ) as ProposeBody
  const parts = encoded.map((part) => Buffer.from(part, 'base64'))
  const hasLayout = ops.some(({ path }) => isLayoutPath(path))
  const all = [...ops, ...(rollback?.ops ?? [])]
  return { ...shownByOps(all, decodeParts(hasLayout ? parts : [])), changeIds: [changeId] }
}

function shownByRecords(records: JsonObject): Shown {
  const writes = Object.entries(records)
    .filter(([key]) => key.startsWith('entry/') || key.startsWith('write/'))
    .map(([, record]) => record as unknown as WrittenPath)
  const layouts = writes
    .filter(({ path, content }) => isLayoutPath(path) && content.kind !== 'deleted')
    .map(({ path, content }) => [path, valueIn(content)] as const)
  // The record of a change has its title and all its paths, also those that were written again since.
  const changes = Object.entries(records)
    .filter(([key]) => key.startsWith('change/'))
    .map(([, record]) => record as unknown as Pick<ChangeRow, 'changeId' | 'paths'>)
  return {
    paths: [...writes.map(({ path }) => path), ...changes.flatMap(({ paths }) => paths)],
    layouts,
    changeIds: changes.map(({ changeId }) => changeId),
    // Only the names are kept, because this is cached with the receipt.
    writes: writes
      .filter(({ content }) => content.kind !== 'deleted')
      .map(({ path, modRevision }) => ({ path, modRevision })),
  }
}
