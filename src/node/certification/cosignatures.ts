/**
 * This node as a cosigner of the audit log. Asked for a size, it signs the root that it has made itself,
 * whatever the asking node has; never a smaller tree than the last one, and never a second root at one
 * size. What it has signed is durable before the signature leaves.
 */
import type { Logger } from 'pino'
import {
  cosign,
  cosignatureVerifier,
  isSameHash,
  renderCheckpoint,
  type Checkpoint,
} from '../../audit/index.js'
import type { NodeId } from '../../raft/index.js'
import {
  ed25519NoteVerifier,
  noteKeyTypes,
  signNote,
  verifierKey,
  type NoteSignature,
  type VerifierKey,
} from '../../signing/index.js'
import type { AuditFacts, Machine, NodeLogKeys } from '../../state-machine/index.js'
import type { AuditLogStore, SignedTreeStore } from '../../storage/index.js'
import { isKeyOf, type AuditKeys } from '../membership/identity.js'
import type { Clock, SignedRoot } from '../ports/index.js'

interface CosignerPorts {
  readonly nodeId: NodeId
  /** Null: this node has none, and signs nothing. */
  readonly keys: AuditKeys | null
  readonly machine: Pick<Machine, 'audit'>
  readonly auditLog: Pick<AuditLogStore, 'size' | 'rootAt'>
  readonly signedTrees: SignedTreeStore
  readonly clock: Pick<Clock, 'wallMs'>
  readonly log: Logger
  /** `isNew`: this node had not signed that tree before. */
  readonly answer: (to: NodeId, signed: SignedRoot, isNew: boolean) => void
  /** What was signed could not be written down. */
  readonly failed: (thrown: unknown) => void
}

export class Cosigner {
  readonly #ports: CosignerPorts
  /** A node asks for another size only when it has given the last one up. */
  readonly #waiting = new Map<NodeId, number>()
  #isAnswering = false
  #answeredSize = 0
  /** One signature after the other: each is written down before the next. */
  #turn: Promise<unknown> = Promise.resolve()
  #stopped = false

  constructor(ports: CosignerPorts) {
    this.#ports = ports
  }

