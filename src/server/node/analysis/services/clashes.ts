/** Says what a change does to the names that a service gets from two prefixes (docs/guides/shared-values.md). */
import {
  isAtOrBelow,
  placesOf,
  type FileInput,
  type Path,
  type Id,
} from '../../../../core/approval/index.js'
import { groupedBy } from '../../../../base/grouped-by.js'
import type { Steps } from '../../../../base/steps.js'
import { firstFew } from '../../../../base/wording.js'
import {
  clashText,
  findClashes,
  type Clash,
} from '../../../../domain/formats/settings/several-prefixes.js'
import type { Json } from '../../../../core/signing/index.js'
import type { FaultCause } from './faults.js'

export type ClashingValues = ReadonlyMap<Path, Json>

/** One path of a choice. */
export interface Switch {
  readonly name: Id
  readonly path: Path
  readonly values: readonly Json[]
  /** All paths that the choice writes together. */
  readonly paths: readonly Path[]
}

export interface ChangedValues {
  readonly input: FileInput
  /** The values that the change leaves alone, those that it replaces or deletes, and those that it writes. */
  readonly kept: ClashingValues
  readonly replaced: ClashingValues
  readonly written: ClashingValues
  /** The paths whose values are not compared, because they are sealed or restricted. */
  readonly secret: ReadonlySet<Path>
  /** What standing approvals may write there later. Empty for an input with one place. */
  readonly switches: readonly Switch[]
  /** True if `written` is a choice of a proposed standing approval. */
  readonly isChoice: boolean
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
): Steps<{ readonly causes: readonly FaultCause[]; readonly clashing: ReadonlySet<Path> }> {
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
    yield* findBrokenSwitches(change),
    caused.filter((pair) => !isCopy(pair)).map((pair) => clashCause(change, pair)),
    isOfDocuments ? warnOfCopies(copies) : copies.map((pair) => copyCause(change, pair)),
    findAlteredMoves(change),
  ].flatMap((some) => some.slice(0, causesMax))
  // What the change writes stays if it can, because it may have other faults.
  const clashing = [...before, ...after].map(({ paths: [own, other] }) =>
    kept.has(other) ? other : own,
  )
  return { causes: [...causes, ...takeovers], clashing: new Set(clashing) }
}

const isCopy = ({ kind }: Pair): boolean => kind === 'copy'

const nameIn = (input: FileInput, path: Path): string =>
  path.slice(placesOf(input).find((place) => isAtOrBelow(path, place))?.length)

const haveOneName = (input: FileInput, [a, b]: Pair['paths']): boolean =>
  nameIn(input, a) === nameIn(input, b)

function pairsIn({ input, secret }: ChangedValues, values: ClashingValues): readonly Pair[] {
  const places = placesOf(input)
  const rankOf = (path: Path): number => places.findIndex((place) => isAtOrBelow(path, place))
  return Array.from(
    findClashes(places, values, (path) => secret.has(path)),
    (clash): Pair => {
      const [a, b] = clash.paths
      return {
        kind: clash.isUnknown ? 'secret' : clash.isCopy ? 'copy' : 'clash',
        paths: rankOf(a) < rankOf(b) ? [a, b] : [b, a],
      }
    },
  )
}

const movingAdvice = 'To share a value, set it and delete its copies in one change.'

function clashCause(change: ChangedValues, pair: Pair): FaultCause {
  const path = pair.paths.find((one) => change.written.has(one))
  const advice = adviceOn(change, pair)
  if (pair.kind === 'clash') return { path, why: clashText(pair), certainty: 'certain', advice }
  const why = `${pair.paths.join(' and ')} have one name, and the nodes cannot compare secrets. If the two are equal, it starts. If they differ, they clash.`
  return { path, why, certainty: 'likely', advice }
}

function adviceOn(
  { isOfDocuments, isChoice }: ChangedValues,
  { kind, paths: [own] }: Pair,
): string {
  if (isChoice) return 'Keep the value at only one of the two paths, and allow the switch there.'
  if (kind === 'secret') {
    const then = isOfDocuments ? `Then restart its replicas, and delete ${own}.` : movingAdvice
    return `Go ahead only if both have the same value. ${then}`
  }
  return isOfDocuments
    ? `First rename ${own}, or give it the same name and value as the other.`
    : `Use another name. ${movingAdvice}`
}

