import { isLayoutPath, type ProposeBody } from '../../../core/approval/index.js'
import { caches } from '../../../base/caches.js'
import { tryParseJson } from '../../../base/parse-json.js'
import type { JsonObject } from '../../../core/signing/index.js'
import { decodeParts } from '../../../core/state-machine/apply-context.js'
import type { WrittenPath } from '../../../core/state-machine/events.js'
import { valueIn } from '../../../core/state-machine/state/config-tree.js'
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
  readonly state?: { readonly records: JsonObject }
  readonly lineage?: { readonly before: readonly { readonly revision?: Signed }[] }
}

interface Signed {
  readonly payload: string
}

/** The strict decoder is much slower, and a receipt can have megabytes. */
function decodeShown(bytes: Uint8Array): readonly Shown[] {
  const {
    records,
    revision,
    parts = [],
    state,
    lineage,
  } = (tryParseJson(new TextDecoder().decode(bytes)) ?? {}) as Showing
  if (records !== undefined) return [shownByRecords(records)]
  if (revision === undefined || state === undefined) return []
  const earlier = (lineage?.before ?? []).flatMap((step) =>
    step.revision ? shownByRevision(step.revision, []) : [],
  )
  return [shownByRevision(revision, parts), shownByRecords(state.records), ...earlier]
}

function shownByRevision({ payload }: Signed, encoded: readonly string[]): Shown {
  const { ops, rollback } = JSON.parse(Buffer.from(payload, 'base64').toString()) as ProposeBody
  const parts = encoded.map((part) => Buffer.from(part, 'base64'))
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
  // The record of a change has its title and all its paths, also those that were written again since.
  const listed = Object.entries(records)
    .filter(([key]) => key.startsWith('change/'))
    .flatMap(([, record]) => (record as unknown as Pick<Shown, 'paths'>).paths)
  return { paths: [...writes.map(({ path }) => path), ...listed], layouts }
}
