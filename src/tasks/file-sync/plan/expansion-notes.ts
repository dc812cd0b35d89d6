/**
 * `A="${B}"` and `A='${B}'` store the same value. So an import says in its reason which of the two the file has, and
 * `pull` writes the same into other copies. A layout cannot hold this: released readers ignore one with a new field.
 */
import { expansionsIn } from '../../../domain/formats/index.js'
import type { DiffView } from '../../../domain/queries/index.js'
import { plainOf } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'

const notesMax = 100
const noteLengthMax = 300

const startOf = (path: string): string => `At ${path}, the imported file expands `

/** A sealed or masked value gets no note, which would quote a part of it. */
export function expansionNotes(
  writes: readonly DiffView[],
  settings: readonly Setting[],
): readonly string[] {
  const values = new Map(writes.map(({ path, after }) => [path, plainOf(after)]))
  return settings
    .flatMap(({ path, spellings, value }) => {
      const expands = values.get(path) === value ? spellings.at(-1)?.expands : undefined
      return expands === undefined ? [] : startOf(path) + (expands.join(' ') || 'nothing')
    })
    .filter(({ length }) => length <= noteLengthMax)
    .slice(0, notesMax)
}

export function notedExpansions(reason: string, path: string): readonly string[] | undefined {
  const note = reason.split('\n').find((line) => line.startsWith(startOf(path)))
  return note === undefined ? undefined : expansionsIn(note.slice(startOf(path).length))
}
