/** Finds the settings, and the fields inside them, that an author names on the command line. */
import { nameOfSegment, partsName } from '../../approval/index.js'
import { usage } from '../../base/failures.js'
import type { CountersignClient } from '../index.js'
import { readActive, type Setting } from './read-settings.js'
import { shapeFiles } from './shape-settings.js'
import { fieldsOf } from './split-secrets.js'

/** Returns paths of settings or of parts. It refuses a misspelt name, which would leave a secret in plain text. */
export async function findNamed(
  client: CountersignClient,
  names: readonly string[],
  below: string,
  read: readonly Setting[],
): Promise<ReadonlySet<string>> {
  if (names.length === 0) return new Set()
  const { entries } = await readActive(client, below, read)
  const sealed = new Set(
    entries.filter(({ content }) => content.kind === 'sealed').map(({ path }) => path),
  )
  const spellings = shapeFiles(read, entries).flatMap(({ path: list, value }) => [
    { spelled: list, path: list },
    ...fieldsOf(list, value).flatMap((field) => {
      // Naming a line of a sealed mapping must not publish its other lines.
      const path = sealed.has(list) && !Array.isArray(value) ? list : field.path
      const byName = field.path.replace(`/${partsName}/`, '/')
      const byIndex = [list, ...field.place].join('/')
      return [field.path, byName, byName.replace(/\/value$/, ''), byIndex].map((spelled) => ({
        spelled,
        path,
      }))
    }),
  ])
  const findPath = (name: string): string => {
    const wanted = [name, below + name, below + name.replaceAll('.', '/')]
    const exact = wanted.flatMap((one) => spellings.find(({ spelled }) => spelled === one) ?? [])[0]
    if (exact !== undefined) return exact.path
    const flat = wanted.map(flattened)
    const [path, other] = new Set(
      spellings.filter(({ spelled }) => flat.includes(flattened(spelled))).map((one) => one.path),
    )
    if (path !== undefined && other === undefined) return path
    throw usage(
      other === undefined
        ? `${name} names no setting of the files.`
        : `${name} may mean ${path} or ${other}.`,
      'Write it like SALT, auth.key, upstreams.bank.password or a whole path.',
    )
  }
  return new Set(names.map(findPath))
}

/** A flat file has `db_password` for `db/password`, and `hosts[0].key` for a field of a list. */
const flattened = (path: string): string =>
  path
    .split('/')
    .map(nameOfSegment)
    .join('/')
    .replaceAll(']', '')
    .replace(/[-./: []/g, '_')
