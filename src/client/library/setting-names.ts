/** Finds a setting by the name that it has in an imported file. `import` escapes names, and stores a mapping as a folder. */
import {
  isLayoutPath,
  isPath,
  parseLayout,
  placeOf,
  segmentsOfName,
  stepsTo,
  type Layout,
  type LayoutPlace,
  type Layouts,
} from '../../core/approval/index.js'
import { hasPlaceholder, joinParts } from '../../domain/formats/settings/sealed-parts.js'
import { isEmptyMapping, jsonOf, layoutPathsOver } from '../../domain/formats/settings/tree.js'
import type { Json } from '../../core/signing/index.js'
import type { VersionedValue } from '../replica/index.js'
import { joinedTreeOf } from '../../domain/formats/settings/several-prefixes.js'

export interface ValuesView extends Iterable<readonly [string, VersionedValue]> {
  readonly revision: number
  get(path: string): VersionedValue | undefined
}

/** A name may come from a request, and the search takes quadratic time in the number of its slashes. */
const searchedPartsMax = 64

/** It holds for one state of the values, so that a flag costs no pass over all of them. */
export class SettingNames {
  readonly revision: number
  readonly #values: ValuesView
  readonly #mappings = new Map<string, VersionedValue | undefined>()
  readonly #joined = new WeakMap<VersionedValue, VersionedValue>()
  readonly #layouts = new WeakMap<VersionedValue, Layout | undefined>()
  #folders: ReadonlyMap<string, readonly string[]> | undefined

  constructor(values: ValuesView) {
    this.revision = values.revision
    this.#values = values
  }

  /** `spelled` begins with a slash, and has names or segments. A valid path stays as it is. */
  pathOf(spelled: string): string {
    if (this.#values.get(spelled) !== undefined) return spelled
    const parts = spelled.split('/')
    if (isPath(spelled)) return spelled
    const found = parts.length > searchedPartsMax ? undefined : this.#search('', parts.slice(1))
    return found ?? parts.flatMap((part) => (part === '' ? part : segmentsOfName(part))).join('/')
  }

  /** The reverse of {@link pathOf}: the name of `path` under `folder`, which has no final slash. */
  nameOf(folder: string, path: string): string {
    const layouts = this.#layoutsOver(path)
    return stepsTo(path, folder, placeOf(folder, layouts), layouts)
      .map(({ name }) => name)
      .join('/')
  }

  placeOf(path: string): LayoutPlace {
    return placeOf(path, this.#layoutsOver(path))
  }

  /** True for a value, and for a folder that has one. */
  isStored(path: string): boolean {
    return this.#values.get(path) !== undefined || this.#pathsIn(path).length > 0
  }

  /** Returns a value with its parts in it. They stay sealed, as the secrets of a folder do. */
  valueAt(path: string): VersionedValue | undefined {
    const stored = this.#values.get(path)
    if (isEmptyMapping(stored?.value) && !this.#pathsIn(path).every(isLayoutPath)) return undefined
    if (stored === undefined || !hasPlaceholder(stored.value)) return stored
    const joined = this.#joined.get(stored) ?? {
      ...stored,
      value: joinParts(path, stored.value, (part) => this.#values.get(part)?.value),
    }
    this.#joined.set(stored, joined)
    return joined
  }

  /** Returns the values in these folders as one object. If they form no tree, `onFault` is called once. */
  mappingAt(
    folders: readonly string[],
    onFault: (thrown: unknown) => void,
  ): VersionedValue | undefined {
    const key = folders.join()
    const paths = folders.flatMap((folder) => this.#pathsIn(folder))
    if (paths.length === 0 || this.#mappings.has(key)) return this.#mappings.get(key)
    const entries = [...folders.flatMap((folder) => layoutPathsOver(folder)), ...paths].flatMap(
      (path): [string, Json][] => {
        const stored = this.#values.get(path)
        return stored === undefined ? [] : [[path, stored.value]]
      },
    )
    let mapping: VersionedValue | undefined
    try {
      const value = jsonOf(
        joinedTreeOf(
          folders.map((folder) => `${folder}/`),
          new Map(entries),
        ),
      )
      if (!paths.every(isLayoutPath)) mapping = { value, revision: this.revision }
    } catch (thrown) {
      onFault(thrown)
    }
    this.#mappings.set(key, mapping)
    return mapping
  }

  /** A slash separates two names, or is part of one such as `GET /orders`. Only the stored paths tell which. */
  #search(folder: string, parts: readonly string[]): string | undefined {
    if (parts.length === 0) return folder
    for (let count = 1; count <= parts.length; count += 1) {
      const [segment = '', ...more] = segmentsOfName(parts.slice(0, count).join('/'))
      const path = `${folder}/${segment}`
      const found =
        this.isStored(path) && more.length === 0
          ? this.#search(path, parts.slice(count))
          : undefined
      if (found !== undefined) return found
    }
    return undefined
  }

  #layoutsOver(path: string): Layouts {
    return new Map(
      layoutPathsOver(path).flatMap((at) => {
        const stored = this.#values.get(at)
        if (stored === undefined) return []
        if (!this.#layouts.has(stored)) this.#layouts.set(stored, parseLayout(stored.value))
        const layout = this.#layouts.get(stored)
        return layout === undefined ? [] : [[at, layout] as const]
      }),
    )
  }

  #pathsIn(folder: string): readonly string[] {
    return (this.#folders ??= indexFolders(this.#values)).get(folder) ?? []
  }
}

function indexFolders(values: ValuesView): ReadonlyMap<string, readonly string[]> {
  const folders = new Map<string, string[]>()
  for (const [path] of values) {
    for (let end = path.indexOf('/', 1); end > 0; end = path.indexOf('/', end + 1)) {
      const known = folders.get(path.slice(0, end))
      if (known === undefined) folders.set(path.slice(0, end), [path])
      else known.push(path)
    }
  }
  return folders
}
