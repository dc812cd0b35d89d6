/** Reads the current values for one review: each prefix once, and no more than the review's limits. */
import { isSystemPath, layoutPathsOver, type Path } from '../../../../core/approval/index.js'
import type { Steps } from '../../../../base/steps.js'
import type { ChangeScene } from '../../../../domain/queries/index.js'
import type { Json } from '../../../../core/signing/index.js'
import type { EntryContent } from '../../../../core/state-machine/index.js'
import { reviewedValuesMax, weightMax } from './limits.js'

export type StoredContents = ReadonlyMap<Path, EntryContent>

/** A flat format repeats the names above each leaf, so a small value can make a large file. */
export function flatWeightOf(value: Json, nameLength: number): number {
  if (typeof value !== 'object' || value === null) return nameLength + 16 + String(value).length
  let weight = nameLength
  for (const [name, item] of Object.entries(value))
    weight += flatWeightOf(item, nameLength + name.length + 1)
  return weight
}

export class StoredValues {
  /** True once something was left out. */
  isPartial = false
  readonly #scene: ChangeScene
  readonly #read = new Map<string, StoredContents | undefined>()
  #valuesLeft: number
  #weightLeft: number

  /** `share` is the part of the limits that it may use. */
  constructor(scene: ChangeScene, share: number) {
    this.#valuesLeft = share * reviewedValuesMax
    this.#weightLeft = share * weightMax.review
    this.#scene = scene
  }

  /** Returns the values of a path or prefix with the layouts above it, or undefined if they are too many. */
  *at(from: string): Steps<StoredContents | undefined> {
    if (!this.#read.has(from)) this.#read.set(from, yield* this.#load(from))
    const contents = this.#read.get(from)
    this.isPartial ||= contents === undefined
    return contents
  }

  *#load(from: string): Steps<StoredContents | undefined> {
    const paths = from.endsWith('/')
      ? yield* this.#scene.pathsUnder(from, this.#valuesLeft)
      : [from]
    this.#valuesLeft -= paths?.length ?? this.#valuesLeft
    if (paths === undefined) return undefined
    const contents = new Map<Path, EntryContent>()
    for (const path of [...layoutPathsOver(from), ...paths]) {
      if (this.#weightLeft < 0) return undefined
      const content = isSystemPath(path) ? undefined : this.#scene.contentAt(path)
      if (content === undefined) continue
      contents.set(path, content)
      const weight = flatWeightOf(content.kind === 'sealed' ? content.ciphertext : content.value, 0)
      this.#weightLeft -= weight
      yield weight
    }
    return contents
  }
}
