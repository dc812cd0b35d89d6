/** What the model remembers: who has signed what, and on what each value rests. */
import type { Touch } from './effect.js'
import { Government } from './government.js'
import { isSame, isSystem } from './terms.js'
import type { Content, Contents, Proposal, Rule, Sheet, Statement } from './terms.js'

export interface Signature extends Statement {
  readonly keyId: string
  readonly sheet: Sheet
  readonly at: number
  readonly stage: number
  readonly version: number
  /** The rules and people at the time of signing. */
  readonly under: Government
  /** For the result of a check: a write has changed what it read. */
  isOutdated?: boolean
}

export interface Change {
  readonly proposal: Proposal
  /** Of all revisions, with sponsors and those who asked for it. */
  readonly authors: readonly string[]
  /** Of the current revision. */
  readonly signatures: Signature[]
  readonly writes: Map<string, Write>
  activated?: { under: Government; rules: readonly Rule[]; touches: readonly Touch[] }
  stage: number
  stageBegan?: number
  /** Deadlines run from the first tick after the proposal, and after the last stage has begun. */
  openSince?: number | undefined
  bakingSince?: number | undefined
  /** When one of its values was last written, or brought back. */
  writtenAt?: number
  isRatified?: boolean
  isUndone?: boolean
  /** The product has said that it could not undo this emergency, and asks people to act. */
  isOverdue?: boolean
}

/** A deed that is to be checked under these rules and people. The ledger does not have its writes yet. */
export interface Case {
  readonly ledger: Ledger
  readonly government: Government
  readonly change: Change
  readonly written: Contents
  readonly touches: readonly Touch[]
}

export interface Write {
  readonly content: Content
  readonly at: number
  /** The change that first set this content. A rollback passes it on, so it adds no authority. */
  restsOn?: Change | undefined
  isRollback?: boolean
  readonly previous?: Write | undefined
}

/** The minimum numbers of approvals. */
export interface ApprovalMinimum {
  readonly config: number
  readonly sys: number
  readonly lowRisk: readonly string[]
}

export const hasStagesLeft = ({ stage, proposal }: Change): boolean =>
  stage < (proposal.stages?.length ?? 1) - 1

export const isRollingOut = (change: Change | undefined): boolean =>
  change?.activated !== undefined && change.isUndone !== true && hasStagesLeft(change)

export const isUnratified = (change: Change | undefined): boolean =>
  change?.proposal.kind === 'emergency' && change.isRatified !== true

/** What undoing the change brings back. A value whose rollout never finished is not fit for all readers. */
export function replacedBy(change: Change, path: string): Write | undefined {
  const previous = change.writes.get(path)?.previous
  const source = previous?.restsOn
  const isUnfinished =
    source !== undefined && source.writes.get(path) === previous && hasStagesLeft(source)
  return isUnfinished ? replacedBy(source, path) : previous
}

export class Ledger {
  readonly changes = new Map<number, Change>()
  readonly writes = new Map<string, Write>()
  readonly minimum: ApprovalMinimum
  government: Government
  now: number
  wasRestored = false
  /** Counts the writes outside /sys/. */
  version = 0

  constructor(genesis: Contents, minimum: ApprovalMinimum, now: number) {
    this.government = new Government(genesis)
    this.minimum = minimum
    this.now = now
    for (const [path, content] of Object.entries(genesis))
      this.writes.set(path, { content, at: now })
  }

  write(path: string, content: Content, restsOn: Change | undefined): Write {
    const write = { content, restsOn, at: this.now, previous: this.writes.get(path) }
    this.writes.set(path, write)
    // An earlier alarm does not excuse a value that comes back.
    if (restsOn) Object.assign(restsOn, { isOverdue: false, writtenAt: this.now })
    if (isSystem(path))
      this.government = new Government({ ...this.government.documents, [path]: content })
    else this.version++
    if (path === '/sys/cluster/featureLevel') this.#forgetRollbacks()
    return write
  }

  /** A higher level does not judge again what a rollback has brought back at a lower one. */
  #forgetRollbacks(): void {
    for (const [path, latest] of this.writes) {
      for (let write: Write | undefined = latest; write; write = write.previous) {
        if (write.restsOn?.writes.get(path) !== write) write.restsOn = undefined
      }
    }
  }

  /** The values outside /sys/ of a reader whom every rollout reaches first, or last. */
  values(reader: 'first' | 'last'): Contents {
    const values: Record<string, Content> = {}
    for (const [path, write] of this.writes) {
      if (isSystem(path)) continue
      const content = (reader === 'last' && isRollingOut(write.restsOn) ? write.previous : write)
        ?.content
      if (content) values[path] = content
    }
    return values
  }

  /** One view, or two while a rollout divides the readers. */
  views(): readonly Contents[] {
    const [first, last] = [this.values('first'), this.values('last')]
    return isSame(first, last) ? [first] : [first, last]
  }

  /** Returns who has signed such a message, of those who still count. */
  signers(change: Change, isWanted: (signature: Signature) => boolean): readonly string[] {
    const valid = change.signatures.filter((one) => isWanted(one) && this.government.isActive(one))
    return [...new Set(valid.map(({ by }) => by))]
  }
}
