/** Remembers which values a check has refused, so that they stay out if that check breaks later. */
import { canonicalText, sha256OfText } from '../../../core/signing/index.js'
import { isVague } from './faults.js'
import type { Selection, UnitRecord } from './types.js'
import type { Values } from './values.js'

/** Returns the paths at which a check has refused these values before. */
export function findFailedPaths({ failedCheck }: UnitRecord, values: Values): readonly string[] {
  return Object.keys(failedCheck).filter((path) => digestAt(values, path) === failedCheck[path])
}

/** Forgets the values that the program now takes, and adds those of the snapshot that its check keeps out. */
export function updateFailedChecks(
  record: UnitRecord,
  { values, held }: Selection,
  snapshot: Values,
): UnitRecord['failedCheck'] {
  const digests = new Map(Object.entries(record.failedCheck))
  for (const path of findFailedPaths(record, values)) digests.delete(path)
  if (held.some(({ fault }) => isVague(fault))) {
    for (const path of values.editsTo(snapshot).keys()) digests.set(path, digestAt(snapshot, path))
  }
  return Object.fromEntries(digests)
}

function digestAt(values: Values, path: string): string {
  const stored = values.get(path)
  return stored === undefined ? '' : sha256OfText(canonicalText(stored.value))
}
