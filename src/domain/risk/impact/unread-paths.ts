/** Finds new values that would reach nobody, as under a misspelt folder. */
import { isFolderGlob } from '../../../core/approval/index.js'
import { nearest } from '../../../base/nearest.js'
import type { Finding, Subject } from '../subject.js'
import type { Services } from './services.js'

const environmentOf = (path: string): string => path.slice(0, path.indexOf('/', 1) + 1)

/** It is only a note, because a program may read without having joined, and may not run at the moment. */
export function findUnreadPaths(
  { edits, consumers = [], limits = [] }: Pick<Subject, 'edits' | 'consumers' | 'limits'>,
  services: Services,
): readonly Finding[] {
  if (limits.includes('documents')) return []
  const folders = [...services.byName.values()].flatMap(({ reads }) =>
    reads.filter(isFolderGlob).map((glob) => glob.slice(0, -2)),
  )
  // Where no service is known, as under /sys/ or in a new cluster, every path would get the note.
  const environments = new Set(folders.map(environmentOf))
  const [first, ...more] = edits.filter(
    ({ path, before, after }) =>
      before === undefined &&
      after !== undefined &&
      environments.has(environmentOf(path)) &&
      services.readersOf(path).length === 0,
  )
  if (first === undefined) return []
  // Consumers are known for the whole change. One that no scope explains may watch just these paths.
  const readers = new Set(edits.flatMap(({ path }) => services.readersOf(path).map(nameOf)))
  if (consumers.some((name) => !readers.has(name))) return []
  const meant = nearestFolder(first.path, folders)
  return [
    {
      ruleId: 'impact.no-reader',
      severity: 'low',
      path: first.path,
      message: `no service reads this${more.length === 0 ? '' : ` and ${more.length} more of its new paths`}`,
      advice:
        meant === null
          ? 'Check the path. If its service is new, invite that.'
          : `Did you mean ${meant}? If its service is new, invite that.`,
    },
  ]
}

const nameOf = ({ name }: { readonly name: string }): string => name

/** The environment is left out of the comparison, since it would make all short names look alike. */
function nearestFolder(path: string, folders: readonly string[]): string | null {
  const environment = environmentOf(path)
  const names = folders
    .filter((folder) => folder.startsWith(environment))
    .map((folder) => folder.slice(environment.length))
  const [own = ''] = path.slice(environment.length).split('/')
  // With both slashes, two swapped letters of a short name are still near.
  const name = nearest(
    `/${own}/`,
    names.map((one) => `/${one}`),
  )
  return name === null ? null : environment + name.slice(1)
}
