/** Finds the values that replicas hold and a restore would lose. The old nodes are gone, so only the replicas' files show them. */
import type { Path, Revision } from '../../core/approval/index.js'
import { canonicalText, compareCodeUnits, type Json } from '../../core/signing/index.js'
import { truncate } from '../../base/wording.js'
import { valueOf } from '../../client/api/index.js'
import { sealedIn } from '../../client/api/secrets/sealed-mark.js'
import { isSame, type Values, type VersionedValue } from '../../client/replica/index.js'
import type { MachineReads } from '../../domain/queries/index.js'
import { escapeLine } from '../../domain/wording/review/index.js'

export interface LostValue {
  readonly path: Path
  /** The revision that wrote the replica's value. */
  readonly revision: Revision
  readonly held: Json
  /** Absent if the restored cluster has no value there. */
  readonly restored?: Json
}

/** `upTo` is the last revision that is restored. If replicas differ, the newest value counts. */
export function findLostValues(
  reads: Pick<MachineReads, 'get'>,
  upTo: Revision,
  replicas: readonly Values[],
): readonly LostValue[] {
  const newest = new Map<Path, VersionedValue>()
  for (const values of replicas) {
    for (const [path, held] of values)
      if (held.revision > (newest.get(path)?.revision ?? upTo)) newest.set(path, held)
  }
  return [...newest]
    .sort(([a], [b]) => compareCodeUnits(a, b))
    .flatMap(([path, held]): readonly LostValue[] => {
      const entry = reads.get(path, 'tree')
      const restored = entry && valueOf(entry.content)
      const lost = { path, revision: held.revision, held: held.value }
      if (restored === undefined) return [lost]
      return isSame(held, { value: restored, revision: upTo }) ? [] : [{ ...lost, restored }]
    })
}

const valueColumns = 60

/** `lost` is undefined if no replica was compared. */
export function lostValueLines(lost: readonly LostValue[] | undefined): readonly string[] {
  if (lost === undefined)
    return ['  replicas      NOT COMPARED: to see which of their values are lost, add --cache']
  if (lost.length === 0) return ['  replicas      those compared hold no newer value']
  return [
    '  LOST VALUES   replicas hold these. Propose them again before replicas get the new cluster.json',
    ...lost.map(
      ({ path, held, restored }) =>
        `${' '.repeat(18)}${escapeLine(path)} is ${valueText(held)}, and will be ${valueText(restored)}`,
    ),
  ]
}

function valueText(value: Json | undefined): string {
  if (value === undefined) return 'unset'
  return sealedIn(value) === null
    ? escapeLine(truncate(canonicalText(value), valueColumns))
    : 'a secret'
}
