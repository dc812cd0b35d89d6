/** The flat names of a value's members, as a tree of words. So `{dns: {ttl: 5}}` has `DNS_TTL`, but not `TTL`. */
import { splitWords } from '../../approval/forms/flat-name.js'

/** A member, of whose name `read` words lead to the branch that holds it. */
interface Member {
  readonly words: readonly string[]
  readonly read: number
  readonly value: unknown
}

interface Branch {
  readonly members: Member[]
  /** Set when a name is first looked up here, so that a large value costs little where nobody asks. */
  next?: ReadonlyMap<string, Branch>
  isWholeName?: true
}

export class MemberNames {
  readonly isEmpty: boolean
  readonly #top: Branch

  constructor(value: unknown) {
    this.#top = { members: membersIn(value) }
    this.isEmpty = this.#top.members.length === 0
  }

  has(words: readonly string[]): boolean {
    return this.#follow(words)?.isWholeName === true
  }

  hasBeginning(words: readonly string[]): boolean {
    return this.#follow(words) !== undefined
  }

  #follow(words: readonly string[]): Branch | undefined {
    let branch: Branch | undefined = this.#top
    for (const word of words) {
      branch.next ??= byNextWord(branch.members)
      branch = branch.next.get(keyOf(word))
      if (branch === undefined) break
    }
    return branch
  }
}

function membersIn(outer: unknown): Member[] {
  if (typeof outer !== 'object' || outer === null) return []
  return Object.entries(outer).map(([name, value]: [string, unknown]) => ({
    words: splitWords(name),
    read: 0,
    value,
  }))
}

function byNextWord(members: readonly Member[]): ReadonlyMap<string, Branch> {
  const branches = new Map<string, Branch>()
  const unread = members.flatMap((one) =>
    one.read < one.words.length ? one : membersIn(one.value),
  )
  for (const { words, read, value } of unread) {
    const key = keyOf(words[read] ?? '')
    const branch = branches.get(key) ?? { members: [] }
    branch.members.push({ words, read: read + 1, value })
    if (read + 1 === words.length) branch.isWholeName = true
    branches.set(key, branch)
  }
  return branches
}

/** All indexes count as one, because a further one would add an item to the list. */
const keyOf = (word: string): string => (/^\d+$/.test(word) ? '0' : word)
