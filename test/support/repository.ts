import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

/** Searches upwards, because a test runs either from test/ or from dist/test/. */
function rootAbove(folder: string): string {
  return existsSync(path.join(folder, 'package.json')) ? folder : rootAbove(path.dirname(folder))
}

export const repositoryRoot = rootAbove(import.meta.dirname)

const made = new Set([
  'node_modules',
  'dist',
  'dist.next',
  'dist.old',
  '.tap',
  'site',
  '.fuzz',
  '.builds',
  '.git',
  '.countersign',
])

/** Files that Python and pip generate beside the client. */
const madeByPython = /^proto\/clients\/python\/(.*\/)?(__pycache__|build|\.?venv|[^/]*\.egg-info)\//

/** Returns the path of every file of the repository that is not generated, with `/` as the separator. */
export function repositoryFiles(): readonly string[] {
  return readdirSync(repositoryRoot, { withFileTypes: true })
    .filter((entry) => !made.has(entry.name))
    .flatMap((entry) =>
      entry.isDirectory()
        ? readdirSync(path.join(repositoryRoot, entry.name), {
            recursive: true,
            withFileTypes: true,
          })
            .filter((inner) => inner.isFile())
            .map((inner) => path.relative(repositoryRoot, path.join(inner.parentPath, inner.name)))
        : [entry.name],
    )
    .map((name) => name.split(path.sep).join('/'))
    .filter((name) => !madeByPython.test(name))
    .sort()
}

/** Returns the files whose paths begin with one of the places. Throws if a place has none, as after it has moved. */
export function repositoryFilesIn(...places: readonly string[]): readonly string[] {
  const all = repositoryFiles()
  return places.flatMap((place) => {
    const files = all.filter((file) => file.startsWith(place))
    if (files.length === 0) throw new Error(`The repository has no ${place}. Name its new place.`)
    return files
  })
}

export function readRepositoryFile(name: string): string {
  return readFileSync(path.join(repositoryRoot, name), 'utf8')
}

export function inRepository(name: string): boolean {
  return existsSync(path.join(repositoryRoot, name))
}
