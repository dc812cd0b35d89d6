/** The people, keys, groups and policies ("governing documents") after replaying approved changes on genesis. */
import { decodeDocument, type GovernedDocument } from '../../approval/documents/registry.js'
import { standingWrittenBy } from '../../approval/documents/standing.js'
import { overlay } from '../../approval/documents/transition.js'
import type { Genesis, StandingApproval } from '../../approval/documents/types.js'
import { genesisDocuments } from '../../approval/genesis.js'
import { governedBy, type Governed } from '../../approval/governed.js'
import { isStandingPath, standingPrefix } from '../../approval/standing-path.js'
import type {
  DecisionBody,
  Hex16,
  Hex32,
  Id,
  Op,
  Path,
  ProposeBody,
  Tier,
} from '../../approval/types.js'
import { canonicalText } from '../../signing/canonical-json.js'
import type { Json } from '../../signing/json.js'
import { isGoverning, type LineageRollback } from './lineage.js'

/** Thrown when a lineage fails. The message becomes the finding. */
export class Unproven extends Error {}

/** The verified approvals of a change, and the risk tier that they were given for. */
export interface Approved {
  readonly approvals: readonly DecisionBody[]
  readonly tier: Tier
}

export interface SignedStanding extends Approved {
  readonly name: Id
  readonly changeId: Hex16
  readonly document: StandingApproval
}

/** The detached values that a receipt has of one change, by digest. */
export type DetachedValues = ReadonlyMap<Hex32, Json>

/** Returns undefined for a deletion, a secret, and a detached value that the receipt does not have. */
export function openedValue(op: Op, values: DetachedValues): Json | undefined {
  if ('value' in op) return op.value
  return 'detached' in op ? values.get(op.detached.digest) : undefined
}

interface AppliedChange {
  readonly isGranted: boolean
  readonly isTemporary: boolean
  /** The ops that a rollback of the change would write, by governing path. */
  readonly undo: ReadonlyMap<Path, Op>
  /** The other paths that its rollback would delete, because it has created them. */
  readonly created: ReadonlySet<Path>
}

interface PathState {
  readonly op: Op
  /** The change that wrote the value. Null for genesis and for a rollback, which cannot be rolled back. */
  readonly writer: Hex16 | null
  /** The highest base revision (the path's revision that a change was proposed against) in any step. */
  readonly base: number
}

/** The state that the steps have added to genesis. Its values are immutable, so a shallow copy is enough. */
interface Added {
  readonly states: Map<Path, PathState>
  /** The ops that people have signed, by path. */
  readonly signed: Map<Path, readonly Op[]>
  /** The values that a step of a flag can be made from, by path. No pre-approved change has written them. */
  readonly bases: Map<Path, readonly Json[]>
  readonly changes: Map<Hex16, AppliedChange>
  readonly standing: Map<Id, SignedStanding>
  /** The names of the standing approvals that steps have used. */
  readonly used: Set<Id>
}

export class LineageState {
  readonly #genesis: ReadonlyMap<Path, Json>
  readonly #added: Added
  #governed: Governed

  static of(genesis: Genesis): LineageState {
    const added: Added = {
      states: new Map(),
      signed: new Map(),
      bases: new Map(),
      changes: new Map(),
      standing: new Map(),
      used: new Set(),
    }
    return new LineageState(new Map(genesisDocuments(genesis)), governedBy(genesis), added)
  }

  private constructor(initial: ReadonlyMap<Path, Json>, governed: Governed, added: Added) {
    this.#genesis = initial
    this.#governed = governed
    this.#added = added
  }

  get governed(): Governed {
    return this.#governed
  }

  get usedStanding(): ReadonlySet<Id> {
    return this.#added.used
  }

  /** Throws {@link Unproven}. */
  requireStanding(name: Id): SignedStanding {
    const found = this.#added.standing.get(name)
    if (found !== undefined) return found
    throw new Unproven(`no approved change has the standing approval ${name}`)
  }

