/** Picks the writes of a period out of consecutive leaves, and follows what became of them. It keeps no other leaf. */
import { deploymentsPrefix, isSystemPath, isStandingPath } from '../../core/approval/index.js'
import type { LeafFields, Unlisted } from '../../core/audit/index.js'
import { isUnder, type EvidenceScope } from './scope.js'

/** Every type of leaf that writes paths, with its name in the list. */
const events = {
  activated: 'change',
  rolled_back: 'rollback',
  frozen: 'freeze',
  isolated: 'node isolated',
  released: 'node released',
  replaced: 'node replaced',
} as const

export interface PeriodAct {
  readonly at: number
  readonly by: readonly string[]
}

/** A request for a rollback or freeze: a person's with the digest of their reason, or a detector's with its trigger. */
export type WriteCause = { readonly person: string } & (
  | { readonly digest: string }
  | { readonly trigger: string }
)

export interface PeriodWrite {
  /** The `end` of a temporary change has the leaf of a rollback. */
  readonly event: (typeof events)[keyof typeof events] | 'end'
  readonly changeId: string
  /** False if the nodes acted on a node. No receipt belongs to such a write. */
  readonly isOfChange: boolean
  /** The index of its leaf, and the leaf's hash in hex. */
  readonly leaf: number
  readonly hash: string
  readonly at: number
  /** The approvers of a change. For another event, the people or detectors who asked for it. */
  readonly by: readonly string[]
  /** Null if the leaf had no room for them. Such a write is listed under every prefix that may hold one. */
  readonly paths: readonly string[] | null
  readonly tier: string
  readonly causes: readonly WriteCause[]
  /** For a use: the change that wrote its standing approval. */
  readonly standing?: string
  ratified?: PeriodAct
  /** Set if the deadline for the ratification passed. */
  isOverdue?: true
  /** `changeId` is set if another change rolled it back. */
  rolledBack?: PeriodAct & { readonly changeId?: string }
  /** Set once the end of a temporary change has restored values. */
  ended?: PeriodAct
}

/** An activation that wrote or removed a standing approval. */
interface StandingWrite {
  readonly changeId: string
  readonly path: string
  readonly index: number
  readonly at: number
}

/** The fields of leaf bodies that are read here. A body that was too large for its leaf has none of them. */
interface Body {
  readonly changeId?: string
  readonly written?: readonly { readonly path: string }[]
  readonly unlisted?: Unlisted
  readonly counted?: readonly { readonly person: string }[]
  readonly by?: readonly string[]
  readonly tier?: string
  readonly standing?: string
  readonly to?: string
  readonly code?: string
  readonly person?: string
  readonly decision?: string
  readonly trigger?: string
  readonly parts?: readonly string[]
}

export class PeriodWrites {
  readonly writes: PeriodWrite[] = []
  /** The writes of the period outside the prefix, and how many of those are under /sys/ and /deployments/. */
  readonly outside = { all: 0, system: 0, deployments: 0 }
  /** The places where log time went back. */
  readonly setBacks: { readonly from: number; readonly to: number }[] = []
  /** Those of the period, whatever the prefix. */
  readonly standingWrites: StandingWrite[] = []
  /** The log index of the first entry that is not older than the period. */
  firstIndex = Infinity
  readonly #scope: EvidenceScope
  readonly #changes = new Map<string, PeriodWrite>()
  readonly #causes = new Map<string, readonly WriteCause[]>()
  /** The requests to end a change early, with the log index of each. */
  readonly #endRequests = new Map<string, ReadonlyMap<string, number>>()
  readonly #ended = new Set<string>()
  #previous: LeafFields | null = null
  #hasBegun = false

  constructor(scope: EvidenceScope) {
    this.#scope = scope
  }

  get lastTime(): number {
    return this.#previous?.ts ?? 0
  }

