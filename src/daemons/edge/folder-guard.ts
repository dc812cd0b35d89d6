/** The data folder keeps every value that the copy has seen, also one that is restricted or redacted later. */
import { statSync } from 'node:fs'
import type { WatchBatch } from '../../server/node/ports/index.js'
import { writesReaders, type View } from './view.js'

/** Reports once that every user of the machine can read the folder, though the cluster hides something from them. */
export class FolderGuard {
  readonly #directory: string
  readonly #exposed: () => void
  #hasWarned = false

  constructor(directory: string, exposed: () => void) {
    this.#directory = directory
    this.#exposed = exposed
  }

  check(view: View): void {
    if (this.#hasWarned || view.filterFor(null).seesAll || !this.#isOpen()) return
    this.#hasWarned = true
    this.#exposed()
  }

  activated(view: View, batches: readonly WatchBatch[]): void {
    if (batches.some(writesReaders)) this.check(view)
  }

  #isOpen(): boolean {
    try {
      return process.platform !== 'win32' && (statSync(this.#directory).mode & 0o001) !== 0
    } catch {
      // The store reports a folder that cannot be used.
      return false
    }
  }
}
