/** Finds the secrets that a pull would remove from the files, and the settings that it cannot write without a secret. */
import { foldersOver } from '../../../base/folders-over.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { listOfPart } from '../../../domain/formats/index.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import type { FileDivergence } from '../compare/verdicts.js'
import { plainOf } from '../read/read-settings.js'
import { isStructured } from '../secrets/secrets.js'
import { fieldsOf } from '../secrets/split-secrets.js'

/** The cluster's values by path. One is undefined if it was deleted, or if no identity opens it. */
type Opened = ReadonlyMap<string, Json | undefined>

export const isClosed = ({ item }: FileDivergence, values: Opened): boolean =>
  item.before !== undefined && values.get(item.path) === undefined

/**
 * Returns the paths that cannot be pulled: the secrets that no identity opens, and all that needs one of them. The plain
 * fields of a list need none while each item keeps the secrets that it has in the file.
 */
export function findStaying(
  divergences: readonly FileDivergence[],
  values: Opened,
): ReadonlySet<string> {
  const closed = new Set(divergences.filter((one) => isClosed(one, values)))
  const byList = groupedBy(divergences, ({ item }) => listOfPart(item.path) ?? item.path)
  // With only some of its new secrets, a list could have a gap, or give one item the secret of another.
  const needsSecret = (one: FileDivergence): boolean =>
    one.item.before?.kind === 'sealed' && (one.item.after === undefined || !closed.has(one))
  const blocked = new Set(
    [...byList].flatMap(([list, its]) =>
      its.some((one) => closed.has(one)) && its.some(needsSecret) ? list : [],
    ),
  )
  const stays = (one: FileDivergence): boolean =>
    closed.has(one) || foldersOver(one.item.path).some((above) => blocked.has(above))
  return new Set(divergences.filter(stays).map(({ item }) => item.path))
}

/** The files may have the only copy of these that their author can read. `sealed` are the paths that were secrets. */
export function findLostSecrets(
  divergences: readonly FileDivergence[],
  values: Opened,
  sealed: ReadonlySet<string>,
): ReadonlySet<string> {
  // The path of a list's secret changes with the other fields of its item, so the secret may only have moved.
  const arriving = new Set(
    divergences.flatMap(({ item: { path } }) => {
      const list = listOfPart(path)
      const value = values.get(path) ?? null
      return list === undefined
        ? fieldsOf(path, value).map((field) => canonicalText([path, field.value]))
        : canonicalText([list, value])
    }),
  )
  const isLost = ({ item: { path, before, after } }: FileDivergence): boolean => {
    // Any field of a value that is sealed whole may be a secret.
    if (before !== undefined)
      return (
        values.get(path) !== undefined &&
        isStructured(after) &&
        (before.kind === 'sealed' || sealed.has(path))
      )
    const list = listOfPart(path)
    if (list === undefined) return sealed.has(path)
    return !arriving.has(canonicalText([list, plainOf(after) ?? null]))
  }
  return new Set(divergences.filter(isLost).map(({ item }) => item.path))
}
