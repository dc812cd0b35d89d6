/** How large a proposal may be (docs/reference/imports.md#large-changes). */
import { refusal, type Refusal } from '../../../base/errors.js'
import { isSystemPath } from '../forms/path.js'
import { invalid } from '../forms/shape.js'
import { limits } from '../limits.js'
import type { Path, ProposeBody } from '../types.js'
import { predates } from './features.js'

export interface ChangeLimits {
  readonly opsMax: number
  readonly bodyBytesMax: number
}

/** Changes of documents stay small, because the receipts of all later changes may have to include them. */
export function changeLimits(level: number, paths: readonly Path[] = []): ChangeLimits {
  if (predates(level, 'largeChanges')) return limits
  if (paths.some(isSystemPath)) return limits
  return { opsMax: limits.largeOpsMax, bodyBytesMax: limits.largeBodyBytesMax }
}

/** Returns the limit for a signed body together with its detached parts. */
export function commandBytesMaxFor(body: Uint8Array): number {
  return body.length > limits.bodyBytesMax ? limits.largeCommandBytesMax : limits.commandBytesMax
}

export function checkSize(
  { length: bytes }: Uint8Array,
  { bodyBytesMax: max }: ChangeLimits,
): Refusal | null {
  if (bytes <= max) return null
  return refusal('TOO_LARGE', `a signed body has at most ${max} bytes`, { bytes, max })
}

/** Checks the limits that depend on what a proposal writes. */
export function checkProposalSize(
  { ops, rollback }: ProposeBody,
  bytes: Uint8Array,
  level: number,
): Refusal | null {
  const most = changeLimits(
    level,
    ops.map(({ path }) => path),
  )
  if (ops.length > most.opsMax) return invalid('ops', `may write at most ${most.opsMax} documents`)
  const parts = [...ops, ...(rollback?.ops ?? [])].filter((one) => 'detached' in one)
  if (parts.length <= limits.largePartsMax) return checkSize(bytes, most)
  return invalid('ops', `may have at most ${limits.largePartsMax} detached values`)
}
