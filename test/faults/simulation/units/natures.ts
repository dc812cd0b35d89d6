/** What values do to a simulated program. Each begins with the name of its nature, as `harmful-7` does. */
import type { Settings, Writes } from './sim-log.js'

/**
 * A check refuses `named` by its path, `vague` without saying why, and `clashing` if there are two. A reload fails with
 * `rejected`, the program fails with `harmful`, and with `cutting` its host no longer reaches the cluster.
 */
export const natures = ['named', 'vague', 'clashing', 'rejected', 'harmful', 'cutting'] as const
export type Nature = (typeof natures)[number]

export const prefix = '/shop/'
/** The check refuses its deletion. */
const required = `${prefix}a`
export const paths = [required, ...['b', 'c', 'd', 'e'].map((name) => prefix + name)]

const pathsWith = (writes: Writes, nature: Nature): readonly string[] =>
  paths.filter((path) => writes.get(path)?.startsWith(nature) === true)

export const has = (writes: Writes | undefined, ...some: Nature[]): boolean =>
  writes !== undefined && some.some((nature) => pathsWith(writes, nature).length > 0)

export function refuses(settings: Settings): readonly string[] | null {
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
  Array.from(writes ?? [], ([path, value]) => `${path.slice(prefix.length)}=${value ?? ''}`)
    .sort()
    .join(' ')
