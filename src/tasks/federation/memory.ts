/**
 * What a running courier keeps between two looks, so that their calls do not grow with the history of the followed
 * cluster. It only saves calls: a courier that has lost it takes the same steps.
 */
import { epochPath, type Hex16, type Path } from '../../core/approval/index.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import type { Followed, FederationRoute } from './followed.js'
import { isPending, type Surveyed } from './surveyed.js'

/** Under each prefix, this many changes are listed at every look. Older ones are listed again only after `relist`. */
export const newestMax = 200

const states = ['ACTIVE', 'ROLLED_BACK'] as const

interface Kept {
  readonly surveyed: Surveyed
  /** Later changes there had written all its paths. */
  readonly isOverwritten: boolean
}

export class CourierMemory {
  /** By prefix. */
  readonly #listed = new Map<Path, Map<Hex16, ChangeSummary>>()
  readonly #newest = new Map<Path, ReadonlySet<Hex16>>()
  readonly #kept = new Map<Hex16, Kept>()
  #basis = ''

  /** Forgets everything if the document has changed, or if a restore may have lost local proposals. */
  async check({ here }: FederationRoute, { modRevision }: Followed): Promise<void> {
    const [epoch] = (await here.history(epochPath, { limit: 1 })).value
    const basis = JSON.stringify([modRevision, epoch?.content])
    if (basis === this.#basis) return
    this.#basis = basis
    this.#listed.clear()
    this.#kept.clear()
  }

  /** Makes the next look list all changes, and examine all that are not finished. */
  relist(): void {
    this.#listed.clear()
    for (const [changeId, kept] of this.#kept) if (!isFinished(kept)) this.#kept.delete(changeId)
  }

  /** Returns the changes under a prefix that have taken effect there. */
  async list({ there }: FederationRoute, prefix: Path): Promise<readonly ChangeSummary[]> {
    const read = async (most?: { readonly limit: number }): Promise<readonly ChangeSummary[]> =>
      (await there.listChanges({ states, prefix, ...most })).value
    const known = this.#listed.get(prefix) ?? new Map<Hex16, ChangeSummary>()
    let found = known.size > 0 ? await read({ limit: newestMax }) : await read()
    // After a long gap, more may have come than one look covers.
    if (known.size > 0 && !known.has(found.at(-1)?.changeId ?? '')) found = await read()
    for (const change of found) known.set(change.changeId, change)
    this.#listed.set(prefix, known)
    this.#newest.set(prefix, new Set(found.slice(0, newestMax).map(({ changeId }) => changeId)))
    return [...known.values()]
  }

  /** Returns the result of an earlier look, if that still holds. */
  recall({ changeId, state }: ChangeSummary, isOverwritten: boolean): Surveyed | undefined {
    const kept = this.#kept.get(changeId)
    if (kept?.surveyed.there.state === state && kept.isOverwritten === isOverwritten)
      return kept.surveyed
    this.#kept.delete(changeId)
    return undefined
  }

  /** A change for which anything waits is examined at every look, however old it is. */
  keep(surveyed: Surveyed, isOverwritten: boolean): void {
    if (isPending(surveyed)) return
    const kept = { surveyed, isOverwritten }
    const isNew = [...this.#newest.values()].some((ids) => ids.has(surveyed.there.changeId))
    if (isFinished(kept) || !isNew) this.#kept.set(surveyed.there.changeId, kept)
  }
}

/** Only a rollback there can give the courier more to do about such a change. */
function isFinished({ surveyed: { there, here }, isOverwritten }: Kept): boolean {
  return here.state !== undefined || there.state !== 'ACTIVE' || isOverwritten
}