  /** Answered as soon as this node has a tree of that size, or not at all. */
  requested(from: NodeId, size: number): void {
    if (this.#ports.keys === null) return
    this.#waiting.set(from, size)
    this.leavesStored()
  }

  leavesStored(): void {
    if (this.#waiting.size === 0 || this.#isAnswering || this.#stopped) return
    this.#answerAll().catch(this.#ports.failed)
  }

  /**
   * Null when it must not: this node has signed a larger tree, has no key that counts, or relies on the word
   * of one other node for its state.
   */
  sign(size: number): Promise<SignedRoot | null> {
    const turn = this.#turn.then(() => this.#sign(size))
    this.#turn = turn.catch(() => undefined)
    return turn
  }

  stop(): void {
    this.#stopped = true
  }

  async #answerAll(): Promise<void> {
    this.#isAnswering = true
    try {
      for (let next = this.#ready(); next !== undefined; next = this.#ready()) {
        const [from, size] = next
        this.#waiting.delete(from)
        const signed = await this.sign(size)
        if (this.#stopped) return
        if (signed === null) continue
        const isNew = size > this.#answeredSize
        this.#answeredSize = size
        this.#ports.answer(from, signed, isNew)
      }
    } finally {
      this.#isAnswering = false
    }
  }

  /** The smallest first: after a larger one it would be refused. */
  #ready(): readonly [NodeId, number] | undefined {
    const [smallest] = [...this.#waiting].sort(([, a], [, b]) => a - b)
    return smallest !== undefined && smallest[1] <= this.#ports.auditLog.size ? smallest : undefined
  }

  async #sign(size: number): Promise<SignedRoot | null> {
    const { keys, machine, signedTrees, nodeId, clock, log } = this.#ports
    const facts = machine.audit()
    const known = facts?.keys.find(({ node }) => node === nodeId)
    if (keys === null || facts === null || known === undefined) return null
    if (signedTrees.reliance !== null) return null
    if (!isKeyOf(keys.cosigner, known.cosignerKey) || !isKeyOf(keys.log, known.logKey)) return null
    const { origin, certified } = facts
    const last = signedTrees.last(origin)
    if (size < Math.max(last?.size ?? 0, certified?.size ?? 0)) return null
    const root = await ownRootAt(this.#ports, size)
    if (root === null) return null
    if (last?.size === size && !isSameHash(last.root, root)) {
      log.error(
        { size },
        'not cosigning: this node already signed a different audit log of this size',
      )
      return null
    }
    if (last?.size !== size) await signedTrees.replace(origin, { size, root })
    const text = renderCheckpoint({ origin, size: BigInt(size), root })
    const seconds = BigInt(Math.floor(clock.wallMs() / 1000))
    const cosigner = { name: cosignerName(origin, nodeId), signer: keys.cosigner }
    const { signature } = cosign(text, seconds, cosigner)
    return { size, root, signature, logSignature: signNote(text, origin, keys.log).signature }
  }
}

/** A round without enough answers is given up after this: requests may be lost, nodes may be away. */
export const roundMs = 2000
/** So long the voters before a change of the nodes are waited for. */
const handOverMs = 5000

interface OpenRound {
  readonly round: CosignRound
  readonly end: () => void
}

interface CosignaturesPorts {
  readonly clock: Clock
  /** This node too. */
  readonly request: (to: NodeId, size: number) => void
}

/** Asks the voters for cosignatures of exactly this tree, and waits for enough of them. */
export class Cosignatures {
  readonly #ports: CosignaturesPorts
  readonly #open = new Set<OpenRound>()
  #stopped = false

  constructor(ports: CosignaturesPorts) {
    this.#ports = ports
  }

  /** Null when they were not enough in time. */
  collect(rules: CosignRules): Promise<readonly NoteSignature[] | null> {
    if (this.#stopped) return Promise.resolve(null)
    const { clock, request } = this.#ports
    const round = new CosignRound(rules)
    return new Promise((resolve) => {
      const end = (): void => {
        cancel()
        this.#open.delete(open)
        resolve(round.isCertified ? round.signatures() : null)
      }
      const open = { round, end }
      const cancel = clock.after(round.isHandedOver ? roundMs : handOverMs, end)
      this.#open.add(open)
      for (const id of round.nodes) request(id, round.size)
    })
  }

  received(from: NodeId, signed: SignedRoot): void {
    for (const { round, end } of [...this.#open]) {
      if (round.size !== signed.size) continue
      round.take(from, signed)
      if (round.isCertified && round.isHandedOver) end()
    }
  }

  stop(): void {
    this.#stopped = true
    for (const { end } of [...this.#open]) end()
  }
}

interface CosignRules {
  /** As this node has it. */
  readonly tree: Checkpoint
  readonly voters: ReadonlyMap<NodeId, VerifierKey>
  /** Voters that must cosign. */
  readonly quorum: number
  /**
   * The voters before the last change of the nodes, while no checkpoint covers it; else none. A verifier that
   * knows only them can follow the change when a majority of them has cosigned too.
   */
  readonly votersBefore: ReadonlyMap<NodeId, VerifierKey>
  /** With which the nodes sign as the log: a voter must have. Null: the tree has such a signature. */
  readonly logKeys: ReadonlyMap<NodeId, VerifierKey> | null
}

/**
 * One round of collecting signatures for one tree: which of them count, and whether they are enough. Each
 * node signs as the log, too. So it does not matter who leads: a leader that is being replaced, or has no
 * keys, certifies like any other; and who knows the log by the keys of some nodes finds one of them.
 */
export class CosignRound {
  readonly #rules: CosignRules
  readonly #cosigned = new Map<NodeId, NoteSignature>()
  /** As the log. */
  readonly #signed = new Map<NodeId, NoteSignature>()

  constructor(rules: CosignRules) {
    this.#rules = rules
  }

  /** The nodes that are asked, perhaps including this one. */
  get nodes(): readonly NodeId[] {
    const { voters, votersBefore } = this.#rules
    return [...new Set([...voters.keys(), ...votersBefore.keys()])]
  }

  get size(): number {
    return Number(this.#rules.tree.size)
  }

  /** Counts what a node that was asked has signed of this very tree. */
  take(from: NodeId, { root, signature, logSignature }: SignedRoot): void {
    const { tree, voters, votersBefore, logKeys } = this.#rules
    const key = voters.get(from) ?? votersBefore.get(from)
    if (key === undefined || !isSameHash(root, tree.root)) return
    const text = renderCheckpoint(tree)
    if (!cosignatureVerifier(key).verify(text, signature)) return
    this.#cosigned.set(from, { name: key.name, keyId: key.keyId, signature })
    const logKey = logKeys?.get(from)
    if (logKey === undefined || logSignature === null) return
    if (!ed25519NoteVerifier(logKey).verify(text, logSignature)) return
    const { name, keyId } = logKey
    this.#signed.set(from, { name, keyId, signature: logSignature })
  }

  get isCertified(): boolean {
    const { voters, quorum, logKeys } = this.#rules
    const isSigned = logKeys === null || countOf(this.#signed, voters) > 0
    return isSigned && countOf(this.#cosigned, voters) >= quorum
  }

  /** A majority of those who voted before has cosigned. */
  get isHandedOver(): boolean {
    const { votersBefore } = this.#rules
    return votersBefore.size === 0 || countOf(this.#cosigned, votersBefore) > votersBefore.size / 2
  }

  /** Those of the log first, each by node. */
  signatures(): readonly NoteSignature[] {
    return [...byNode(this.#signed), ...byNode(this.#cosigned)]
  }
}

type Signatures = ReadonlyMap<NodeId, NoteSignature>

function countOf(signatures: Signatures, nodes: ReadonlyMap<NodeId, VerifierKey>): number {
  return [...signatures.keys()].filter((id) => nodes.has(id)).length
}

function byNode(signatures: Signatures): readonly NoteSignature[] {
  return [...signatures].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, each]) => each)
}

type Keys = Pick<AuditFacts, 'origin' | 'keys'>

/** The keys of the nodes, as verifiers, that count for a tree of this size. */
export function countingKeys(
  { keys }: Pick<AuditFacts, 'keys'>,
  size: number,
): readonly NodeLogKeys[] {
  return keys.filter(
    ({ fromSize, toSize }) => fromSize < size && (toSize === undefined || size <= toSize),
  )
}

/** Of the present voters, where they count for a tree of this size. */
export function voterKeys(
  { origin, keys }: Keys,
  machine: Pick<Machine, 'membership'>,
  size: number,
): ReadonlyMap<NodeId, VerifierKey> {
  const voters = machine.membership().nodes.filter(({ role }) => role === 'voter')
  return keysOf(
    { origin, keys: countingKeys({ keys }, size) },
    voters.map(({ id }) => id),
  )
}

/** Of these nodes, whether they still are any. */
export function keysOf(
  { origin, keys }: Keys,
  nodes: readonly NodeId[],
): ReadonlyMap<NodeId, VerifierKey> {
  const wanted = keys.filter(({ node }) => nodes.includes(node))
  return new Map(wanted.map((each) => [each.node, keyOf(origin, each)]))
}

/** With which each node signs as the log, whether it still is one. */
export function logKeysOf({ origin, keys }: Keys): ReadonlyMap<NodeId, VerifierKey> {
  const keyOfLog = ({ logKey }: NodeLogKeys) => verifierKey(origin, noteKeyTypes.ed25519, logKey)
  return new Map(keys.map((each) => [each.node, keyOfLog(each)]))
}

export function cosignerName(origin: string, node: NodeId): string {
  return `${origin}/node/${node}`
}

function keyOf(origin: string, { node, cosignerKey }: NodeLogKeys): VerifierKey {
  return verifierKey(cosignerName(origin, node), noteKeyTypes.cosignature, cosignerKey)
}

/**
 * The root of this node's own tree at a size. Null for a tree whose leaves this node does not hold, or not soundly.
 */
export async function ownRootAt(
  { auditLog, log }: { readonly auditLog: Pick<AuditLogStore, 'rootAt'>; readonly log: Logger },
  size: number,
): Promise<Uint8Array | null> {
  try {
    return await auditLog.rootAt(size)
  } catch (thrown) {
    log.error({ err: thrown, size }, 'the audit log of this node cannot be read')
    return null
  }
}
