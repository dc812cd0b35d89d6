/**
 * Lists every sealed value that was ever proposed, by its path and by the last name of that. The search for who has
 * seen a secret needs withdrawn changes and earlier revisions too, which the writes of a path do not have. `apply` never
 * reads it.
 */
import type { Hex16, Path } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { RecordIndex } from './record-index.js'
import type { RevisionRow } from './records.js'
import type { Table } from './table.js'

export interface SealedProposal {
  readonly path: Path
  readonly changeId: Hex16
  readonly keyReference: string
}

export class SealedIndex {
  readonly #recordIndex: RecordIndex

  constructor(revisions: Table<RevisionRow>, recordIndex: RecordIndex) {
    this.#recordIndex = recordIndex
    revisions.listen((_id, before, after) => {
      for (const key of keysOf(before)) recordIndex.delete(key)
      for (const key of keysOf(after)) recordIndex.set(key, '')
    })
  }

  /** Returns the first of their paths that begins with `start` and comes after `after`. */
  pathAfter(start: string, after: string): Path | undefined {
    // `!` is the character after the space, so this skips the path's other proposals.
    const [first] = this.#recordIndex.ascending(byPath + start, `${byPath}${after}!`)
    return first?.key.slice(byPath.length, first.key.indexOf(' '))
  }

  /** Yields those at all paths that end like this one, each with its position, starting after the position `behind`. */
  *namedLike(path: Path, behind = ''): Generator<readonly [string, SealedProposal]> {
    for (const { key } of this.#recordIndex.ascending(prefixFor(path), `${behind}\0`)) {
      // Only a key reference can contain a space.
      const [, at = '', changeId = '', , ...reference] = key.split(' ')
      yield [key, { path: at, changeId, keyReference: reference.join(' ') }]
    }
  }
}

const byPath = 'sealedAt'
const prefixFor = (path: Path): string => `sealed${path.slice(path.lastIndexOf('/'))} `

function keysOf(row: RevisionRow | undefined): readonly string[] {
  if (row === undefined) return []
  return findSealed(row.envelope.body).flatMap(({ path, keyReference }) => {
    const proposal = `${path} ${row.changeId} ${row.revision}`
    return [byPath + proposal, `${prefixFor(path)}${proposal} ${keyReference}`]
  })
}

/**
 * Does not call `decodeBody`, which may interrupt its caller (base/pacing.ts), while a listener must finish. The body
 * has passed it, so it is canonical, and most bodies need no parsing at all.
 */
const findSealed = caches.memoize(
  (body: Uint8Array): readonly Omit<SealedProposal, 'changeId'>[] => {
    const text = utf8.decode(body)
    if (!text.includes('"sealed":')) return []
    const { ops, rollback } = membersOf(JSON.parse(text))
    return [...listOf(ops), ...listOf(membersOf(rollback)['ops'])].flatMap((op) => {
      const { path, sealed } = membersOf(op)
      if (sealed === undefined) return []
      return { path: textOf(path), keyReference: textOf(membersOf(sealed)['keyReference']) }
    })
  },
)

const utf8 = new TextDecoder()
