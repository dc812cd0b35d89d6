/** One file of an import, and what readers get of it from a set of layouts. */
import {
  layoutValue,
  pathOfName,
  placeIn,
  placeOf,
  stepsTo,
  type Layout,
  type Layouts,
  type NameStep,
  type Path,
} from '../../../core/approval/index.js'
import {
  laidOut,
  spellingAt,
  spellingOf,
  type PlacedSetting,
  type RawMap,
  type Spelling,
} from '../../../domain/formats/index.js'
import { canonicalText } from '../../../core/signing/index.js'
import { isReordered } from '../../../client/api/internal.js'

export interface FileValue extends PlacedSetting {
  readonly path: Path
  /** `kept`: the cluster's value stays, although the file has another. */
  readonly fate: 'added' | 'changed' | 'same' | 'kept'
}

/** A mapping whose members have paths of their own. */
export interface LayoutFolder {
  /** Its place in the file's layout. */
  readonly place: string
  /** How many names lead to it. */
  readonly depth: number
  /** The values at or under each name, in the order of the file. */
  readonly members: Map<string, FileValue[]>
}

export interface ImportedFile {
  /** The file's prefix, without the final "/". */
  readonly top: string
  readonly values: readonly FileValue[]
  /** By their paths. */
  readonly folders: ReadonlyMap<string, LayoutFolder>
}

export function fileOf(top: string, values: readonly FileValue[]): ImportedFile {
  const folders = new Map<string, LayoutFolder>()
  for (const value of values) {
    let path = top
    let place = ''
    for (const [depth, name] of value.names.entries()) {
      const folder: LayoutFolder = folders.get(path) ?? { place, depth, members: new Map() }
      folders.set(path, folder)
      if (!folder.members.has(name)) folder.members.set(name, [])
      folder.members.get(name)?.push(value)
      if (depth === value.names.length - 1) break
      path = pathOfName(path, name)
      place = placeIn(place, name)
    }
  }
  return { top, values, folders }
}

export const wayTo = (path: Path, top: string, layouts: Layouts): readonly NameStep[] =>
  stepsTo(path, top, placeOf(top, layouts), layouts)

export const spellingsOn = (way: readonly NameStep[]): readonly (Spelling | undefined)[] =>
  way.map(({ place, name }) => spellingAt(place.ofName(name), name))

/** Returns a text that is the same for the same marks and order inside the value. */
export function innerText({ path, value = null }: FileValue, layouts: Layouts): string {
  return JSON.stringify(laidOut(value, placeOf(path, layouts)), (_, item: unknown) =>
    item instanceof Map ? { map: spelledMembers(item as RawMap) } : item,
  )
}

const spelledMembers = (mapping: RawMap): readonly unknown[] =>
  [...mapping].map(([name, item]) => [name, item, spellingOf(mapping, name)])

/** Like `innerText`, with the names that lead to the value. */
export function spelledText(value: FileValue, top: string, layouts: Layouts): string {
  const way = wayTo(value.path, top, layouts)
  return JSON.stringify([way.map(({ name }) => name), spellingsOn(way)]) + innerText(value, layouts)
}

export function isSameLayout(one: Layout, other: Layout | undefined): boolean {
  if (other === undefined) return false
  return one === other || canonicalText(layoutValue(one)) === canonicalText(layoutValue(other))
}

/** Reports whether readers get the file's own settings alike from both. */
export function deliversAlike(
  { top, values, folders }: ImportedFile,
  one: Layouts,
  other: Layouts,
): boolean {
  if (
    one.size === other.size &&
    [...one].every(([path, layout]) => isSameLayout(layout, other.get(path)))
  )
    return true
  return (
    [...folders].every(
      ([path, { members }]) =>
        !isReordered(
          placeOf(path, one).sort(members.keys()),
          placeOf(path, other).sort(members.keys()),
        ),
    ) && values.every((value) => spelledText(value, top, one) === spelledText(value, top, other))
  )
}
