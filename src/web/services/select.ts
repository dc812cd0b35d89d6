/** Chooses the rows and columns of the table of services. */
import { groupedBy } from '../../base/grouped-by.js'
import type { ServiceCell, ServiceList, ServiceRow } from '../../domain/queries/index.js'

/** `place` is a prefix, or one path. */
export const holdsPath = (place: string, path: string): boolean =>
  place.endsWith('/') ? path.startsWith(place) : path === place

export const readsPath = ({ reads }: ServiceCell, path: string): boolean =>
  reads.some((place) => holdsPath(place, path))

/** Each word must be a part of a name. One that begins with a slash is a path that the service reads, or its start. */
export function matchesSearch({ name, cells }: ServiceRow, text: string): boolean {
  const names = [name, ...cells.map(({ record }) => record)].join(' ').toLowerCase()
  const reads = (word: string): boolean =>
    cells.some((cell) => readsPath(cell, word) || cell.reads.some((one) => one.startsWith(word)))
  return text
    .split(/\s+/)
    .every((word) => (word.startsWith('/') ? reads(word) : names.includes(word.toLowerCase())))
}

/** More columns would be too narrow for a title. */
const columnsMax = 4

/** Returns the environments of each column. If there are too many, those with the fewest services share the last. */
export function columnsOf({ environments, services }: ServiceList): readonly (readonly string[])[] {
  if (environments.length <= columnsMax) return environments.map((name) => [name])
  const cells = groupedBy(
    services.flatMap((service) => service.cells),
    ({ environment }) => environment,
  )
  const sizeOf = (name: string): number => cells.get(name)?.length ?? 0
  const rest = environments.toSorted((a, b) => sizeOf(b) - sizeOf(a)).slice(columnsMax - 1)
  return [...environments.filter((name) => !rest.includes(name)).map((name) => [name]), rest]
}
