/** Finds the settings, and the fields inside them, that an author names on the command line. */
import { nameOfSegment, partsName } from '../../../core/approval/index.js'
import { usage } from '../../../base/failures.js'
import { fieldPathOf, gapsIn } from '../../../domain/formats/index.js'
import type { CountersignClient } from '../../../client/api/index.js'
import type { FileComparison } from '../compare/compare-files.js'
import { readActive } from './read-settings.js'
import type { Setting } from './setting.js'
import { shapeFiles } from './shape-settings.js'
import { fieldsOf, type Field } from '../secrets/split-secrets.js'

/** Returns paths of settings or of fields. It refuses a misspelt name, which would leave a secret in plain text. */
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
  // Naming a line of a sealed mapping must not publish its other lines.
  const spellings = shapeFiles(read, entries).flatMap((setting) =>
    spellingsOf(setting, ({ path }) =>
      sealed.has(setting.path) && !Array.isArray(setting.value) ? setting.path : path,
    ),
  )
  return new Set(names.map((name) => findPath(fieldPathOf(name), below, spellings)))
}

/** Replaces the path of each field that is a part of `shaped` with that of the part. */
export function withDigests(
  paths: Iterable<string>,
  shaped: readonly Setting[],
): ReadonlySet<string> {
  const parts = new Map(shaped.map(({ path }) => [fieldPathOf(path), path]))
  return new Set(Array.from(paths, (path) => parts.get(path) ?? path))
}

/** Returns the prefix, value or part that a name means. A field that is no part stands for its whole value. */
export function findCompared(
  name: string,
  below: string,
  { settings, entries }: ComparedSettings,
): string {
  const paths = [...settings, ...entries].map(({ path }) => path)
  const place = pathsOfName(name, below).find((one) =>
    paths.some((path) => `${path}/`.startsWith(one.replace(/\/?$/, '/'))),
  )
  if (place !== undefined) return place
  const spellings = settings.flatMap((setting) => {
    const gaps = gapsIn(setting.path, setting.value)
    const parts = new Map(gaps.map(({ path }) => [fieldPathOf(path), path]))
    return spellingsOf(setting, ({ path }) => parts.get(path) ?? setting.path)
  })
  return findPath(name, below, [...spellings, ...paths.map((path) => ({ spelled: path, path }))])
}

export type ComparedSettings = Pick<FileComparison, 'settings' | 'entries'>

interface Spelling {
  readonly spelled: string
  readonly path: string
}

function spellingsOf(
  { path: list, value }: Setting,
  pathOf: (field: Field) => string,
): readonly Spelling[] {
  const ofFields = fieldsOf(list, value).flatMap((field) => {
    const byName = field.path.replace(`/${partsName}/`, '/')
    const byIndex = [list, ...field.place].join('/')
    return [field.path, byName, byName.replace(/\/value$/, ''), byIndex].map((spelled) => ({
      spelled,
      path: pathOf(field),
    }))
  })
  return [{ spelled: list, path: list }, ...ofFields]
}

const pathsOfName = (name: string, below: string): readonly string[] =>
  name.startsWith('/') ? [name] : [below + name, below + name.replaceAll('.', '/')]

function findPath(name: string, below: string, spellings: readonly Spelling[]): string {
  const wanted = pathsOfName(name, below)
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

/** A flat file has `db_password` for `db/password`, and `hosts[0].key` for a field of a list. */
const flattened = (path: string): string =>
  path
    .split('/')
    .map(nameOfSegment)
    .join('/')
    .replaceAll(']', '')
    .replace(/[-./: []/g, '_')
