/**
 * Tracks who changed what and when, for the risk features that a diff does not show. It serves both code and
 * configuration. Counts follow the training data of the shipped model, in which they include the change itself.
 */
import { log } from './portable-math.js'
import type { ChangeFeature, Features } from './features.js'

/** One file of a change, or one path of a configuration. */
export interface TouchedFile {
  readonly path: string
  /** The subsystem and the folder that contain the file. */
  readonly service: string
  readonly folder: string
  /** Counts of lines or values. A modified one counts as both added and removed. */
  readonly added: number
  readonly removed: number
  /** The number of lines or values before the change. */
  readonly size: number
}

interface TouchingChange {
  readonly author: string
  /** Milliseconds since the Unix epoch. */
  readonly at: number
  /** True for a rollback or a fix. */
  readonly restores: boolean
  readonly files: readonly TouchedFile[]
}

export type PastTouch = Pick<TouchingChange, 'author' | 'at'> & {
  readonly files: readonly Pick<TouchedFile, 'path' | 'service'>[]
}

interface FilePast {
  readonly authors: string[]
  changedAt: number
  revisions: number
}

interface AuthorPast {
  readonly touches: { readonly at: number; readonly files: number }[]
  touchedFiles: number
  readonly filesOfService: Map<string, number>
}

const dayMs = 24 * 60 * 60 * 1000

export class ChangeMemory {
  readonly #files = new Map<string, FilePast>()
  readonly #authors = new Map<string, AuthorPast>()

  /** Changes must be added in chronological order. */
  remember({ author, at, files }: PastTouch): void {
    const own: AuthorPast = this.#authors.get(author) ?? {
      touches: [],
      touchedFiles: 0,
      filesOfService: new Map(),
    }
    this.#authors.set(author, own)
    own.touches.push({ at, files: files.length })
    own.touchedFiles += files.length
    for (const { path, service } of files) {
      let file = this.#files.get(path)
      if (file === undefined) {
        file = { authors: [], changedAt: at, revisions: 0 }
        this.#files.set(path, file)
      }
      if (!file.authors.includes(author)) {
        file.authors.push(author)
        own.filesOfService.set(service, (own.filesOfService.get(service) ?? 0) + 1)
      }
      file.changedAt = at
      file.revisions += 1
    }
  }

  featuresOf({ author, at, restores, files }: TouchingChange): Features<ChangeFeature> {
    const { services, folders, spread, added, removed, size } = shapeOf(files)
    const own = this.#authors.get(author)
    const authors = new Set([author])
    const authorsMax = this.#authors.size + (own === undefined ? 1 : 0)
    const daysSince = (then: number): number => Math.max(0, at - then) / dayMs
    let idleDays = 0
    let revisions = files.length
    let known = 0
    for (const { path } of files) {
      const past = this.#files.get(path)
      // A new file has an age of zero, as in the training data.
      if (past === undefined) continue
      if (authors.size < authorsMax) for (const one of past.authors) authors.add(one)
      if (past.authors.includes(author)) known += 1
      idleDays += daysSince(past.changedAt)
      revisions += past.revisions
    }
    // This runs for every past change in every analysis, and spreading an object takes several times as long.
    return {
      folders,
      files: files.length,
      spread,
      added,
      removed,
      size,
      services: services.size,
      restores: restores ? 1 : 0,
      authors: authors.size,
      idleDays: idleDays / Math.max(1, files.length),
      revisions,
      experience: (own?.touchedFiles ?? 0) + files.length,
      recentExperience: (own?.touches ?? []).reduce(
        (sum, then) => sum + then.files / (1 + daysSince(then.at)),
        files.length,
      ),
      // Count the files that the author already knows in these services, plus the new ones in this change.
      localExperience: [...services].reduce(
        (sum, service) => sum + (own?.filesOfService.get(service) ?? 0),
        files.length - known,
      ),
    }
  }
}

/** The features that do not depend on history. */
interface Shape {
  readonly services: ReadonlySet<string>
  readonly folders: number
  readonly spread: number
  readonly added: number
  readonly removed: number
  readonly size: number
}

/** Cached, because retraining on the same history passes in the same arrays. */
const shapes = new WeakMap<readonly TouchedFile[], Shape>()

function shapeOf(files: readonly TouchedFile[]): Shape {
  let shape = shapes.get(files)
  if (shape === undefined) {
    const total = (count: (file: TouchedFile) => number): number =>
      files.reduce((sum, file) => sum + count(file), 0)
    shape = {
      services: new Set(files.map(({ service }) => service)),
      folders: new Set(files.map(({ folder }) => folder)).size,
      spread: entropyOf(files.map(({ added, removed }) => added + removed)),
      added: total(({ added }) => added),
      removed: total(({ removed }) => removed),
      size: total(({ size }) => size),
    }
    shapes.set(files, shape)
  }
  return shape
}

/** Returns a change's spread over its files in bits: 0 for one file, log2 n for n equal shares (Hassan 2009). */
function entropyOf(amounts: readonly number[]): number {
  const total = amounts.reduce((sum, amount) => sum + amount, 0)
  return amounts.reduce((sum, amount) => {
    const share = amount / total
    return amount === 0 ? sum : sum - (share * log(share)) / Math.LN2
  }, 0)
}
