/** An import is one change. Only one that does not fit or has different readers is split, and its author is told why. */
import {
  changeLimits,
  featureLevelMax,
  limits,
  listOfPart,
  type ChangeLimits,
  type Readership,
} from '../../../core/approval/index.js'
import type { DiffView } from '../../../domain/queries/index.js'
import { encodeCanonical } from '../../../core/signing/index.js'
import type { ProposedOp } from '../../../client/api/index.js'
import { groupedBy } from '../../../base/grouped-by.js'

export interface SplitImport {
  readonly batches: readonly (readonly DiffView[])[]
  /** The reason for more than one batch, as a sentence. */
  readonly why: string
}

/** Where a change cannot be large, parts of this size are not rated high risk for their size alone. */
const usualPartPaths = 100

/** Anybody who may read only a part of a change cannot verify it. */
export function splitByReaders(
  differences: readonly DiffView[],
  readership: Readership,
  perChange?: number,
): SplitImport {
  const groups = [
    ...groupedBy(differences, ({ path }) => readership.of(listOfPart(path) ?? path).key).values(),
  ]
  if (groups.length <= 1) return splitImport(differences, perChange)
  return {
    batches: groups.flatMap((group) => splitImport(group, perChange).batches),
    why: 'Its paths have different readers, and a change is for one set of readers.',
  }
}

export function splitImport(differences: readonly DiffView[], perChange?: number): SplitImport {
  const paths = differences.map(({ path }) => path)
  const room = changeLimits(featureLevelMax, paths)
  const fitting = batchesOf(differences, room)
  const isSmall = room.opsMax === limits.opsMax
  const asked = perChange ?? (isSmall && fitting.length > 1 ? usualPartPaths : room.opsMax)
  const opsMax = Math.min(asked, room.opsMax)
  const batches = batchesOf(differences, { ...room, opsMax })
  if (fitting.length <= 1) return { batches, why: 'Without --per-change, it would be one.' }
  return {
    batches,
    why: `A change holds at most ${sizeText(room)}, and ${detachedBytesMax / 1024} KiB of large values.`,
  }
}

const sizeText = ({ opsMax, bodyBytesMax }: ChangeLimits): string =>
  `${opsMax} paths in ${bodyBytesMax / 1024} KiB`

export function opOf({ path, after }: DiffView): ProposedOp {
  if (after?.kind === 'sealed') {
    const { ciphertext, keyReference } = after
    return { action: 'put', path, sealed: { ciphertext, keyReference } }
  }
  return after !== undefined
    ? { action: 'put', path, value: after.value }
    : { action: 'delete', path }
}

/** The part of the signed body that is reserved for title, author and conditions. */
const reservedBytes = 4 * 1024
/** An op and its entry in `base`, without their paths and the value. */
const opBytes = 80
/** The digest and size that stand for a detached value. */
const referenceBytes = 96
const detachedBytesMax = limits.commandBytesMax - limits.bodyBytesMax - 64 * 1024
/** Larger values are sent detached from the body, and count against `detachedBytesMax`. */
const inlineBytesMax = 8 * 1024

function batchesOf(
  differences: readonly DiffView[],
  { opsMax, bodyBytesMax }: ChangeLimits,
): SplitImport['batches'] {
  const batches: DiffView[][] = []
  let left = { ops: 0, inline: 0, detached: 0 }
  // A list and its parts stay in one change, or a service would get the one without the other.
  for (const unit of groupedBy(differences, ({ path }) => listOfPart(path) ?? path).values()) {
    let inline = 0
    let detached = 0
    for (const op of unit.map(opOf)) {
      const size = sizeOf(op)
      const isInline = 'sealed' in op || size <= inlineBytesMax
      inline += 2 * op.path.length + opBytes + (isInline ? size : referenceBytes)
      detached += isInline ? 0 : size
    }
    if (left.ops < unit.length || left.inline < inline || left.detached < detached) {
      batches.push([])
      left = { ops: opsMax, inline: bodyBytesMax - reservedBytes, detached: detachedBytesMax }
    }
    for (const difference of unit) batches.at(-1)?.push(difference)
    left.ops -= unit.length
    left.inline -= inline
    left.detached -= detached
  }
  return batches
}

function sizeOf(op: ProposedOp): number {
  if ('sealed' in op) return encodeCanonical({ ...op.sealed }).length
  return 'value' in op ? encodeCanonical(op.value).length : 0
}
