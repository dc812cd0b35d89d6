/** Finds the secrets that a pull would remove from the files, which may have the only copy that their author can read. */
import { listOfPart } from '../../../domain/formats/index.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import type { Divergence } from '../compare/verdicts.js'
import { plainOf } from '../read/read-settings.js'

/** `open` gives the cluster's value, or undefined if no identity opens it. `sealed` are the paths that were secrets. */
export async function findLostSecrets(
  divergences: readonly Divergence[],
  sealed: ReadonlySet<string>,
  open: (one: Divergence) => Promise<Json | undefined>,
): Promise<ReadonlySet<string>> {
  const closedLists = new Set<string>()
  // The path of a list's secret changes with the other fields of its item, so the secret may only have moved.
  const arriving = new Set<string>()
  for (const one of divergences) {
    const list = listOfPart(one.item.path)
    if (list === undefined || one.item.before === undefined) continue
    const value = await open(one)
    if (value === undefined) closedLists.add(list)
    else arriving.add(canonicalText([list, value]))
  }
  const isLost = ({ item: { path, before, after } }: Divergence): boolean => {
    if (before !== undefined) return false
    const list = listOfPart(path)
    if (list === undefined) return sealed.has(path)
    // A list with a secret that cannot be opened is not pulled at all.
    return !closedLists.has(list) && !arriving.has(canonicalText([list, plainOf(after) ?? null]))
  }
  return new Set(divergences.filter(isLost).map(({ item }) => item.path))
}
