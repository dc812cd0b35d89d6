/** Finds the changes that a decision on a named one covers too. `show`, `inbox` and each decision ask here, so they agree. */
import { openStates, partOf, type Hex16 } from '../../core/approval/index.js'
import { ignoreFailure } from '../../base/failures.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import { changesAtOnce, readChange, type OpenChange } from '../../client/changes/index.js'
import { groupLinked, groupSameEdits } from '../../domain/promotions/index.js'
import type { Session } from '../session.js'

export type ReadChanges = (ids: readonly Hex16[]) => Promise<readonly OpenChange[]>

export interface Related {
  /** The changes whose ids claim that they belong together, in the order in which they take effect. */
  readonly claimed: readonly OpenChange[]
  /** The named ones among them, and those that are proven to belong with one of these. */
  readonly covered: readonly OpenChange[]
}

/** Each named change is in exactly one of the results. */
export async function findRelated(
  session: Session,
  named: readonly OpenChange[],
  read: ReadChanges,
  options: { readonly local?: boolean } = {},
): Promise<readonly Related[]> {
  const client = await session.client()
  const known = new Map(named.map((one) => [one.change.changeId, one]))
  const rows = new Map(
    named.map(({ change: { changeId, author } }) => [changeId, { changeId, author }]),
  )
  const authors = named.flatMap(({ change }) =>
    change.kind === 'config' || partOf(change.changeId) ? change.author : [],
  )
  for (const author of new Set(authors)) {
    const { value } = await client.listChanges({ author, states: openStates, ...options })
    for (const row of value) rows.set(row.changeId, row)
  }
  const groups = groupLinked([...rows.values()])
    .map((group) => group.map(({ changeId }) => changeId))
    .filter((group) => group.some((id) => known.has(id)))
  const unnamed = groups.flat().filter((id) => !known.has(id))
  for (const one of await read(unnamed)) known.set(one.change.changeId, one)
  const related: Related[] = []
  for (const group of groups) {
    const claimed = group.flatMap((id) => known.get(id) ?? [])
    related.push({ claimed, covered: await findCovered(session, named, claimed) })
  }
  return related
}

/** Reads one change with those that are related to it. */
export async function readRelated(
  session: Session,
  changeId: Hex16,
  options: Parameters<typeof readChange>[3] & { readonly local: boolean },
): Promise<Related & { readonly named: OpenChange }> {
  const client = await session.client()
  const readOne = (id: Hex16): Promise<OpenChange> => readChange(session, client, id, options)
  const named = await readOne(changeId)
  const read: ReadChanges = (ids) => mapInGroups(ids, readOne, changesAtOnce)
  const [related] = await findRelated(session, [named], read, { local: options.local })
  return { claimed: [named], covered: [named], ...related, named }
}

async function findCovered(
  session: Session,
  named: readonly OpenChange[],
  claimed: readonly OpenChange[],
): Promise<readonly OpenChange[]> {
  const covered = new Set(claimed.filter((one) => named.includes(one)))
  for (const one of [...covered]) {
    if (covered.size === claimed.length) break
    for (const other of await prove(session, one, claimed)) covered.add(other)
  }
  return claimed.filter((one) => covered.has(one))
}

async function prove(
  session: Session,
  named: OpenChange,
  claimed: readonly OpenChange[],
): Promise<readonly OpenChange[]> {
  if (partOf(named.change.changeId) === undefined)
    return groupSameEdits(claimed).find((group) => group.includes(named)) ?? []
  // Imported lazily, because few decisions need the plans of a retirement or a rename.
  const { proveParts } = await import('../../tasks/service-lifecycle/prove-parts.js')
  const { accessOf } = await import('../access.js')
  return (await proveParts(accessOf(session), named, claimed).catch(ignoreFailure)) ?? []
}

/** Tells of changes that only claim to belong with a named one. */
export function unprovenLines(
  { dirOption }: Session,
  unproven: readonly OpenChange[],
  word: string,
): readonly string[] {
  if (unproven.length === 0) return []
  const ids = unproven.map(({ change }) => shortId(change.changeId))
  return [
    `Not covered: ${ids.join(', ')}. The author has linked ${ids.length === 1 ? 'it' : 'them'}, but only the same edits in two known environments, or the exact parts of a retirement or rename, are signed without being named (docs/reference/deployments.md#what-one-decision-covers). To review the rest: countersign ${word} ${ids.join(' ')}${dirOption}`,
  ]
}
