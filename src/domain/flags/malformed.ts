/** Finds the flags that a change would leave malformed. Readers answer those with an error. */
import { groupedBy } from '../../base/grouped-by.js'
import { nearest } from '../../base/nearest.js'
import { isObject, membersOf } from '../../base/unknown-json.js'
import { isPlaceholder, listOfPart, nameOfSegment } from '../../core/approval/index.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import { hasVariants, readTargeted } from './flag.js'
import { joinFolder, segmentUnder, type KnownFlagValues } from './folder.js'
import { foreignText, productOf, productWithin } from './foreign.js'
import { flagsFolderOf } from './places.js'

export interface MalformedFlag {
  readonly path: string
  /** It may quote the name of a field, and is not escaped. */
  readonly why: string
}

/** Returns the folders, without a final slash, whose values are needed to check writes at these paths. */
export function foldersAround(paths: readonly string[]): readonly string[] {
  const tops = paths.flatMap((path) => {
    const top = topOf(path)
    return top === undefined || top === path ? [] : top
  })
  return [...new Set(tops)]
}

/** Returns the value or folder directly in `flags/` that holds the path. */
function topOf(path: string): string | undefined {
  const folder = flagsFolderOf(path)?.slice(0, -1)
  return folder === undefined ? undefined : `${folder}/${segmentUnder(folder, path)}`
}

/**
 * Checks only the flags that `touched` are in. `after` has the values that the change writes, and those that it leaves
 * in {@link foldersAround}.
 */
export function findMalformed(
  touched: readonly string[],
  after: KnownFlagValues,
): readonly MalformedFlag[] {
  const values = groupedBy(after, ([path]) => topOf(path))
  return [...groupedBy(touched, topOf)].flatMap(([top, paths]) =>
    top === undefined ? [] : findUnder(top, paths, new Map(values.get(top))),
  )
}

/** A key may have several segments, so a folder that is no flag may hold some. */
function findUnder(
  path: string,
  touched: readonly string[],
  values: KnownFlagValues,
  joined?: unknown,
): readonly MalformedFlag[] {
  const own = values.get(path)
  const inner = [...values].filter(([other]) => other !== path)
  const found = touched.includes(path) ? faultAt(path, own) : []
  const below = touched.filter((other) => other !== path && listOfPart(other) === undefined)
  if (below.length === 0) return found
  const bySegment = groupedBy(inner, ([other]) => segmentUnder(path, other))
  const names = [...bySegment.keys()].map(nameOfSegment)
  if (variantsAmong(names) !== undefined) {
    const isSealed = ['variants', 'otherwise', 'rules'].some(
      (name) => values.has(`${path}/${name}`) && values.get(`${path}/${name}`) === undefined,
    )
    return isSealed ? found : [...found, ...faultAt(path, joinFolder(path, new Map(inner)))]
  }
  // Joined once for all levels, because a node runs this on a proposer's paths.
  const folder = membersOf(joined ?? joinFolder(path, new Map(inner)))
  const product = productOf(folder)
  if (product !== undefined) return [...found, { path, why: foreignText(product) }]
  const deeper = [...groupedBy(below, (other) => segmentUnder(path, other))].flatMap(
    ([segment, paths]) =>
      findUnder(
        `${path}/${segment}`,
        paths,
        new Map(bySegment.get(segment)),
        folder[nameOfSegment(segment)] ?? {},
      ),
  )
  return [...found, ...deeper]
}

/** Returns the name that holds the variants of a flag, even if it is misspelt. */
function variantsAmong(names: readonly string[]): string | undefined {
  if (names.includes('variants')) return 'variants'
  if (!names.includes('otherwise')) return undefined
  return names.find((name) => nearest(name, ['variants']) !== null)
}

function faultAt(path: string, value: Json | undefined): readonly MalformedFlag[] {
  const product = productWithin(value)
  if (product !== undefined) return [{ path, why: foreignText(product) }]
  const why = isObject(value) ? faultOf(value) : undefined
  return why === undefined ? [] : [{ path, why }]
}

function faultOf(value: JsonObject): string | undefined {
  if (!hasVariants(value)) {
    const name = variantsAmong(Object.keys(value))
    return name === undefined ? undefined : `Write "variants" instead of "${name}".`
  }
  const flag = readTargeted(value)
  if (typeof flag === 'string') return flag
  const at = flag.rules.findIndex(({ match }) =>
    match.some((one) => 'values' in one && !one.values.every(isComparable)),
  )
  return at < 0
    ? undefined
    : `"match" of rules[${at}] must give each attribute a plain value or a list of those.`
}

/** No attribute ever equals a list or a mapping. The mapping of a secret is replaced before readers see it. */
const isComparable = (accepted: unknown): boolean =>
  typeof accepted !== 'object' || accepted === null || isPlaceholder(accepted as Json)
