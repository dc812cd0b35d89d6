/** Reads all that was ever written or proposed at the path of a secret, and by whom. */
import type { Hex16, Hex32, Id, Ms, Path } from '../../core/approval/index.js'
import { ignoreFailure } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { EntryView } from '../../domain/queries/index.js'
import { openRevision } from '../../domain/changes/index.js'
import type { ClusterReads } from '../../client/changes/index.js'

export interface SecretVersion {
  readonly content: EntryView['content']
  /** The first who proposed this ciphertext. Absent for a plain value, and if the history does not name anybody. */
  readonly sealer?: { readonly by: Id; readonly at: Ms }
  /** The paths that the same proposal deletes, from which the secret may have moved here. */
  readonly deleted: readonly Path[]
}

export interface SecretHistory {
  readonly versions: readonly SecretVersion[]
  /** False if some of the history is restricted, or did not arrive. */
  readonly isComplete: boolean
}

interface Proposed extends SecretVersion {
  readonly path: Path
  readonly index: number
}

/** Its lists must have all paths of each change. */
export type HistoryClient = Pick<ClusterReads, 'history' | 'listChanges' | 'getChange'>

type Writes = Awaited<ReturnType<HistoryClient['history']>>

/** A node limits the concurrent requests of one caller. */
export const pathsAtOnce = 4

/** Asks for each path and change once. A read that fails, or is aborted by the signal, only makes the answer incomplete. */
export class SecretVersions {
  readonly #client: HistoryClient
  readonly #clusterId: Hex32
  readonly #read: { readonly signal: AbortSignal }
  /** The ids of all changes by their paths, or undefined if the list did not arrive. */
  readonly changesAt: Promise<ReadonlyMap<Path, readonly Hex16[]> | undefined>
  readonly #writes = new Map<Path, Promise<Writes | undefined>>()
  readonly #paths = new Map<Path, Promise<SecretHistory>>()
  readonly #changes = new Map<Hex16, Promise<readonly Proposed[] | undefined>>()

  constructor(client: HistoryClient, clusterId: Hex32, signal: AbortSignal) {
    this.#client = client
    this.#clusterId = clusterId
    this.#read = { signal }
    this.changesAt = this.#listChanges().catch(ignoreFailure)
  }

  /** The writes tell the most, so they are read while the list of all changes, which can be long, is on its way. */
  async readWrites(paths: readonly Path[]): Promise<void> {
    const reading = mapInGroups(paths, (path) => this.#writesAt(path), pathsAtOnce)
    await Promise.all([reading, this.changesAt])
  }

  at(path: Path): Promise<SecretHistory> {
    const found = this.#paths.get(path) ?? this.#readPath(path)
    this.#paths.set(path, found)
    return found
  }

  /** A withdrawn change counts too, because somebody else can propose its ciphertext again. */
  async #listChanges(): Promise<ReadonlyMap<Path, readonly Hex16[]>> {
    const { value } = await this.#client.listChanges(this.#read)
    const pairs = value.flatMap(({ changeId, paths }) => paths.map((path) => ({ changeId, path })))
    const groups = [...groupedBy(pairs, ({ path }) => path)]
    return new Map(groups.map(([path, some]) => [path, some.map(({ changeId }) => changeId)]))
  }

  #writesAt(path: Path): Promise<Writes | undefined> {
    const found =
      this.#writes.get(path) ?? this.#client.history(path, this.#read).catch(ignoreFailure)
    this.#writes.set(path, found)
    return found
  }

  async #readPath(path: Path): Promise<SecretHistory> {
    const [history, listed] = await Promise.all([this.#writesAt(path), this.changesAt])
    const writes = history?.value ?? []
    const ids = [
      ...writes.flatMap(({ content, changeId }) => (content.kind === 'sealed' && changeId) || []),
      ...(listed?.get(path) ?? []),
    ]
    const changes = await mapInGroups([...new Set(ids)], (id) => this.#proposedIn(id), pathsAtOnce)
    const written = writes.flatMap(({ content, author: by, at, modRevision: index }) => {
      if (content.kind === 'deleted') return []
      const hasSealer = content.kind === 'sealed' && by !== ''
      return { path, index, content, deleted: [], ...(hasSealer && { sealer: { by, at } }) }
    })
    const all = [...changes.flatMap((one) => one ?? []), ...written]
      .filter((one) => one.path === path)
      .sort((a, b) => a.index - b.index)
    const same = groupedBy(all, ({ content, index }) =>
      content.kind === 'sealed' ? content.ciphertext : String(index),
    )
    return {
      versions: [...same.values()].flatMap((group) =>
        group
          .slice(0, 1)
          .map((first) => ({ ...first, deleted: group.flatMap(({ deleted }) => deleted) })),
      ),
      isComplete: ![history, listed, ...changes].includes(undefined),
    }
  }

  #proposedIn(id: Hex16): Promise<readonly Proposed[] | undefined> {
    const found = this.#changes.get(id) ?? this.#readChange(id).catch(ignoreFailure)
    this.#changes.set(id, found)
    return found
  }

  async #readChange(id: Hex16): Promise<readonly Proposed[]> {
    const { value: change } = await this.#client.getChange(id, this.#read)
    return change.revisions.flatMap(({ revision, author: by, at, index }) => {
      const { ops, rollback } = openRevision(change, { clusterId: this.#clusterId, revision }).body
      const deleted = ops.flatMap(({ action, path }) => (action === 'delete' ? path : []))
      return [...ops, ...(rollback?.ops ?? [])].flatMap((op) => {
        if (!('sealed' in op)) return []
        const content = { kind: 'sealed', ...op.sealed } as const
        return { path: op.path, index, content, sealer: { by, at }, deleted }
      })
    })
  }
}
