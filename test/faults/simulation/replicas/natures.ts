/** What values do to a program. Each begins with the name of its nature, as `harmful-7` does. */
import { refuseClashes } from '../../../../src/domain/formats/settings/several-prefixes.js'
import { Undeliverable } from '../../../../src/domain/formats/settings/undeliverable.js'
import type { Settings, Writes } from './sim-log.js'
import type { Level, Write } from './vocabulary.js'

/**
 * A check refuses `named` by its path, `vague` without saying why, and `clashing` if there are two. A reload fails with
 * `rejected`, the program fails with `harmful`, and with `cutting` its host no longer reaches the cluster.
 * At the real level, a `secret` is sealed for its service and a `foreign` one for another. A `binary` one is not UTF-8.
 */
export const natures = {
  virtual: ['named', 'vague', 'clashing', 'rejected', 'harmful', 'cutting'],
  real: ['null', 'secret', 'foreign', 'binary'],
} as const
export type Nature = (typeof natures)[Level][number]

export const prefix = '/shop/'
/** The check refuses its deletion. */
const required = `${prefix}a`
export const paths = [required, ...['b', 'c', 'd', 'e'].map((name) => prefix + name)]

export const sharedPrefix = '/shared/'
/** The path that has the same name under the other prefix. */
export const twinOf = (path: string): string =>
  path.startsWith(prefix) ? path.replace(prefix, sharedPrefix) : path.replace(sharedPrefix, prefix)
const allPaths = [...paths, ...paths.map(twinOf)]

const pathsWith = (writes: Writes, nature: Nature): readonly string[] =>
  allPaths.filter((path) => writes.get(path)?.startsWith(nature) === true)

export const has = (writes: Writes | undefined, ...some: Nature[]): boolean =>
  writes !== undefined && some.some((nature) => pathsWith(writes, nature).length > 0)

export function refuses(settings: Settings): readonly string[] | Undeliverable | null {
  try {
    refuseClashes([prefix, sharedPrefix], settings)
  } catch (thrown) {
    if (thrown instanceof Undeliverable) return thrown
    throw thrown
  }
  if (!settings.has(required)) return [required]
  if (has(settings, 'named')) return pathsWith(settings, 'named').slice(0, 1)
  const clashing = pathsWith(settings, 'clashing')
  if (clashing.length > 1) return clashing.slice(0, 2)
  return has(settings, 'vague') ? [] : null
}

/** A harmful value can be taken: it is for the nodes or for people to roll that back. */
export const canTake = (settings: Settings): boolean =>
  refuses(settings) === null && !has(settings, 'rejected', 'cutting')

export const textOf = (writes: Writes | undefined): string =>
  Array.from(
    writes ?? [],
    ([path, value]) => `${path.replace(/^\/(prod\/|shop\/)?/, '')}=${value ?? ''}`,
  )
    .sort()
    .join(' ')

export const textOfWrite = ({ kind, writes, isStaged, isDraft, lastsMs = 0 }: Write): string =>
  `${isStaged ? 'staged ' : ''}${lastsMs > 0 ? 'temporary ' : ''}${isDraft ? 'draft' : kind}: ${textOf(writes)}`

/** Reads what `textOf` writes at the real level, so that a story can become a fixed history. */
export const writesOf = (text: string): Writes =>
  new Map(
    text
      .split(' ')
      .map((one) => one.split('='))
      .map(([name = '', value = '']) => [`/prod/${name}`, value === '' ? null : value]),
  )
