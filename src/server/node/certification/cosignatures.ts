/**
 * Cosigns the audit log. For a requested size, the node signs the root that it computed itself, whatever root the
 * requester has. It never signs a smaller tree than the last one, or a second root for the same size. The signed tree
 * is durable before the signature is sent.
 */
import type { Logger } from 'pino'
import {
  cosign,
  cosignatureVerifier,
  cosignerName,
  renderCheckpoint,
  type Checkpoint,
} from '../../../core/audit/index.js'
import { isSameBytes } from '../../../base/bytes.js'
import type { NodeId } from '../../../core/raft/index.js'
import {
  ed25519NoteVerifier,
  noteKeyTypes,
  signNote,
  verifierKey,
  type NoteSignature,
  type VerifierKey,
} from '../../../core/signing/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { AuditFacts, NodeLogKeys } from '../../../core/state-machine/index.js'
import type { AuditLogStore, SignedTreeStore } from '../../storage/index.js'
import { isKeyOf, type AuditKeys } from '../membership/identity.js'
import type { Clock, SignedRoot } from '../ports/index.js'

interface CosignerPorts {
  readonly nodeId: NodeId
  /** Null if this node has no audit keys. It then signs nothing. */
  readonly keys: AuditKeys | null
  readonly machine: Pick<Machine, 'audit'>
  readonly auditLog: Pick<AuditLogStore, 'size' | 'rootAt'>
  readonly signedTrees: SignedTreeStore
  readonly clock: Pick<Clock, 'wallMs'>
  readonly log: Logger
  /** `isNew` is true if this node had not signed that tree before. */
  readonly answer: (to: NodeId, signed: SignedRoot, isNew: boolean) => void
  readonly failed: (thrown: unknown) => void
}

export class NodeCosigner {
  readonly #ports: CosignerPorts
  /** The requested size of each node. A new request replaces the old one, which the node has given up. */
  readonly #waiting = new Map<NodeId, number>()
  #isAnswering = false
  #answeredSize = 0
  /** Serializes signing, so that each signed tree is stored before the next. */
  #queued: Promise<unknown> = Promise.resolve()
  #stopped = false

  constructor(ports: CosignerPorts) {
    this.#ports = ports
  }

