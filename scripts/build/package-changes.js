/**
 * Records what the build does to a package besides bundling it, for the bill of materials
 * (docs/decisions/001-dependencies.md). Packages ship as their authors made them, apart from what is declared here.
 */
import { readFileSync } from 'node:fs'
import { isInPackage, packageOf } from './bundled-packages.js'

export class PackageChanges {
  /** @type {Map<string, Set<string>>} The notes, by the file or folder that they are about. */
  #notes = new Map()
  /** @type {Map<string, string>} The text that each edited file must have when it enters a bundle. */
  #edited = new Map()

  /**
   * @param {string} file A file or folder of a package.
   * @param {string} note A sentence that says what differs from the published package.
   */
  declare(file, note) {
    this.#notes.set(file, (this.#notes.get(file) ?? new Set()).add(note))
  }

  /**
   * Puts a statement before the unchanged text of a file, and returns the result of a `transform` hook.
   * @param {string} file
   * @param {string} statement
   * @param {string} note
   */
  prepend(file, statement, note) {
    const code = statement + readFileSync(file, 'utf8')
    this.declare(file, note)
    this.#edited.set(file, code)
    return { code, map: null }
  }

  /**
   * Returns the sorted notes about a package. A file that no bundle contains does not count.
   * @param {string} folder
   * @param {ReadonlySet<string>} shipped The files and folders of packages that the build ships.
   * @returns {string[]}
   */
  notesOn(folder, shipped) {
    const notes = [...this.#notes]
      .filter(([file]) => shipped.has(file) && packageOf(file).folder === folder)
      .flatMap(([, each]) => [...each])
    return [...new Set(notes)].sort()
  }

  /** A plugin that must come last. It fails the build if another plugin has changed a package without declaring it. */
  guard = {
    name: 'refuse-undeclared-changes',
    transform: {
      filter: { id: /node_modules/ },
      handler: (code, file) => {
        if (!isInPackage(file)) return undefined
        if (code === (this.#edited.get(file) ?? readFileSync(file, 'utf8'))) return undefined
        throw new Error(`The build changes ${file} without declaring it in package-changes.js.`)
      },
    },
  }
}
