/** Looks up what a template refers to: a value, the values under a prefix, or the item of a loop. */
import { isLayoutPath, nameOfSegment } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { sealedIn } from '../../client/api/secrets/sealed-mark.js'
import {
  isRawMap,
  joinParts,
  jsonOf,
  layoutPathsOver,
  listOfPart,
  requireParts,
  requireScalar,
  treeAt,
  treeOf,
  withoutFilledMappings,
  type RawValue,
} from '../../domain/formats/index.js'
import type { Secrets } from '../../domain/formats/settings/deliver.js'
import { compareCodeUnits, type Json } from '../../core/signing/index.js'

export type TemplateValues = ReadonlyMap<string, Json>

/** A reference in a template: a path, a prefix or the item of a loop, optionally followed by keys into its value. */
export interface TemplateReference {
  /** A path, a prefix that ends in "/", or `name` or `value` of the innermost loop. */
  readonly from: string
  /** Object keys and list indexes, outermost first. */
  readonly keys: readonly string[]
}

export const isPrefix = ({ from, keys }: TemplateReference): boolean =>
  from.endsWith('/') && keys.length === 0

export interface FoundInScope {
  readonly value: Json
  /** The same value in the order and with the marks of its layout. Undefined if no layout applies. */
  readonly tree?: RawValue | undefined
}

export interface Item extends FoundInScope {
  readonly name: string
  /** The path of the value that the item is, or is a part of. */
  readonly path: string
}

export interface TemplateScope {
  readonly values: TemplateValues
  readonly secrets: Secrets
  readonly stamp: string
  readonly warn: (text: string) => void
  /** Cached results by path or prefix, because a loop looks up the same one many times. */
  readonly cache: Map<string, FoundInScope | undefined>
  /** The number of iterations of all loops together. */
  readonly iterations: { count: number }
  readonly item?: Item
}

export function lookUp(
  scope: TemplateScope,
  { from, keys }: TemplateReference,
): FoundInScope | undefined {
  let found: FoundInScope | undefined
  if (from === 'name') found = scope.item && { value: scope.item.name }
  else found = from === 'value' ? scope.item : stored(scope, from)
  for (const key of keys) found = found && memberOf(found, key)
  return found
}

/** Returns the path or prefix whose value a reference shows. */
export function pathOf(
  { item }: TemplateScope,
  { from, keys: [key = ''] }: TemplateReference,
): string {
  if (!from.startsWith('/')) return item?.path ?? '/'
  return from.endsWith('/') ? from + key : from
}

/** Returns the items of a list or object, or the values under a prefix by their true names. */
export function itemsOf(
  scope: TemplateScope,
  found: FoundInScope,
  from: TemplateReference,
): readonly Item[] {
  const { value, tree } = found
  const names = tree && isRawMap(tree) ? [...tree.keys()] : Object.keys(value ?? {})
  return names.map((key) => ({
    value: null,
    ...memberOf(found, key),
    path: pathOf(scope, from) + (isPrefix(from) ? key : ''),
    name: isPrefix(from) ? key.split('/').map(nameOfSegment).join('/') : key,
  }))
}

function memberOf({ value, tree }: FoundInScope, key: string): FoundInScope | undefined {
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, key)) return undefined
  const items = Array.isArray(tree) ? (tree as readonly RawValue[]) : []
  return {
    value: (value as Readonly<Record<string, Json>>)[key] ?? null,
    tree: tree && isRawMap(tree) ? tree.get(key) : items[Number(key)],
  }
}

function stored({ values, cache }: TemplateScope, from: string): FoundInScope | undefined {
  if (!cache.has(from)) {
    cache.set(from, from.endsWith('/') ? below(values, from) : valueAt(values, from))
  }
  return cache.get(from)
}

/** A value with a part that stays closed is sealed as a whole, so that no tag prints a ciphertext. */
function joined(values: TemplateValues, path: string): Json {
  const at = (one: string): Json => values.get(one) ?? null
  const parts = requireParts(path, at(path), (part) => values.has(part))
  const closed = parts.map(at).find((part) => sealedIn(part) !== null)
  return closed ?? joinParts(path, at(path), (part) => requireScalar(part, at(part)))
}

function valueAt(values: TemplateValues, path: string): FoundInScope | undefined {
  if (!values.has(path)) return undefined
  const value = joined(values, path)
  const layouts = layoutsOver(values, path)
  return { value, tree: layouts.length > 0 ? treeAt(path, [[path, value], ...layouts]) : undefined }
}

type Entry = readonly [path: string, value: Json]

function layoutsOver(values: TemplateValues, from: string): readonly Entry[] {
  return layoutPathsOver(from).flatMap((path): Entry[] => {
    const layout = values.get(path)
    return layout === undefined ? [] : [[path, layout]]
  })
}

/** Returns the values under a prefix, keyed by the rest of their path (numbers first), or undefined if there are none. */
function below(values: TemplateValues, prefix: string): FoundInScope | undefined {
  const all = [...values].filter(([path]) => path.startsWith(prefix))
  const settings = withoutFilledMappings(all)
    .filter(([path]) => !isLayoutPath(path) && listOfPart(path) === listOfPart(prefix))
    .map(([path]): Entry => [path, joined(values, path)])
  if (settings.length === 0) return undefined
  settings.sort(([a], [b]) => compareCodeUnits(a, b))
  const layouts = [...layoutsOver(values, prefix), ...all.filter(([path]) => isLayoutPath(path))]
  return {
    value: Object.fromEntries(settings.map(([path, value]) => [path.slice(prefix.length), value])),
    tree: layouts.length > 0 ? laidOut(prefix, settings, layouts) : undefined,
  }
}

/** Returns the values by the rest of their path, in the order of the tree. Paths that form no tree have no such order. */
function laidOut(
  prefix: string,
  settings: readonly Entry[],
  layouts: readonly Entry[],
): RawValue | undefined {
  const flat = new Map<string, RawValue>()
  // A second tree, with each path in the place of its value, tells folders from values that are objects.
  const walk = (paths: RawValue, tree: RawValue): void => {
    if (isRawMap(paths) && isRawMap(tree)) {
      for (const [name, inner] of paths) walk(inner, tree.get(name) ?? null)
    } else flat.set((jsonOf(paths) as string).slice(prefix.length), tree)
  }
  try {
    const paths = settings.map(([path]): Entry => [path, path])
    walk(treeOf(prefix, [...paths, ...layouts]), treeOf(prefix, [...settings, ...layouts]))
  } catch (thrown) {
    if (thrown instanceof CountersignError) return undefined
    throw thrown
  }
  return flat
}
