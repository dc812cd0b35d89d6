/** Derives from one new name what the records, folders and globs of a service are called afterwards. */
import { isId, isSystemPath, type Glob, type Id } from '../../core/approval/index.js'
import { usage } from '../../base/failures.js'
import type { NameSubstitution } from './documents.js'
import { overlapsFolder, type Holdings } from './holdings.js'

export class NewNames {
  readonly ids: ReadonlyMap<Id, Id>
  /** Only a folder that is named after the service moves. */
  readonly folders: ReadonlyMap<string, string>
  readonly from: string
  readonly to: string

  constructor(
    { name, records, folders }: Pick<Holdings, 'name' | 'records' | 'folders'>,
    to: string,
  ) {
    // A prefix, or a row such as `payments/shop`, ends with the name.
    this.from = name.split('/').findLast((segment) => segment !== '') ?? name
    this.to = to
    this.ids = new Map(
      records.map(({ name: id, prefixes: [prefix = ''] }) => {
        const otherwise = records.length === 1 ? to : `${to}-${prefix.split('/')[1] ?? ''}`
        return [id, this.inName(id) === id ? otherwise : this.inName(id)]
      }),
    )
    const invalid = [to, ...this.ids.values()].find((id): boolean => !isId(id))
    if (invalid !== undefined || to === this.from) {
      throw usage(
        `${invalid ?? to} cannot be the new name.`,
        'Choose another, of lower-case letters, digits and dashes.',
      )
    }
    const moves = folders.map((folder) => [folder, this.#inSegments(folder, folder)] as const)
    this.folders = new Map(moves.filter(([before, after]) => before !== after))
  }

  /** Turns `shop-staging` into `store-staging`, and leaves `workshop` alone. */
  inName(name: string): string {
    return `-${name}-`.replace(`-${this.from}-`, `-${this.to}-`).slice(1, -1)
  }

  /** Returns a path or glob as it is, unless it spells out the name of a folder or record that moves. */
  inGlob(glob: Glob): Glob {
    if (isSystemPath(glob))
      return glob.replace(/(?<=^\/sys\/(?:people|services)\/).*/, (id) => this.ids.get(id) ?? id)
    const folders = [...this.folders.keys()]
    const folder = folders.find(
      (one) => `${glob}/`.startsWith(one) || (glob.includes('*') && overlapsFolder(glob, one)),
    )
    return folder === undefined ? glob : this.#inSegments(glob, folder)
  }

  /** A glob with a wildcard above the folder may also stand for other folders, so it stays beside the new one. */
  get substitution(): NameSubstitution {
    return {
      id: (id) => [this.ids.get(id) ?? id],
      glob: (glob) => {
        const isOwn = [...this.folders.keys()].some((folder) => `${glob}/`.startsWith(folder))
        return [...new Set([this.inGlob(glob), ...(isOwn ? [] : [glob])])]
      },
    }
  }

  /** Adds the new name beside the old one. A field with room for only one gets the new name. */
  get both(): NameSubstitution {
    return { id: (id) => [this.ids.get(id) ?? id, id], glob: (glob) => [this.inGlob(glob), glob] }
  }

  #inSegments(text: string, folder: string): string {
    const segments = text.split('/')
    const at = segments.lastIndexOf(this.from, folder.split('/').lastIndexOf(this.from))
    return at < 0 ? text : segments.with(at, this.to).join('/')
  }
}
