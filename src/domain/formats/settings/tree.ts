/**
 * Turns paths back into the tree of a file: nested, with true names, and in the order of their layouts. Where layouts
 * are nested, the nearest one decides. The library imports this file, so it must not import a parser.
 */
import {
  inOrder,
  isAmbiguousName,
  isLayoutPath,
  layoutPathsOver,
  type LayoutPlace,
  looksLikeOtherType,
  looksWhole,
  nameOfSegment,
  parseLayout,
  placeOf,
  segmentsOfName,
  type Layout,
  type Layouts,
} from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import { isObject } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import { isRawMap, PlainValue, type RawMap, type RawValue } from './raw-value.js'
import { joinParts, listOfPart } from './sealed-parts.js'
import { setMember, type Spelling } from './spelling.js'
import { Undeliverable } from './undeliverable.js'

export { layoutPathsOver }

type Values = Iterable<readonly [path: string, value: Json]>

interface Branch {
  readonly path: string
  readonly children: Map<string, Branch>
  value?: Json
}

type LeafOf = (value: Json, place: LayoutPlace) => RawValue

/** Returns the values under `prefix`, which ends in "/". `values` may have other paths, such as layouts above it. */
export function treeOf(prefix: string, values: Values): RawMap {
  return foldersOf(prefix, values, laidOut)
}

/** Like `treeOf`, but `leafOf` says what stands for each value, so that a node can lay the values out in steps. */
export function foldersOf(prefix: string, values: Values, leafOf: LeafOf): RawMap {
  const top: Branch = { path: prefix.replace(/\/$/, ''), children: new Map() }
  const start = `${top.path}/`
  const layouts = new Map<string, Layout>()
  for (const [path, value] of withPartsJoined(withoutFilledMappings(values), start)) {
    if (isLayoutPath(path)) addLayout(layouts, path, value)
    else if (path.startsWith(start)) branchAt(top, path.slice(start.length)).value = value
  }
  return folderOf(top, placeOf(top.path, layouts), layouts, leafOf)
}

/** Returns the one value at `path`, or undefined if there is none. */
export function treeAt(path: string, values: Values): RawValue | undefined {
  const wanted = new Set(layoutPathsOver(path))
  const layouts = new Map<string, Layout>()
  let found: Json | undefined
  for (const [at, value] of withPartsJoined(values, path)) {
    if (at === path) found = value
    else if (wanted.has(at)) addLayout(layouts, at, value)
  }
  return found === undefined ? undefined : laidOut(found, placeOf(path, layouts))
}

export const isEmptyMapping = (value: unknown): boolean =>
  isObject(value) && Object.keys(value).length === 0

