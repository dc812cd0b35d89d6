/** Reads all that was ever written or proposed at the path of a secret, and by whom. */
import type { Hex16, Id, Ms, Path } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { pushAll } from '../../base/lists.js'
import type { Steps } from '../../base/steps.js'
import type { EntryView, SealedProposal } from '../queries/index.js'
import { readRevisions, readWrites, type Past } from './past.js'

export interface SecretVersion {
  readonly content: EntryView['content']
  /** The first who proposed this ciphertext. Absent for a plain value, and if the history does not name anybody. */
  readonly sealer?: { readonly by: Id; readonly at: Ms }
  /** The paths that the same proposal deletes, from which the secret may have moved here. */
  readonly deleted: readonly Path[]
}

export interface SecretHistory {
  readonly versions: readonly SecretVersion[]
  /** False if some of the history is restricted. */
  readonly isComplete: boolean
}

interface Proposed extends SecretVersion {
  readonly path: Path
  readonly index: number
}

type ProposalsByPath = ReadonlyMap<Path, readonly SealedProposal[]>

export const nameOf = (path: Path): string => path.slice(path.lastIndexOf('/'))

/** Reads each name, path and change once. */
export class SecretVersions {
  readonly #now: Past
  readonly #names = new Map<string, ProposalsByPath>()
  readonly #paths = new Map<Path, SecretHistory>()
  readonly #changes = new Map<Hex16, ReadonlyMap<Path, readonly Proposed[]> | undefined>()

  constructor(now: Past) {
    this.#now = now
  }

  /** A withdrawn change counts too, because somebody else can propose its ciphertext again. */
  *namedLike(path: Path): Steps<ProposalsByPath> {
    const found =
      this.#names.get(nameOf(path)) ??
      groupedBy(yield* this.#now().sealedNamesakes({ path }), (one) => one.path)
    this.#names.set(nameOf(path), found)
    return found
  }

  *at(path: Path): Steps<SecretHistory> {
    const found = this.#paths.get(path) ?? (yield* this.#readPath(path))
    this.#paths.set(path, found)
    return found
  }

  *#readPath(path: Path): Steps<SecretHistory> {
    const history = yield* readWrites(this.#now, path)
    const writes = history ?? []
    const sealing = new Set(
      writes.flatMap(({ content, changeId }) => (content.kind === 'sealed' && changeId) || []),
    )
    const all: Proposed[] = []
    let isComplete = history !== undefined
    const proposals = (yield* this.namedLike(path)).get(path) ?? []
    for (const id of new Set([...sealing, ...proposals.map(({ changeId }) => changeId)])) {
      const proposed = yield* this.#proposedIn(id)
      // Only the history of the path may tell that a hidden change exists.
      if (proposed === undefined && sealing.has(id)) isComplete = false
      pushAll(all, proposed?.get(path) ?? [])
    }
    for (const { content, author: by, at, modRevision: index } of writes) {
      if (content.kind === 'deleted') continue
      const hasSealer = content.kind === 'sealed' && by !== ''
      all.push({ path, index, content, deleted: [], ...(hasSealer && { sealer: { by, at } }) })
    }
    all.sort((a, b) => a.index - b.index)
    const same = groupedBy(all, ({ content, index }) =>
      content.kind === 'sealed' ? content.ciphertext : String(index),
    )
    return {
      versions: [...same.values()].flatMap((group) =>
        group
          .slice(0, 1)
          .map((first) => ({ ...first, deleted: group.flatMap(({ deleted }) => deleted) })),
      ),
      isComplete,
    }
  }

  /** Returns the sealed values of a change by their paths, or undefined if it is hidden. */
  *#proposedIn(id: Hex16): Steps<ReadonlyMap<Path, readonly Proposed[]> | undefined> {
    if (this.#changes.has(id)) return this.#changes.get(id)
    const revisions = yield* readRevisions(this.#now, id)
    const proposed = revisions.flatMap(({ body: { ops, rollback }, author: by, at, index }) => {
      const deleted = ops.flatMap(({ action, path }) => (action === 'delete' ? path : []))
      return [...ops, ...(rollback?.ops ?? [])].flatMap((op) => {
        if (!('sealed' in op)) return []
        const content = { kind: 'sealed', ...op.sealed } as const
        return { path: op.path, index, content, sealer: { by, at }, deleted }
      })
    })
    const byPath = revisions.length === 0 ? undefined : groupedBy(proposed, ({ path }) => path)
    this.#changes.set(id, byPath)
    return byPath
  }
}
