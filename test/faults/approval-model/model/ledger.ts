/** What the model remembers: who has signed what, and on what each value rests. */
import type { Touch } from './effect.js'
import { Excuses } from './exceptions.js'
import { Government } from './government.js'
import { isSame, isSystem, ms } from './terms.js'
import type { Content, Contents, Proposal, Rule, Sheet, Standing, Statement } from './terms.js'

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
  /** When its first revision was proposed. */
  readonly proposedAt: number
  /** The writes that were current when this revision was proposed. */
  readonly proposedOver: ReadonlySet<Write>
  /** The changes that it was signed on top of, by `dependsOn` or by an assert. */
  readonly foundations: readonly Foundation[]
  /** Of the current revision. */
  readonly signatures: Signature[]
  readonly writes: Map<string, Write>
  activated?: {
    under: Government
    rules: readonly Rule[]
    touches: readonly Touch[]
    approvers: number
  }
  stage: number
  stageBegan?: number
  /** Deadlines run from the first tick after the proposal, and after the last stage has begun. */
  openSince?: number | undefined
  bakingSince?: number | undefined
  /** When one of its values was last written, or brought back. */
  writtenAt?: number
  ticksWhenRatified?: number
  isUndone?: boolean
  /** It has replaced a secret, and its author has not said that the old one still works. */
  retiresSecret?: boolean
  /** The product has said that it could not undo this emergency, and asks people to act. */
  isOverdue?: boolean
  /** The standing approval that it has put, or that it has used. */
  grants?: Approval
  uses?: Approval
  /** For a choice that goes back: the standing approvals that were suspended at that time. */
  wentBackUnder?: readonly Approval[]
  /** For a step of a flag: the write that it was made from. */
  stepBase?: Write | undefined
  isBlamed?: boolean
  /** For a temporary change: when its time is over, whether it is, and whether the product has acted on that. */
  endsAt?: number
  isOver?: boolean
  hasEnded?: boolean
  /** The paths at which it could not end. Its values there are lasting ones now. */
  kept?: readonly string[]
  isFromBeforeRestore?: boolean
  /** The temporary change whose place it has taken. */
  extended?: Change | undefined
}

/** A standing approval that has taken effect. */
export interface Approval {
  readonly terms: Standing
  /** Its change, with the signatures that counted at that moment. */
  readonly signed: Change
  readonly under: Government
  readonly usedAt: number[]
  suspended?: 'wholly' | 'except for the way back'
}

export type Foundation =
  | { readonly change: number }
  | { readonly path: string; readonly write: Write | undefined }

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
  isByDetectors?: boolean
  /** Its change was rolled back while a later write lay over it. */
  isVoid?: boolean
  /** Its emergency has ended, and the reason why this value is left has been checked. */
  mayStay?: boolean
  readonly previous?: Write | undefined
}

/** The minimum numbers of approvals. */
export interface ApprovalMinimum {
  readonly config: number
  readonly sys: number
  readonly lowRisk: readonly string[]
  readonly lowRiskPipelines?: string
}

interface Constants {
  readonly floor: ApprovalMinimum
  readonly coolOff: string
  readonly createdAt: number
}

export const hasStagesLeft = ({ stage, proposal }: Change): boolean =>
  stage < (proposal.stages?.length ?? 1) - 1

export const isRollingOut = (change: Change | undefined): boolean =>
  change?.activated !== undefined && change.isUndone !== true && hasStagesLeft(change)

export const isUnratified = (change: Change | undefined): boolean =>
  change?.proposal.kind === 'emergency' && change.ticksWhenRatified === undefined

/** What undoing the change brings back. That is no value whose rollout never finished, or whose time is over. */
export function replacedBy(change: Change, path: string): Write | undefined {
  const previous = change.writes.get(path)?.previous
  const source = previous?.restsOn
  const isUnfinished =
    source !== undefined && source.writes.get(path) === previous && hasStagesLeft(source)
  const isOver =
    source?.proposal.lasts !== undefined &&
    (source.isOver ?? source.isUndone) === true &&
    source.kept?.includes(path) !== true
  if (isOver) return beneath(source, path)
  if (change.uses?.terms.choices && !isUnfinished) {
    if (source?.writes.get(path)?.isVoid === true) return beneath(source, path)
    // A step goes with its base, and a proposed rollback rests on another change than itself.
    const held = source?.stepBase ?? previous
    if (held?.isVoid === true) return held.previous
  }
  return isUnfinished ? replacedBy(source, path) : previous
}

/** What an end brings back. */
export function beneath(change: Change, path: string): Write | undefined {
  const write = replacedBy(change, path)
  const source = write?.restsOn
  const hasLapsed = isUnratified(source) && (source?.isUndone ?? source?.isOverdue) === true
  return source && hasLapsed && source.retiresSecret !== true ? beneath(source, path) : write
}

export class Ledger {
  readonly changes = new Map<number, Change>()
  readonly writes = new Map<string, Write>()
  readonly minimum: ApprovalMinimum
  readonly coolOffMs: number
  /** The paths at which access and scopes are compared. */
  readonly paths: readonly string[]
  /** The time of each tick. */
  readonly ticks: number[] = []
  readonly excuses = new Excuses()
  /** The keys that were added after genesis. */
  readonly newKeys = new Map<string, { readonly addedAt: number; isAcknowledged?: boolean }>()
  government: Government
  now: number
  wasRestored = false
  /** Counts the writes outside /sys/. */
  version = 0

  constructor(
    genesis: Contents,
    { floor: minimum, coolOff, createdAt: now }: Constants,
    paths: readonly string[],
  ) {
    this.government = new Government(genesis, this.excuses)
    this.minimum = minimum
    this.coolOffMs = ms(coolOff)
    this.paths = paths
    this.now = now
    for (const [path, content] of Object.entries(genesis))
      this.writes.set(path, { content, at: now })
  }

  write(path: string, content: Content, restsOn: Change | undefined): Write {
    const write = { content, restsOn, at: this.now, previous: this.writes.get(path) }
    this.writes.set(path, write)
    if (path.startsWith('/sys/keys/') && write.previous === undefined)
      this.newKeys.set(path.replace('/sys/keys/', ''), { addedAt: this.now })
    // An earlier alarm does not excuse a value that comes back.
    if (restsOn) Object.assign(restsOn, { isOverdue: false, writtenAt: this.now })
    if (isSystem(path)) this.government = this.government.with({ [path]: content })
    else this.version++
    if (
      path === '/sys/cluster/featureLevel' &&
      this.government.excuses('an active change keeps its terms')
    )
      this.#forgetRollbacks()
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
    const first = this.values('first')
    const last = this.values('last')
    return isSame(first, last) ? [first] : [first, last]
  }

  /** Returns who has signed such a message, of those who still count. */
  signers(change: Change, isWanted: (signature: Signature) => boolean): readonly string[] {
    const valid = change.signatures.filter((one) => isWanted(one) && this.government.isActive(one))
    return [...new Set(valid.map(({ by }) => by))]
  }
}