  /** Queues a request. It is answered once this node has a tree of that size, if it may sign it. */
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
   * Returns null if this node has signed a larger tree, has no valid key, or runs on a snapshot that only one other
   * node has confirmed.
   */
  sign(size: number): Promise<SignedRoot | null> {
    const queued = this.#queued.then(() => this.#sign(size))
    this.#queued = queued.catch(() => undefined)
    return queued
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

  /** Returns the smallest request if it can be served. It goes first, because signing a larger tree rules it out. */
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
    if (last?.size === size && !isSameBytes(last.root, root)) {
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

/** A round without enough answers is abandoned after this time. Requests may be lost, and nodes may be down. */
export const roundMs = 2000
/** How long a round waits for the previous voters after a membership change. */
const handOverMs = 5000

interface OpenRound {
  readonly round: CosignRound
  readonly end: () => void
}

interface CosignaturesPorts {
  readonly clock: Clock
  /** Sends a request to a node, which may be this one. */
  readonly request: (to: NodeId, size: number) => void
}

export class Cosignatures {
  readonly #ports: CosignaturesPorts
  readonly #open = new Set<OpenRound>()
  #stopped = false

  constructor(ports: CosignaturesPorts) {
    this.#ports = ports
  }

  /** Asks the voters to cosign exactly this tree. Returns null if too few sign in time. */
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
  /** The tree as this node computed it. */
  readonly tree: Checkpoint
  readonly voters: ReadonlyMap<NodeId, VerifierKey>
  readonly quorum: number
  /**
   * The voters before the last membership change; empty once a checkpoint covers it. A verifier that knows only those
   * nodes can follow the change if a majority of them cosigns too.
   */
  readonly votersBefore: ReadonlyMap<NodeId, VerifierKey>
  /** The keys with which nodes sign as the log. One voter must do so. Null if the tree already has such a signature. */
  readonly logKeys: ReadonlyMap<NodeId, VerifierKey> | null
}

/**
 * Counts the valid signatures for one tree. Every node signs both as a cosigner and as the log. So it does not matter
 * which node leads: a leader that is being replaced, or has no keys, can certify too. And a verifier that knows only
 * some nodes' log keys still finds a signature that it can check.
 */
export class CosignRound {
  readonly #rules: CosignRules
  readonly #cosigned = new Map<NodeId, NoteSignature>()
  readonly #signed = new Map<NodeId, NoteSignature>()

  constructor(rules: CosignRules) {
    this.#rules = rules
  }

  /** The nodes to ask, which may include this one. */
  get nodes(): readonly NodeId[] {
    const { voters, votersBefore } = this.#rules
    return [...new Set([...voters.keys(), ...votersBefore.keys()])]
  }

  get size(): number {
    return Number(this.#rules.tree.size)
  }

  /** Counts a signature if it is valid, for this tree, and from a node that was asked. */
  take(from: NodeId, { root, signature, logSignature }: SignedRoot): void {
    const { tree, voters, votersBefore, logKeys } = this.#rules
    const key = voters.get(from) ?? votersBefore.get(from)
    if (key === undefined || !isSameBytes(root, tree.root)) return
    const text = renderCheckpoint(tree)
    if (!cosignatureVerifier(key).verify(text, signature)) return
    this.#cosigned.set(from, { name: key.name, keyId: key.keyId, signature })
    const logKey = logKeys?.get(from)
    if (logKey === undefined) return
    if (!ed25519NoteVerifier(logKey).verify(text, logSignature)) return
    const { name, keyId } = logKey
    this.#signed.set(from, { name, keyId, signature: logSignature })
  }

  get isCertified(): boolean {
    const { voters, quorum, logKeys } = this.#rules
    const isSigned = logKeys === null || countOf(this.#signed, voters) > 0
    return isSigned && countOf(this.#cosigned, voters) >= quorum
  }

  /** True if a majority of the previous voters has cosigned, or none are needed. */
  get isHandedOver(): boolean {
    const { votersBefore } = this.#rules
    return votersBefore.size === 0 || countOf(this.#cosigned, votersBefore) > votersBefore.size / 2
  }

  /** Returns the log signatures, then the cosignatures, each sorted by node. */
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

/** Returns the node keys that are valid for a tree of this size. */
export function countingKeys(
  { keys }: Pick<AuditFacts, 'keys'>,
  size: number,
): readonly NodeLogKeys[] {
  return keys.filter(
    ({ fromSize, toSize }) => fromSize < size && (toSize === undefined || size <= toSize),
  )
}

/** Returns the current voters' cosigner keys that are valid for a tree of this size. */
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

/** Returns the cosigner keys of these nodes, including former members. */
export function keysOf(
  { origin, keys }: Keys,
  nodes: readonly NodeId[],
): ReadonlyMap<NodeId, VerifierKey> {
  const wanted = keys.filter(({ node }) => nodes.includes(node))
  return new Map(wanted.map((each) => [each.node, keyOf(origin, each)]))
}

/** Returns the log key of each node, including former members. */
export function logKeysOf({ origin, keys }: Keys): ReadonlyMap<NodeId, VerifierKey> {
  const keyOfLog = ({ logKey }: NodeLogKeys) => verifierKey(origin, noteKeyTypes.ed25519, logKey)
  return new Map(keys.map((each) => [each.node, keyOfLog(each)]))
}

function keyOf(origin: string, { node, cosignerKey }: NodeLogKeys): VerifierKey {
  return verifierKey(cosignerName(origin, node), noteKeyTypes.cosignature, cosignerKey)
}

/** Returns the root of this node's tree at a size; null if its leaves are missing or damaged. */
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
