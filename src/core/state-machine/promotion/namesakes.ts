/** Keeps a path in `promote.except`, or one of an emergency, from changing another setting under another spelling (docs/reference/approval-model.md#the-effect-of-a-change). */
import { predates } from '../../approval/bodies/features.js'
import type { RulePromotion } from '../../approval/documents/types.js'
import { splitWords } from '../../approval/forms/flat-name.js'
import { mayRead } from '../../approval/read-rights.js'
import { exceptsFolder, isExcepted } from '../../approval/documents/promote.js'
import { holdsSealedJson } from '../../approval/sealed-json.js'
import type { Id, Path } from '../../approval/types.js'
import { valueIn } from '../state/config-tree.js'
import type { State } from '../state/state.js'
import { MemberNames } from './member-names.js'

/** The spellings that `splitWords` takes for a separator, and those that it ignores. */
const separators = [
  '-',
  '.',
  '/',
  '_',
  '~20',
  '~2e',
  '~2E',
  '~2f',
  '~2F',
  '~3a',
  '~3A',
  '~5b',
  '~5B',
]
const ignored = ['~5d', '~5D', '~empty']

interface Search {
  /** A value with members also has all longer names. */
  readonly hasMembers: boolean
  readonly counts: (path: Path) => boolean
  /** Reports whether no path under the prefix counts. */
  readonly skipsFolder: (prefix: string) => boolean
}

/** Valid only while the state stays as it is. */
export class Namesakes {
  readonly #state: State
  /** The first path with each beginning. The paths of a large change share most of theirs. */
  readonly #first = new Map<string, Path | undefined>()
  readonly #members = new Map<Path, MemberNames>()
  readonly #author: Id

  constructor(state: State, author: Id) {
    this.#author = author
    this.#state = state
  }

  /** Returns a promoted path, on either side, with the flat name of this one. */
  find(promote: RulePromotion, path: Path, hasMembers: boolean): Path | undefined {
    const { from, to } = promote
    const findOn = (side: string): Path | undefined =>
      this.findUnder(side, path.slice(to.length), {
        hasMembers,
        counts: (one) => !isExcepted(promote, to + one.slice(side.length)),
        skipsFolder: (prefix) => exceptsFolder(promote, to + prefix.slice(side.length)),
      })
    return findOn(to) ?? findOn(from)
  }

  /** Follows only the spellings that exist, so its cost does not grow with the number of values. */
  findUnder(
    side: string,
    rest: string,
    { hasMembers, counts, skipsFolder }: Search,
  ): Path | undefined {
    const name = `${splitWords(rest).join('/')}/`
    const search = (spelt: string, at: number): Path | undefined => {
      if (spelt.endsWith('/') && skipsFolder(side + spelt)) return undefined
      const letter = name[at]
      if (letter === undefined) {
        for (const one of this.#state.writeIndex.paths(side + spelt)) if (counts(one)) return one
        return undefined
      }
      const first = this.#firstAt(side + spelt)
      if (first === undefined) return undefined
      const isWhole = at === name.length - 1
      const isAtPath = letter === '/' && first === side + spelt && counts(first)
      if (
        isAtPath &&
        (isWhole || this.#holds(first, name.slice(at + 1, -1).split('/'), hasMembers))
      )
        return first
      const spellings = letter === '/' ? separators : new Set([letter, letter.toUpperCase()])
      let found: Path | undefined
      for (const text of isWhole && !hasMembers ? [] : spellings) {
        found ??= search(spelt + text, at + 1)
      }
      for (const text of ignored) found ??= search(spelt + text, at)
      return found
    }
    return search('', 0)
  }

  /** Reports whether the value at this path has a member with these words, as `db` can have for `db.port`. */
  #holds(path: Path, words: readonly string[], orLonger: boolean): boolean {
    const { governance, entries } = this.#state
    if (predates(governance, 'namesakesInMappings')) return false
    const content = entries.get(path)?.content
    if (content !== undefined && holdsSealedJson(content)) return true
    const members = this.#members.get(path) ?? new MemberNames(valueIn(content))
    this.#members.set(path, members)
    // A refusal would tell the author the names in a hidden mapping, so that one can have any.
    if (!mayRead(governance, this.#author, path)) return !members.isEmpty
    return orLonger ? members.hasBeginning(words) : members.has(words)
  }

  #firstAt(start: string): Path | undefined {
    if (!this.#first.has(start)) {
      const [first] = this.#state.writeIndex.paths(start)
      this.#first.set(start, first)
    }
    return this.#first.get(start)
  }
}