const copyCause = ({ written }: ChangedValues, { paths }: Pair): FaultCause => ({
  path: paths.find((one) => written.has(one)),
  certainty: 'name',
  why: `${paths.join(' and ')} would be copies, so it would hold back a later change of either.`,
  advice: movingAdvice,
})

function warnOfCopies(copies: readonly Pair[]): readonly FaultCause[] {
  if (copies.length === 0) return []
  const own = firstFew(copies, copiesNamedMax, ({ paths }) => paths[0])
  const why = `It has its own copy at ${own}, and would hold back a later change of the shared value.`
  return [
    {
      certainty: 'name-note',
      why,
      advice: 'Restart its replicas after this change, and then delete its own copy.',
    },
  ]
}

function findTakeover(
  { input, kept, written }: ChangedValues,
  { kind, paths }: Pair,
): FaultCause | undefined {
  const path = paths.find((one) => !kept.has(one) && !written.has(one))
  const heir = paths.find((one) => kept.has(one))
  if (kind === 'copy' || path === undefined || heir === undefined) return undefined
  const value = kind === 'secret' ? 'The nodes cannot compare secrets.' : 'The two differ.'
  const values = kind === 'secret' ? kind : haveOneName(input, paths) ? 'comparable' : 'unrelated'
  return {
    path,
    certainty: 'name-note',
    why: `Without ${path}, ${heir} has that name. ${value}`,
    advice: `Go ahead only if the service should run with ${heir}.`,
    takeover: {
      path,
      heir,
      values,
      why: `Without ${path}, ${heir} takes over that name. ${value}`,
    },
  }
}

/** A diff shows a move as a deletion and a new path, where another value is easily missed. */
function findAlteredMoves(change: ChangedValues): readonly FaultCause[] {
  const { input, replaced, written } = change
  return pairsIn(change, new Map([...replaced, ...written])).flatMap(
    ({ kind, paths }): FaultCause[] => {
      const from = paths.find((one) => !written.has(one))
      const to = paths.find((one) => !replaced.has(one))
      if (kind !== 'clash' || from === undefined || to === undefined || !haveOneName(input, paths))
        return []
      const why = `Its value of ${nameIn(input, to)} changes as it moves to ${to}.`
      const advice = `To keep the present value, propose this with --set ${to}=VALUE`
      return [{ path: to, certainty: 'name-note', why, advice }]
    },
  )
}

/** Nobody reviews the use of a switch, and it is needed in a hurry, so its clash must show now. */
function* findBrokenSwitches(change: ChangedValues): Steps<readonly FaultCause[]> {
  const { kept, replaced, written, switches, isOfDocuments, weight } = change
  if (switches.length === 0) return []
  const byPath = groupedBy(switches, ({ path }) => path)
  const after = new Map([...kept, ...written])
  const chosen = switches.map(({ path, values: [first = null] }) => [path, first] as const)
  const pairs = pairsIn(change, new Map([...chosen, ...after]))
  yield weight
  const clashes = ({ path, values, paths }: Switch, other: Path, its: Json | undefined): boolean =>
    its !== undefined &&
    !paths.includes(other) &&
    values.some(
      (value) =>
        !pairsIn(
          change,
          new Map([
            [path, value],
            [other, its],
          ]),
        ).every(isCopy),
    )
  const causes = new Map<string, FaultCause>()
  for (const {
    paths: [a, b],
  } of pairs) {
    for (const [path, other] of [
      [a, b],
      [b, a],
    ] as const) {
      // An added prefix also brings its switches, which clash with values that stay as they are.
      if (!isOfDocuments && !written.has(other)) continue
      for (const one of byPath.get(path) ?? []) {
        yield 0
        if (!clashes(one, other, after.get(other)) || clashes(one, other, replaced.get(other)))
          continue
        const why = `The standing approval ${one.name} sets ${path}, which would clash with ${other}, so the service would hold the switch back.`
        const advice = `Keep the value only at ${path}. Or keep it only at ${other}, and then renew ${one.name} with that path: countersign allow ${one.name} --renew --set PATH=VALUES`
        causes.set(why, { path: other, certainty: 'name-choice', why, advice })
      }
    }
  }
  return [...causes.values()]
}
