/** Finds what readers hold and a restore would lose. The old nodes are gone, so only the readers' files show that. */
import { isLayoutPath, type Id, type Path, type Revision } from '../../core/approval/index.js'
import { canonicalText, compareCodeUnits, type Json } from '../../core/signing/index.js'
import { covers } from '../../base/prefixes.js'
import { truncate } from '../../base/wording.js'
import { valueOf } from '../../client/api/index.js'
import { sealedIn } from '../../client/api/secrets/sealed-mark.js'
import { isSame, type Values, type VersionedValue } from '../../client/replica/index.js'
import type { MachineReads } from '../../domain/queries/index.js'
import { escapeLine } from '../../domain/wording/index.js'

/** What one replica or edge has stored. */
export interface HeldValues {
  readonly place: string
  readonly values: Values
  /** The prefixes that it follows. Empty if its file does not say. */
  readonly reads: readonly string[]
  /** Asked for a path that it lacks. False if it may lack that for another reason. */
  readonly isDeleted: (path: Path) => boolean
  /** True if nobody has named it, so that it may be left over from long ago. */
  readonly isFound?: boolean
}

interface LostValue {
  readonly path: Path
  /** The revision that wrote the reader's value. For a deletion, the revision that the reader has reached. */
  readonly revision: Revision
  /** Absent if the path was deleted. */
  readonly held?: Json
  /** Absent if the restored cluster has no value there. */
  readonly restored?: Json
}

export interface ReaderComparison {
  /** Null if no reader was compared. */
  readonly lostValues: readonly LostValue[] | null
  readonly compared: readonly { readonly place: string; readonly revision: Revision }[]
  /** The services that may have lost more. */
  readonly notCompared: readonly Id[]
}

interface RestoredReads extends Pick<MachineReads, 'get' | 'list' | 'services'> {
  filterFor(person: Id): { readonly sees: (path: Path) => boolean }
}

/** `upTo` is the last revision that is restored. If readers differ, the newest counts. */
export function compareWithReaders(
  reads: RestoredReads,
  upTo: Revision,
  readers: readonly HeldValues[],
): ReaderComparison {
  const services = reads.services().filter(({ status }) => status === 'active')
  // Without a viewer, a read leaves out the unfinished rollouts, as the restore does.
  const paths = reads
    .list('/', { limit: Infinity })
    .flatMap(({ path }) => (isLayoutPath(path) ? [] : path))
  const isHidden = (path: Path): boolean =>
    services.some(
      ({ name, prefixes }) => covers(prefixes, path) && !reads.filterFor(name).sees(path),
    )
  const hasDeleted = ({ values, isDeleted }: HeldValues, path: Path): boolean =>
    values.revision > upTo && values.get(path) === undefined && isDeleted(path) && !isHidden(path)

  const newest = new Map<Path, Pick<VersionedValue, 'revision'> & Partial<VersionedValue>>()
  for (const reader of readers.toSorted((a, b) => a.values.revision - b.values.revision)) {
    const { revision } = reader.values
    for (const path of paths) if (hasDeleted(reader, path)) newest.set(path, { revision })
    for (const [path, held] of reader.values) {
      const known = newest.get(path)
      // A reader that is further on has seen the path come back.
      const after = known?.value === undefined ? upTo : known.revision
      if (held.revision > after) newest.set(path, held)
    }
  }
  const lostValues = [...newest]
    .sort(([a], [b]) => compareCodeUnits(a, b))
    .flatMap(([path, { revision, value }]): readonly LostValue[] => {
      const entry = reads.get(path)
      const restored = entry && valueOf(entry.content)
      const lost = { path, revision, ...(value !== undefined && { held: value }) }
      if (restored === undefined) return [lost]
      const isKept =
        value !== undefined && isSame({ value, revision }, { value: restored, revision })
      return isKept ? [] : [{ ...lost, restored }]
    })

  const current = readers.filter(
    ({ isFound, values }) => isFound !== true || values.revision > upTo,
  )
  const knowsAll = (reader: HeldValues, prefix: string): boolean =>
    covers(reader.reads, prefix) &&
    paths.every(
      (path) =>
        !covers(prefix, path) || reader.values.get(path) !== undefined || hasDeleted(reader, path),
    )
  const notCompared = services.filter(({ prefixes, defaultPrefixes = prefixes }) =>
    defaultPrefixes.some((prefix) => !current.some((reader) => knowsAll(reader, prefix))),
  )
  return {
    lostValues: current.length === 0 ? null : lostValues,
    compared: current.map(({ place, values: { revision } }) => ({ place, revision })),
    notCompared: notCompared.map(({ name }) => name),
  }
}

const valueColumns = 60
const indent = ' '.repeat(18)

export function comparisonLines({
  lostValues,
  compared,
  notCompared,
}: ReaderComparison): readonly string[] {
  const whose = notCompared.length === 0 ? 'replicas' : escapeLine(notCompared.join(', '))
  const isPartial = lostValues === null || notCompared.length > 0
  return [
    ...lostLines(lostValues),
    ...compared.map(
      ({ place, revision }, at) =>
        `${at === 0 ? '  compared with ' : indent.slice(2)}${escapeLine(place)}, at index ${revision}`,
    ),
    ...(isPartial
      ? [
          `  NOT COMPARED  ${whose}: what they have lost is unknown`,
          `${indent.slice(2)}add --cache with a copy of an edge's data folder, or of a cache of each service`,
        ]
      : []),
  ]
}

function lostLines(lost: ReaderComparison['lostValues']): readonly string[] {
  if (lost === null) return []
  if (lost.length === 0) return ['  lost values   none in what was compared']
  return [
    '  LOST VALUES   readers hold these. Propose them again before replicas get the new cluster.json',
    ...lost.map(
      ({ path, held, restored }) =>
        `${indent}${escapeLine(path)} is ${valueText(held, 'deleted')}, and will be ${valueText(restored, 'unset')}`,
    ),
  ]
}

function valueText(value: Json | undefined, ifAbsent: string): string {
  if (value === undefined) return ifAbsent
  return sealedIn(value) === null
    ? escapeLine(truncate(canonicalText(value), valueColumns))
    : 'a secret'
}
