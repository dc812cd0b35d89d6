/** Says what a change does to the names that a service gets from two prefixes (docs/guides/shared-values.md). */
import {
  isAtOrBelow,
  placesOf,
  type FileInput,
  type Path,
  type Revision,
} from '../../../approval/index.js'
import type { Steps } from '../../../base/steps.js'
import { firstFew } from '../../../base/wording.js'
import { clashText, findClashes, type Clash } from '../../../formats/settings/several-prefixes.js'
import type { Json } from '../../../signing/index.js'
import type { Cause } from './faults.js'

export type Values = ReadonlyMap<Path, Json>

export interface ChangedValues {
  readonly input: FileInput
  /** The values that the change leaves alone, those that it replaces or deletes, and those that it writes. */
  readonly kept: Values
  readonly replaced: Values
  readonly written: Values
  /** The paths whose values are not compared, because they are sealed or restricted. */
  readonly secret: ReadonlySet<Path>
  /** When each stored value was written. Empty for an input with one place. */
  readonly revisions: ReadonlyMap<Path, Revision>
  /** True if the change writes no values, and `written` are those that it lets the reader see. */
  readonly isOfDocuments: boolean
  readonly weight: number
}

/** `secret`: the names are the same, and only the service can tell whether the values are. */
interface Pair {
  readonly kind: 'clash' | 'copy' | 'secret'
  /** In the order of their prefixes, so a service's own value comes first. */
  readonly paths: Clash['paths']
}

const causesMax = 3
const copiesNamedMax = 8

/** Also returns the paths without which the values before and after the change have no clash. */
export function* checkClashes(
  change: ChangedValues,
): Steps<{ readonly causes: readonly Cause[]; readonly clashing: ReadonlySet<Path> }> {
  const { kept, replaced, written, isOfDocuments, weight } = change
  const before = pairsIn(change, new Map([...kept, ...replaced]))
  yield weight
  const after = pairsIn(change, new Map([...kept, ...written]))
  yield weight
  const oldCopies = new Set(before.filter(isCopy).map(({ paths }) => paths.join()))
  const caused = after.filter(({ paths }) => paths.some((path) => written.has(path)))
  const copies = caused.filter((pair) => isCopy(pair) && !oldCopies.has(pair.paths.join()))
  const takeovers = before.flatMap((pair) => findTakeover(change, pair) ?? [])
  const causes = [
    caused.filter((pair) => !isCopy(pair)).map((pair) => clashCause(change, pair)),
    isOfDocuments ? warnOfCopies(copies) : copies.map((pair) => copyCause(change, pair)),
    takeovers.filter(({ certainty }) => certainty === 'name'),
    takeovers.filter(({ certainty }) => certainty !== 'name'),
  ].flatMap((some) => some.slice(0, causesMax))
  // What the change writes stays if it can, because it may have other faults.
  const clashing = [...before, ...after].map(({ paths: [own, other] }) =>
    kept.has(other) ? other : own,
  )
  return { causes, clashing: new Set(clashing) }
}

const isCopy = ({ kind }: Pair): boolean => kind === 'copy'

function pairsIn({ input, secret }: ChangedValues, values: Values): readonly Pair[] {
  const places = placesOf(input)
  const rankOf = (path: Path): number => places.findIndex((place) => isAtOrBelow(path, place))
  const nameOf = (path: Path): string => path.slice(places[rankOf(path)]?.length)
  return Array.from(findClashes(places, values), (clash): Pair => {
    const [a, b] = clash.paths
    const isSecret = nameOf(a) === nameOf(b) && (secret.has(a) || secret.has(b))
    return {
      kind: isSecret ? 'secret' : clash.isCopy ? 'copy' : 'clash',
      paths: rankOf(a) < rankOf(b) ? [a, b] : [b, a],
    }
  })
}

const movingAdvice = 'To share a value, set it and delete its copies in one change.'

function clashCause({ written, isOfDocuments }: ChangedValues, pair: Pair): Cause {
  const [own] = pair.paths
  const path = pair.paths.find((one) => written.has(one))
  const why = clashText(pair)
  if (!isOfDocuments)
    return { path, why, certainty: 'certain', advice: `Use another name. ${movingAdvice}` }
  if (pair.kind === 'clash') {
    const advice = `First rename ${own}, or give it the same name and value as the other.`
    return { path, why, certainty: 'certain', advice }
  }
  return {
    path,
    certainty: 'likely',
    why: `${why} The nodes cannot compare secrets.`,
    advice: `Go ahead only if both have the same value. Then restart its units, and delete ${own}.`,
  }
}

const copyCause = ({ written }: ChangedValues, { paths }: Pair): Cause => ({
  path: paths.find((one) => written.has(one)),
  certainty: 'name',
  why: `${paths.join(' and ')} would be copies, so it would hold back a later change of either.`,
  advice: movingAdvice,
})

function warnOfCopies(copies: readonly Pair[]): readonly Cause[] {
  if (copies.length === 0) return []
  const own = firstFew(copies, copiesNamedMax, ({ paths }) => paths[0])
  const why = `It has its own copy at ${own}, and would hold back a later change of the shared value.`
  return [
    {
      certainty: 'name-note',
      why,
      advice: 'Restart its units after this change, and then delete its own copy.',
    },
  ]
}

/** Units hold back the newer of two values. Deleting that one ends the clash, and deleting the older one replaces what runs. */
function findTakeover(
  { kept, written, revisions }: ChangedValues,
  { kind, paths }: Pair,
): Cause | undefined {
  const path = paths.find((one) => !kept.has(one) && !written.has(one))
  const heir = paths.find((one) => kept.has(one))
  if (kind === 'copy' || path === undefined || heir === undefined) return undefined
  const isHeldBack = (revisions.get(heir) ?? 0) >= (revisions.get(path) ?? 0)
  const value = kind === 'secret' ? 'The nodes cannot compare secrets.' : 'The two differ.'
  return {
    path,
    certainty: isHeldBack ? 'name' : 'name-note',
    why: `Without ${path}, ${heir} ${isHeldBack ? 'takes over' : 'has'} that name. ${value}`,
    advice: `Go ahead only if the service should run with ${heir}.`,
  }
}
