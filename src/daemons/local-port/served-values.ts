/**
 * The values that a replica has chosen, in the form in which the routes of `/config` read a node. They may go back to
 * older ones, so their revision is the cluster's or else the next higher number: a stream's position only grows.
 */
import { partitionPoint } from '../../base/binary-search.js'
import { CountersignError } from '../../base/errors.js'
import { groupedBy } from '../../base/grouped-by.js'
import { isInRange } from '../../base/prefixes.js'
import { sealedIn } from '../../client/api/secrets/sealed-mark.js'
import type { Values, VersionedValue } from '../../client/replica/index.js'
import { isAtOrBelow } from '../../core/approval/index.js'
import type { WrittenPath } from '../../core/state-machine/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { ConfigSource } from '../../server/api/http/index.js'
import type {
  EntryReads,
  WatchBatch,
  WatchRequest,
  WatchSubscription,
} from '../../server/node/ports/index.js'

interface Write {
  readonly revision: number
  readonly at: number
  readonly written: WrittenPath
}

export class ServedValues implements ConfigSource {
  #values: Values
  #paths: readonly string[]
  #revision: number
  readonly #firstRevision: number
  readonly #ageMs: () => number | undefined
  /** The latest write of each path since the start, oldest first. A stream that resumes gets only these. */
  readonly #writes = new Map<string, Write>()
  readonly #listeners = new Set<(writes: readonly Write[]) => void>()

  readonly #reads: EntryReads = {
    get: (path) => {
      const stored = this.#values.get(path)
      return stored && entryOf(path, stored)
    },
    paths: (prefix, { after = '', limit }) => {
      const start = partitionPoint(this.#paths, (path) => path <= after || path < prefix)
      const page = this.#paths.slice(start, start + limit)
      const paths = page.filter((path) => isAtOrBelow(path, prefix))
      return { paths, next: paths.length < limit ? null : (paths.at(-1) ?? null) }
    },
    touched: (since) => ({
      mark: { of: this, count: this.#revision },
      names: this.#writesAfter(since?.count ?? Infinity).map(({ written }) => written.path),
    }),
    history: () => [],
  }

  constructor(values: Values, ageMs: () => number | undefined = () => undefined) {
    this.#ageMs = ageMs
    this.#values = values
    this.#paths = pathsOf(values)
    this.#revision = Math.max(1, values.revision)
    this.#firstRevision = this.#revision
  }

  /** Returns the paths whose values have changed. */
  replace(values: Values): readonly string[] {
    const edits = this.#values.editsTo(values)
    const revision = Math.max(values.revision, this.#revision + Math.sign(edits.size))
    const at = Date.now()
    const writes = Array.from(edits, ([path, stored]): Write => {
      const deleted = { path, modRevision: revision, content: { kind: 'deleted' } } as const
      const written = stored === null ? deleted : entryOf(path, stored)
      return { revision, at, written: { createRevision: 0, previousModRevision: 0, ...written } }
    })
    this.#values = values
    this.#paths = pathsOf(values)
    this.#revision = revision
    for (const write of writes) {
      this.#writes.delete(write.written.path)
      this.#writes.set(write.written.path, write)
    }
    for (const listener of [...this.#listeners]) listener(writes)
    return [...edits.keys()]
  }

  read<T>(
    _consistency: unknown,
    query: (reads: EntryReads) => T,
  ): Promise<{ readonly value: T; readonly revision: number }> {
    return new Promise((resolve) =>
      resolve({ value: query(this.#reads), revision: this.#revision }),
    )
  }

  watch(request: WatchRequest, next: (batch: WatchBatch) => void): WatchSubscription {
    const { afterRevision = this.#revision } = request
    if (afterRevision + 1 < this.#firstRevision || afterRevision > this.#revision) {
      const message = 'This port has started since that revision. Read the list again.'
      throw new CountersignError('COMPACTED', message)
    }
    let delivered: number | undefined
    const deliver = (writes: readonly Write[]): void => {
      const wanted = writes.filter(({ written }) => isInRange(request, written.path))
      for (const [revision, own] of groupedBy(wanted, (write) => write.revision)) {
        const written = own.map((write) => write.written)
        if (this.#listeners.has(listener))
          next({ revision, at: own[0]?.at ?? 0, changeId: '', written })
      }
      delivered = this.#revision
    }
    const catchUp = (): void => deliver(this.#writesAfter(delivered ?? afterRevision))
    const listener = (writes: readonly Write[]): void =>
      delivered === undefined ? catchUp() : deliver(writes)
    this.#listeners.add(listener)
    // The caller writes its headers after the watch has opened.
    queueMicrotask(catchUp)
    return {
      delivered: () => delivered ?? afterRevision,
      close: () => void this.#listeners.delete(listener),
    }
  }

  whyWatchEnds(): null {
    return null
  }

  status(): ReturnType<ConfigSource['status']> {
    const ageMs = this.#ageMs()
    const certified = ageMs === undefined ? null : { size: 0, ageMs }
    return { ready: true, machine: { appliedIndex: this.#revision }, audit: { certified } }
  }

  #writesAfter(revision: number): readonly Write[] {
    return [...this.#writes.values()].filter((write) => write.revision > revision)
  }
}

const pathsOf = (values: Values): readonly string[] => Array.from(values, ([path]) => path).sort()

function entryOf(path: string, { value, revision: modRevision }: VersionedValue): EntryView {
  const sealed = sealedIn(value)
  const content = sealed
    ? ({ kind: 'sealed', ...sealed } as const)
    : ({ kind: 'value', value } as const)
  return { path, content, modRevision, createRevision: modRevision, changeId: '' }
}