  copy(): LineageState {
    const { states, signed, bases, changes, standing, used } = this.#added
    return new LineageState(this.#genesis, this.#governed, {
      states: new Map(states),
      signed: new Map(signed),
      bases: new Map(bases),
      changes: new Map(changes),
      standing: new Map(standing),
      used: new Set(used),
    })
  }

  /** Reports whether this content for the path is in genesis, in a step, or in a step's granted rollback. */
  wasSigned(op: Op): boolean {
    const text = opText(op)
    if (this.#added.signed.get(op.path)?.some((one) => opText(one) === text) === true) return true
    const value = this.#genesis.get(op.path)
    return value !== undefined && opText({ action: 'put', path: op.path, value }) === text
  }

  basesAt(path: Path): readonly Json[] {
    return this.#added.bases.get(path) ?? []
  }

  /** Applies an approved change. `granted` has the paths whose rollback its rules allow. Throws {@link Unproven}. */
  applyChange(
    body: ProposeBody,
    approved: Approved,
    { granted, values }: { readonly granted: ReadonlySet<Path>; readonly values: DetachedValues },
  ): void {
    const { changeId, ops, base, rollback } = body
    const { states, changes } = this.#added
    if (changes.has(changeId)) throw new Unproven('the change is there twice')
    const isTemporary = body.lasts !== undefined
    // Undoing a later change may skip such a one, and then deletes what it created.
    const mayBeSkipped = isTemporary || body.stages !== undefined || body.kind === 'emergency'
    for (const { path, modRevision } of mayBeSkipped ? base : []) {
      if (modRevision === 0) this.#noteSigned({ action: 'delete', path })
    }
    const governing = ops.filter(({ path }) => isGoverning(path))
    const bases = new Map(base.map(({ path, modRevision }) => [path, modRevision]))
    const previous = governing.map(({ path }) => this.#stateAt(path).op)
    for (const op of governing) {
      const { op: current, base: last } = this.#stateAt(op.path)
      const named = bases.get(op.path) ?? 0
      // The signed base revision orders a path's changes, so no node can replay an older one after a newer one.
      if (named === 0 ? current.action !== 'delete' : named <= last) {
        throw new Unproven(`the change is out of order at ${op.path}`)
      }
      // A rollback may have different approvers than a governing change, so it must not introduce new values.
      if (body.kind === 'rollback' && !this.#existedBefore(op)) {
        throw new Unproven(`the rollback writes what never stood at ${op.path}`)
      }
      states.set(op.path, { op, writer: changeId, base: Math.max(last, named) })
    }
    this.#write(governing)
    const isCovered = ({ path }: Op): boolean => granted.has(path)
    const plan = rollback?.ops?.filter(isCovered)
    for (const op of [...ops, ...(plan ?? [])]) {
      this.#noteSigned(op)
      const value = body.standing === undefined ? openedValue(op, values) : undefined
      if (value !== undefined) this.#added.bases.set(op.path, [...this.basesAt(op.path), value])
    }
    const undo = new Map((plan ?? previous.filter(isCovered)).map((op) => [op.path, op]))
    const created = new Set(
      [...granted].filter(
        (path) => plan === undefined && bases.get(path) === 0 && !isGoverning(path),
      ),
    )
    changes.set(changeId, { isGranted: granted.size > 0, isTemporary, undo, created })
    this.#noteStanding(body, approved)
  }

  /** Their order needs no proof: nodes that would replay an older version could as well omit the newer one. */
  #noteStanding(body: ProposeBody, { approvals, tier }: Approved): void {
    const { changeId, ops, origin } = body
    const { standing, used } = this.#added
    if (body.standing !== undefined) used.add(body.standing)
    const document = origin === undefined ? standingWrittenBy(ops) : undefined
    for (const { path } of ops.filter((op) => isStandingPath(op.path))) {
      const name = path.slice(standingPrefix.length)
      if (document === undefined) standing.delete(name)
      else standing.set(name, { name, changeId, document, approvals, tier })
    }
  }

  /** Throws {@link Unproven}. */
  applyRollback({ rollback: changeId, paths }: LineageRollback): void {
    const change = this.#added.changes.get(changeId)
    if (change?.isGranted !== true) throw new Unproven('no earlier step allows this rollback')
    const ops = paths.flatMap((path) => {
      // A choice may have lain over the path. Then the deletion follows when that is undone.
      if (change.created.has(path)) {
        this.#noteSigned({ action: 'delete', path })
        return []
      }
      const op = change.undo.get(path)
      const { writer, base } = this.#stateAt(path)
      // A temporary change also ends if it was extended, or overwritten by a change that was undone.
      if (op === undefined || (writer !== changeId && !change.isTemporary)) {
        throw new Unproven(`the rollback cannot write ${path}`)
      }
      this.#added.states.set(path, { op, writer: null, base })
      return op
    })
    this.#write(ops)
  }

  #noteSigned(op: Op): void {
    const { signed } = this.#added
    signed.set(op.path, (signed.get(op.path) ?? []).concat(op))
  }

  #existedBefore(op: Op): boolean {
    return this.wasSigned(op) || (op.action === 'delete' && !this.#genesis.has(op.path))
  }

  #stateAt(path: Path): PathState {
    const state = this.#added.states.get(path)
    if (state !== undefined) return state
    const value = this.#genesis.get(path)
    const op: Op = value === undefined ? { action: 'delete', path } : { action: 'put', path, value }
    return { op, writer: null, base: 0 }
  }

  #write(ops: readonly Op[]): void {
    if (ops.length === 0) return
    const documents = ops.map((op) => {
      const decoded = decodeDocument(op)
      if (decoded.kind === 'refused') throw new Unproven(decoded.refusal.message)
      if (mayFollow(decoded.document, this.#governed)) return decoded.document
      throw new Unproven(`${op.path} changes what is final`)
    })
    this.#governed = overlay(this.#governed, documents)
  }
}

/** Checks the state machine's rules for updating a person or key, as far as they hold with steps omitted. */
function mayFollow(document: GovernedDocument, before: Governed): boolean {
  if (document.kind === 'key') {
    const { person, status } = before.key(document.name) ?? document.value
    const { value } = document
    return person === value.person && (status !== 'revoked' || value.status === 'revoked')
  }
  if (document.kind !== 'person') return true
  const { kind, status } = before.person(document.name) ?? document.value
  const { value } = document
  return kind === value.kind && (status !== 'removed' || value.status === 'removed')
}

function opText(op: Op): string {
  if (op.action === 'delete') return canonicalText([op.path])
  if ('value' in op) return canonicalText([op.path, 'value', op.value])
  if ('sealed' in op) return canonicalText([op.path, 'sealed', op.sealed])
  return canonicalText([op.path, 'detached', op.detached.digest])
}
