/**
 * Joins the values of several prefixes into one set of names (docs/guides/shared-values.md). No prefix takes precedence, because
 * the one that did could be the one with the laxer rules. The library imports this file, so it must not import a parser.
 */
import {
  flattenPath,
  isLayoutPath,
  limits,
  listOfPart,
  pathOfName,
} from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { isObject } from '../../../base/unknown-json.js'
import { canonicalText, compareCodeUnits, type Json } from '../../../core/signing/index.js'
import { isRawMap, type RawMap, type RawValue } from './raw-value.js'
import { setMember, spellingOf } from './spelling.js'
import { isEmptyMapping, treeOf, withoutFilledMappings, withPartsJoined } from './tree.js'
import { Undeliverable } from './undeliverable.js'

type Values = ReadonlyMap<string, Json>
/** True if the value at this path only stands in for the real one, such as a secret. */
type IsHidden = (path: string) => boolean

/** Two values under different prefixes that give a program one name. */
export interface Clash {
  readonly paths: readonly [string, string]
  /** True if name and value are the same. A reader accepts that, so that a service can give up its own copy without a gap. */
  readonly isCopy: boolean
  /** Set if the name is the same and a value is hidden. Only the service can then tell whether they are copies. */
  readonly isUnknown?: true
}

interface Setting {
  readonly prefix: string
  readonly path: string
  /** The rest of the path, with a slash in front. */
  readonly name: string
  readonly value: Json
}

/** Throws INPUT_INVALID unless a unit can read these prefixes together. */
export function checkPrefixes(prefixes: readonly string[]): void {
  if (prefixes.length === 0 || prefixes.length > limits.reportReadsMax)
    throw badInput(`Name at least one prefix, and at most ${limits.reportReadsMax}.`)
  for (const [at, prefix] of prefixes.entries()) {
    if (!prefix.startsWith('/') || !prefix.endsWith('/'))
      throw badInput(`The prefix "${prefix}" must begin and end with "/".`)
    const inner = prefixes.find((other, its) => its !== at && other.startsWith(prefix))
    if (inner !== undefined)
      throw badInput(
        `${prefix} and ${inner} overlap, so some values would be read twice.`,
        'Leave one of them out.',
      )
  }
}

/** Names are compared as policies compare them, because many programs take `db/host` and `DB_HOST` for one setting. */
export function* findClashes(
  prefixes: readonly string[],
  values: Values,
  isHidden: IsHidden = () => false,
): Generator<Clash> {
  if (prefixes.length < 2) return
  const settings = settingsUnder(prefixes, values)
  // Another prefix may fill an empty mapping, but must not put a value in its place.
  const byName = groupedBy(
    settings.filter(({ value }) => !isEmptyMapping(value)),
    ({ name }) => name,
  )
  const byFlatName = new Map<string, Map<string, Setting[]>>()
  for (const one of settings) {
    const others = new Set(foldersAbove(one.name).flatMap((folder) => byName.get(folder) ?? []))
    for (const flat of flatNamesOf(one.name, one.value)) {
      const byPrefix = byFlatName.get(flat) ?? new Map<string, Setting[]>()
      const own = byPrefix.get(one.prefix) ?? []
      for (const its of byPrefix.values())
        for (const other of its === own ? [] : its) others.add(other)
      own.push(one)
      byFlatName.set(flat, byPrefix.set(one.prefix, own))
    }
    for (const { prefix, path, name, value } of others) {
      if (prefix === one.prefix) continue
      const paths = [path, one.path] as const
      if (name !== one.name) yield { paths, isCopy: false }
      else if (paths.some(isHidden)) yield { paths, isCopy: false, isUnknown: true }
      else yield { paths, isCopy: canonicalText(value) === canonicalText(one.value) }
    }
  }
}

export const clashText = ({ paths: [one, other] }: Pick<Clash, 'paths'>): string =>
  `${one} and ${other} clash: they give the service one name from two prefixes.`

/** A list is hidden if one of its parts is. */
export function hiddenAmong(secrets: readonly string[]): IsHidden {
  const paths = new Set(secrets.map((path) => listOfPart(path) ?? path))
  return (path) => paths.has(path)
}

/** Throws {@link Undeliverable}. Secrets must be opened or hidden, or else two copies of one differ. */
export function refuseClashes(
  prefixes: readonly string[],
  values: Values,
  isHidden?: IsHidden,
): void {
  for (const clash of findClashes(prefixes, values, isHidden)) {
    if (clash.isCopy || clash.isUnknown === true) continue
    const why = badInput(clashText(clash), 'Rename or delete one of the two.')
    throw new Undeliverable(why, { paths: clash.paths, whole: prefixes[0], isClash: true })
  }
}

/** Returns one tree, with the names of the first prefix first. The values must not clash. */
export function joinedTreeOf([first = '/', ...others]: readonly string[], values: Values): RawMap {
  return others.reduce((tree, prefix) => join(tree, treeOf(prefix, values)), treeOf(first, values))
}

function join(first: RawMap, second: RawMap): RawMap {
  const tree = new Map<string, RawValue>()
  for (const part of [first, second]) {
    for (const [name, item] of part) {
      const known = tree.get(name)
      if (known === undefined || (isRawMap(known) && known.size === 0))
        setMember(tree, name, item, spellingOf(part, name))
      else if (isRawMap(known) && isRawMap(item)) tree.set(name, join(known, item))
    }
  }
  return tree
}

/** They are sorted, so that all replicas meet the same clash first. */
function settingsUnder(prefixes: readonly string[], values: Values): readonly Setting[] {
  const all = withoutFilledMappings(withPartsJoined(values, '/'))
  return prefixes.flatMap((prefix) =>
    all
      .filter(([path]) => path.startsWith(prefix) && !isLayoutPath(path))
      .sort(([a], [b]) => compareCodeUnits(a, b))
      .map(([path, value]) => ({ prefix, path, name: path.slice(prefix.length - 1), value })),
  )
}

const foldersAbove = (name: string): readonly string[] =>
  Array.from(name.matchAll(/\//g), ({ index }) => name.slice(0, index))

/** The members of a mapping become variables of their own. */
function* flatNamesOf(name: string, value: Json): Generator<string> {
  yield flattenPath(name)
  for (const [member, inner] of isObject(value) ? Object.entries(value) : [])
    yield* flatNamesOf(pathOfName(name, member), inner)
}
