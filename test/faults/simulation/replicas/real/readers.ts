/** The real level's services and readers, and what each can give its program, as docs/reference/delivery.md says. */
import type { Settings } from '../sim-log.js'

export interface Reader {
  /** Without it, the reader has no key and no identity. */
  readonly service?: string
  readonly prefix: string
  readonly way: 'exec' | 'env file' | 'json file' | 'library'
  readonly isCanary?: boolean
  readonly isSharing?: boolean
}

export const services = ['shop', 'payments', 'mail', 'search']
export const folderOf = (service: string): string => `/prod/${service}/`
export const sharedFolder = folderOf('shared')
export const firstScopeOf = (service: string): readonly string[] =>
  [folderOf(service), sharedFolder].map((folder) => `${folder}**`).sort()
export const prefixesOf = ({ prefix, isSharing }: Reader): readonly string[] =>
  isSharing ? [prefix, sharedFolder] : [prefix]
export const readers = {
  shop: { service: 'shop', prefix: folderOf('shop'), way: 'exec' },
  payments: { service: 'payments', prefix: folderOf('payments'), way: 'json file' },
  mail: { service: 'mail', prefix: folderOf('mail'), way: 'env file' },
  search: { service: 'search', prefix: folderOf('search'), way: 'library' },
  keyless: { prefix: folderOf('shop'), way: 'exec' },
} as const

/** Each service gets this setting first and never loses it, so it always has something to start with. */
export const firstName = 'PORT'
export const usualNames = [firstName, 'limit', 'db/host', 'vault/key']
/** No variable has the first name, the next two clash with `db/host`, and `exec` refuses the last. */
export const awkwardNames = (service: string): readonly string[] =>
  ['2FA_ISSUER', 'db', 'db_host'].concat(service === 'shop' ? 'NODE_OPTIONS' : [])
/** Its value in a history is the order of the names, with commas between them. */
export const isLayout = (path: string): boolean => path.endsWith('/~layout')

/** Stands for a secret that the library holds and cannot open. */
export const unopened = '(sealed)'
/** What is stored names its path, so that a reader cannot mix up two values of one change unnoticed. */
export const storedText = (path: string, value: string): string => value + path

const hasVariables = ({ way }: Reader): boolean => way === 'exec' || way === 'env file'

const isShared = (path: string): boolean => path.startsWith(sharedFolder)
const restOf = ({ prefix }: Reader, path: string): string =>
  path.slice((isShared(path) ? sharedFolder : prefix).length)

/** The path that has the same name under the reader's other prefix. */
export const twinFor = (reader: Reader, path: string): string =>
  (isShared(path) ? reader.prefix : sharedFolder) + restOf(reader, path)

export function nameOf(reader: Reader, path: string): string {
  const name = restOf(reader, path)
  return hasVariables(reader) ? name.replace(/[/.-]/g, '_') : name
}

export function givenText(path: string, value: string): string {
  if (value === 'null') return value
  if (value.startsWith('foreign')) return unopened
  return (value.startsWith('binary') ? '\ufffd' : '') + storedText(path, value)
}

export function canDeliver(reader: Reader, settings: Settings): boolean {
  const flat = (path: string): string => nameOf({ ...reader, way: 'exec' }, path)
  for (const a of settings.keys()) {
    const others = [...settings.keys()].filter((b) => isShared(a) !== isShared(b))
    if (others.some((b) => flat(a) === flat(b) || b.startsWith(`${twinFor(reader, a)}/`)))
      return false
  }
  const clashes = (a: string): boolean =>
    [...settings.keys()].some(
      (b) => a !== b && (b.startsWith(`${a}/`) || nameOf(reader, a) === nameOf(reader, b)),
    )
  const fits = (name: string, value: string): boolean =>
    !/^(foreign|binary)/.test(value) &&
    (!hasVariables(reader) || (value !== 'null' && !/^(\d|NODE_OPTIONS)/.test(name)))
  return (
    reader.way === 'library' ||
    [...settings].every(([path, value]) => fits(nameOf(reader, path), value) && !clashes(path))
  )
}