/** An empty mapping is stored as a value only because it has no names yet, so it gives way to a setting beneath it. */
export function withoutFilledMappings<Value>(
  values: Iterable<readonly [path: string, value: Value]>,
): readonly (readonly [path: string, value: Value])[] {
  const all = [...values]
  if (!all.some(([, value]) => isEmptyMapping(value))) return all
  const folders = new Set<string>()
  for (const [path] of all) {
    if (isLayoutPath(path) || listOfPart(path) !== undefined) continue
    for (const { index } of path.matchAll(/\//g)) folders.add(path.slice(0, index))
  }
  return all.filter(([path, value]) => !folders.has(path) || !isEmptyMapping(value))
}

/** Puts the parts into their values. They are settings of their own only for a reader `from` among the parts. */
export function withPartsJoined(values: Values, from: string): Values {
  if (listOfPart(from) !== undefined) return values
  const all = [...values]
  const parts = new Map(all.filter(([path]) => listOfPart(path) !== undefined))
  if (parts.size === 0) return all
  const lists = new Set(Array.from(parts.keys(), listOfPart))
  return all
    .filter(([path]) => !parts.has(path))
    .map(([path, value]) => [
      path,
      lists.has(path) ? joinParts(path, value, (part) => parts.get(part)) : value,
    ])
}

/** Returns plain data with the stored types. An object puts names such as "10" first, whatever the tree's order. */
export function jsonOf(tree: RawValue): Json {
  if (tree instanceof PlainValue) return tree.value
  if (isRawMap(tree))
    return Object.fromEntries([...tree].map(([name, item]) => [name, jsonOf(item)]))
  return typeof tree === 'object' && tree !== null ? tree.map(jsonOf) : tree
}

function addLayout(layouts: Map<string, Layout>, path: string, value: Json): void {
  const layout = parseLayout(value)
  if (layout !== undefined) layouts.set(path, layout)
}

function branchAt(top: Branch, relative: string): Branch {
  let branch = top
  for (const segment of relative.split('/')) {
    const child = branch.children.get(segment) ?? {
      path: `${branch.path}/${segment}`,
      children: new Map(),
    }
    branch.children.set(segment, child)
    branch = child
  }
  return branch
}

/** The names with the most segments come first, so that `a/b` is taken out of the folder `a` before `a` is. */
function listedIn(
  place: LayoutPlace,
): readonly { readonly name: string; readonly segments: readonly string[] }[] {
  return place.names
    .map((name) => ({ name, segments: segmentsOfName(name) }))
    .sort((a, b) => b.segments.length - a.segments.length)
}

function folderOf(folder: Branch, place: LayoutPlace, layouts: Layouts, leafOf: LeafOf): RawMap {
  const named = new Map<string, Branch>()
  for (const { name, segments } of listedIn(place)) {
    const branch = takeOut(folder, segments)
    if (branch !== undefined) named.set(name, branch)
  }
  for (const [segment, branch] of folder.children) {
    const name = nameOfSegment(segment)
    const other = named.get(name)
    if (other !== undefined) {
      const error = badInput(
        `${other.path} and ${branch.path} both have the name ${name}.`,
        'Rename or delete one of the two.',
      )
      throw new Undeliverable(error, { paths: [other.path, branch.path] })
    }
    named.set(name, branch)
  }
  const tree = new Map<string, RawValue>()
  for (const name of place.sort(named.keys())) {
    const branch = named.get(name)
    if (branch === undefined) continue
    const content = contentOf(branch, place.member(name), layouts, leafOf)
    setMember(tree, name, content, spellingAt(place.ofName(name), name))
  }
  return tree
}

/** Removes a branch, and the folders above it that it leaves empty. */
function takeOut(folder: Branch, [first = '', ...rest]: readonly string[]): Branch | undefined {
  const child = folder.children.get(first)
  if (child === undefined) return undefined
  const taken = rest.length === 0 ? child : takeOut(child, rest)
  if (taken === child || (child.value === undefined && child.children.size === 0)) {
    folder.children.delete(first)
  }
  return taken
}

function contentOf(
  branch: Branch,
  inherited: LayoutPlace,
  layouts: Layouts,
  leafOf: LeafOf,
): RawValue {
  const place = inherited.at(branch.path, layouts)
  if (branch.value === undefined) return folderOf(branch, place, layouts, leafOf)
  const [child] = branch.children.values()
  if (child === undefined) return leafOf(branch.value, place)
  const error = badInput(
    `${branch.path} is both a value and a folder, with ${child.path} in it. A tree cannot have both.`,
    'Delete one of the two, or read a prefix that has only one.',
  )
  throw new Undeliverable(error, { paths: [branch.path] })
}

export function laidOut(value: Json, place: LayoutPlace): RawValue {
  if (typeof value === 'string') {
    const isBare = place.mark('bare', value) !== undefined && looksLikeOtherType(value)
    return isBare ? new PlainValue(value, value) : value
  }
  if (typeof value === 'number') {
    const isFloat = place.mark('float', value) !== undefined && looksWhole(value)
    return new PlainValue(isFloat ? `${value}.0` : String(value), value)
  }
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) {
    return (value as readonly Json[]).map((item, index) => laidOut(item, place.item(index)))
  }
  const members = new Map<string, Json>(Object.entries(value))
  const tree = new Map<string, RawValue>()
  for (const name of inOrder(members.keys(), place.order)) {
    const inner = place.member(name)
    setMember(tree, name, laidOut(members.get(name) ?? null, inner), spellingAt(inner, name))
  }
  return tree
}

/** The spelling of the member at this place, whose name is `name`. */
export function spellingAt(place: LayoutPlace, name: string): Spelling | undefined {
  const quote = place.layout.quotes.get(place.exact)
  const isBareName = place.mark('bareNames') !== undefined && isAmbiguousName(name)
  if (!isBareName && quote === undefined) return undefined
  return { ...(isBareName && { isBareName }), ...(quote !== undefined && { quote }) }
}
