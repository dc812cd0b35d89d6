/** Puts the paths of a file together as its reader gets them: nested, with true names, and with the types of its layouts. */
import type { Steps } from '../../../base/steps.js'
import { compareCodeUnits, type Json } from '../../signing/json.js'
import { isList } from '../forms/shape.js'
import { isLayoutPath } from '../layout-path.js'
import { parseLayout, type Layout } from '../layouts/layout.js'
import { LayoutPlace, looksLikeOtherType, placeOf, stepsTo } from '../layouts/place.js'
import { listOfPart, partsName, pathOfPart } from '../part-path.js'
import { isPlaceholder } from '../placeholders.js'
import type { Path } from '../types.js'
import { readBareText } from './bare-text.js'
import type { Work } from './work.js'

export interface StoredFile {
  /** A prefix that ends in "/", or the path of a file that is one value. */
  readonly at: string
  /** Its values, and the layouts in and above it. Undefined stands for a value that cannot be read. */
  readonly values: ReadonlyMap<Path, Json | undefined>
  /** Paths whose marks must not be looked at, because they would confirm a guess. */
  readonly isBlind?: (path: Path) => boolean
}

export interface FileTree {
  /** Undefined if the file has no values. A placeholder stands for each one that cannot be read. */
  readonly tree: Json | undefined
  /** Paths that have no place in the tree, such as one beneath a value. */
  readonly strays: readonly Path[]
}

type Folder = Map<string, { readonly path: Path; readonly content: Folder | Json }>

const unread: Json = { [partsName]: '' }

export function* buildTree(file: StoredFile, isForHelm: boolean, work: Work): Steps<FileTree> {
  const { at, values, isBlind } = file
  const layouts = new Map<Path, Layout>()
  for (const [path, value] of values) {
    const layout = isLayoutPath(path) ? parseLayout(value) : undefined
    if (layout !== undefined) layouts.set(path, layout)
  }
  const valueAt = (path: Path, start: LayoutPlace): Json => {
    const deliver = (value: Json, place: LayoutPlace): Json => {
      if (work.left < 0) return null
      if (typeof value === 'string') {
        work.left -= Math.floor(place.exact.length / placeLengthPerStep)
        const isBare = place.mark('bare', value) !== undefined && looksLikeOtherType(value)
        return isBare ? readBareText(value, isForHelm) : value
      }
      if (typeof value !== 'object' || value === null) return value
      if (isList(value)) return value.map((item, index) => deliver(item, place.item(index)))
      if (isPlaceholder(value)) return values.has(pathOfPart(path, value[partsName])) ? value : null
      const members = Object.entries<Json>(value)
      return Object.fromEntries(
        members.map(([name, one]) => [name, deliver(one, place.member(name))]),
      )
    }
    const value = values.get(path)
    if (value === undefined) return unread
    return deliver(value, isBlind?.(path) === true ? new LayoutPlace() : start)
  }
  const base = at.replace(/\/$/, '')
  const place = placeOf(base, layouts)
  if (base === at) return { tree: values.has(at) ? valueAt(at, place) : undefined, strays: [] }
  const top: Folder = new Map()
  const strays: Path[] = []
  for (const path of [...values.keys()].sort(compareCodeUnits)) {
    if (work.left < 0) break
    if (!path.startsWith(at) || isLayoutPath(path)) continue
    if (listOfPart(path) !== undefined) {
      // A part in plain text would reach the reader unchecked.
      if (values.get(path) !== undefined) strays.push(path)
      continue
    }
    let folder = top
    for (const step of stepsTo(path, base, place, layouts)) {
      work.left -= 1 + Math.floor((step.name.length + step.place.exact.length) / placeLengthPerStep)
      const isLast = step.path === path
      const member = folder.get(step.name) ?? {
        path: step.path,
        content: isLast ? valueAt(path, step.inner) : (new Map() as Folder),
      }
      folder.set(step.name, member)
      if (member.path === step.path && member.content instanceof Map) folder = member.content
      else if (member.path !== path) {
        strays.push(path)
        break
      }
    }
    yield 0
  }
  return { tree: top.size === 0 ? undefined : mappingOf(top), strays }
}

/** Looking for a mark reads the whole place, and one long name is in the place of all that is beneath it. */
const placeLengthPerStep = 128

const mappingOf = (folder: Folder): Json =>
  Object.fromEntries(
    [...folder].map(([name, { content }]) => [
      name,
      content instanceof Map ? mappingOf(content) : content,
    ]),
  )