  add(leaf: LeafFields, index: number, hash: () => string): void {
    const { since, until } = this.#scope
    const { ts, type } = leaf
    if (ts < this.lastTime) this.setBacks.push({ from: this.lastTime, to: ts })
    if (ts >= since) this.firstIndex = Math.min(this.firstIndex, leaf.ri)
    const isOver = until !== null && ts >= until
    // Once the period has begun, a clock that is set back cannot move a write out of it.
    this.#hasBegun ||= ts >= since && !isOver
    if (this.#hasBegun && !isOver && Object.hasOwn(events, type)) this.#list(leaf, index, hash)
    this.#follow(leaf)
    this.#noteCause(leaf)
    this.#noteEnd(leaf)
    this.#previous = leaf
  }

  #list(leaf: LeafFields, index: number, hash: () => string): void {
    const { written, unlisted, standing, tier = 'none' }: Body = leaf.body
    const { prefix } = this.#scope
    const paths = unlisted ? null : (written?.map(({ path }) => path) ?? null)
    for (const path of (leaf.type === 'activated' && paths?.filter(isStandingPath)) || []) {
      this.standingWrites.push({ changeId: changeOf(leaf), path, index: leaf.ri, at: leaf.ts })
    }
    const { under = '/' } = unlisted ?? {}
    const isInside =
      paths?.some((path) => isUnder(path, prefix)) ??
      (under.startsWith(prefix) || prefix.startsWith(under))
    if (!isInside) {
      this.outside.all += 1
      if (paths?.some(isSystemPath)) this.outside.system += 1
      if ((paths ?? [under]).some((path) => path.startsWith(deploymentsPrefix)))
        this.outside.deployments += 1
      return
    }
    const end = this.#endIn(leaf)
    const event = end ? 'end' : events[leaf.type as keyof typeof events]
    const changeId = changeOf(leaf)
    const isOfChange = leaf.subj.startsWith('change/')
    const write: PeriodWrite = {
      event,
      changeId,
      isOfChange,
      leaf: index,
      hash: hash(),
      ...(end ?? actOf(leaf)),
      ...(standing !== undefined && { standing }),
      paths,
      tier,
      causes: end ? [] : (this.#causes.get(changeId) ?? []),
    }
    this.writes.push(write)
    if (event === 'change') this.#changes.set(changeId, write)
  }

  #noteCause(leaf: LeafFields): void {
    const { person = '', decision, trigger, parts = [] }: Body = leaf.body
    const note = (cause: WriteCause): void => {
      this.#causes.set(changeOf(leaf), [...(this.#causes.get(changeOf(leaf)) ?? []), cause])
    }
    // The comment is the only part that a request for a rollback can have.
    if (decision === 'rollback' && parts[0] !== undefined) note({ person, digest: parts[0] })
    if (leaf.type === 'detected' && trigger !== undefined) note({ person, trigger })
  }

  #noteEnd(leaf: LeafFields): void {
    const { person = '', decision, code }: Body = leaf.body
    const changeId = changeOf(leaf)
    if (leaf.type === 'state' && code === 'ENDED') this.#ended.add(changeId)
    if (leaf.type !== 'decided' || decision !== 'withdraw') return
    this.#endRequests.set(changeId, new Map(this.#endRequests.get(changeId)).set(person, leaf.ri))
  }

  /** The leaf that closes a change as ENDED comes before that of its writes. Too few requests end nothing. */
  #endIn(leaf: LeafFields): PeriodAct | undefined {
    if (leaf.type !== 'rolled_back' || !this.#ended.has(changeOf(leaf))) return undefined
    const requests = [...(this.#endRequests.get(changeOf(leaf)) ?? [])]
    const isEarly = requests.some(([, index]) => index === leaf.ri)
    return { at: leaf.ts, by: isEarly ? requests.map(([person]) => person) : [] }
  }

  #follow(leaf: LeafFields): void {
    const write = this.#changes.get(changeOf(leaf))
    if (write === undefined) return
    const { by = [], to, code }: Body = leaf.body
    if (leaf.type === 'ratified') write.ratified = { at: leaf.ts, by }
    if (leaf.type === 'unratified' || (leaf.type === 'state' && code === 'UNRATIFIED')) {
      write.isOverdue = true
    }
    const end = this.#endIn(leaf)
    if (end !== undefined) write.ended = end
    else if (leaf.type === 'rolled_back') write.rolledBack = actOf(leaf)
    // A change of the kind `rollback` closes its target in the leaf after its own activation.
    const before = this.#previous
    const isUndone = leaf.type === 'state' && to === 'ROLLED_BACK' && before?.ri === leaf.ri
    if (isUndone && code !== 'ENDED' && before.type === 'activated') {
      write.rolledBack ??= { ...actOf(before), changeId: changeOf(before) }
    }
  }
}

export function changeOf({ body, subj }: LeafFields): string {
  return (body as Body).changeId ?? subj.replace(/^change\//, '')
}

function actOf({ ts, body }: LeafFields): PeriodAct {
  return { at: ts, by: (body as Body).counted?.map(({ person }) => person) ?? [] }
}
