/**
 * Compares this node's audit log with the roots that other nodes sign. All nodes produce the same leaves, so a
 * different root at the same size means that some state, log or program is faulty. If a majority signed the other root,
 * this node must stop. Otherwise it is not yet known which node is wrong: the mismatch is logged, the peer is notified,
 * and both continue.
 */
import type { Logger } from 'pino'
import {
  cosignatureVerifier,
  renderCheckpoint,
  type TreeEvidence,
} from '../../../core/audit/index.js'
import { isSameBytes } from '../../../base/bytes.js'
import { CountersignError } from '../../../base/errors.js'
import { decodeLeniently } from '../../../base/text.js'
import type { NodeId } from '../../../core/raft/index.js'
import { fromHex, renderNote, toBase64 } from '../../../core/signing/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type {
  AuditFacts,
  MachineEvent,
  CertifiedCheckpoint,
} from '../../../core/state-machine/index.js'
import type { AuditLogStore, SignedTree } from '../../storage/index.js'
import type { Clock, DifferingNode, Peers, SignedRoot } from '../ports/index.js'
import { keysOf, ownRootAt, voterKeys } from './cosignatures.js'

interface DivergenceDetectorPorts {
  readonly nodeId: NodeId
  readonly machine: Pick<Machine, 'audit' | 'membership'>
  readonly auditLog: Pick<AuditLogStore, 'rootAt'>
  readonly log: Logger
  /** Sends this node's own signed root to a peer that signed another one. */
  readonly answer: (to: NodeId, size: number) => void
  readonly ask: (to: NodeId, size: number) => void
  /**
   * Called when a majority has signed a different tree: this node is wrong, or the others run on old disk copies.
   * `before` is the last certified tree that matched this node's.
   */
  readonly outvoted: (by: CertifiedCheckpoint, before: CertifiedCheckpoint | null) => void
}

export class DivergenceDetector {
  readonly #ports: DivergenceDetectorPorts
  /** The latest signed root of each node whose root differs from this node's. */
  readonly #differing = new Map<NodeId, SignedRoot>()
  /** The latest certified tree, until it is compared. */
  #certified: CertifiedCheckpoint | null
  #agreed: CertifiedCheckpoint | null = null
  #outvotedAt: number | null = null

  constructor(ports: DivergenceDetectorPorts) {
    this.#ports = ports
    this.#certified = ports.machine.audit()?.certified ?? null
  }

  /** The nodes whose audit log differs. If this node is outvoted, only this node. */
  get differing(): readonly DifferingNode[] {
    if (this.#outvotedAt !== null) return [{ node: this.#ports.nodeId, size: this.#outvotedAt }]
    return [...this.#differing].map(([node, { size }]) => ({ node, size }))
  }

  /** Called for each applied entry. Its checkpoint is compared once the leaves before it are stored. */
  applied(events: readonly MachineEvent[]): void {
    for (const event of events) {
      if (event.kind === 'certified') this.#certified = treeOf(event)
      // A quorum has cosigned more leaves than this node produced from the same entries.
      if (event.kind === 'noise' && event.refusal.code === 'DIVERGED') {
        this.#outvoted(treeOf(event.refusal.details as unknown as CertifiedInHex))
      }
    }
  }

  /** Compares the latest checkpoint. Called after leaves are stored. */
  async stored(): Promise<void> {
    const certified = this.#certified
    if (certified === null) return
    this.#certified = null
    const own = await ownRootAt(this.#ports, certified.size)
    if (own === null) return
    if (isSameBytes(own, certified.root)) this.#agreed = certified
    else this.#outvoted(certified)
  }

  async received(from: NodeId, signed: SignedRoot): Promise<void> {
    const { nodeId, machine, log, answer } = this.#ports
    const { size, root, signature } = signed
    const facts = machine.audit()
    if (facts === null || from === nodeId) return
    const own = await ownRootAt(this.#ports, size)
    if (own === null) return
    if (isSameBytes(own, root)) {
      this.#differing.delete(from)
      return
    }
    const key = keysOf(facts, [from]).get(from)
    const text = renderCheckpoint({ origin: facts.origin, size: BigInt(size), root })
    if (key === undefined || !cosignatureVerifier(key).verify(text, signature)) return
    const before = this.#differing.get(from)
    this.#differing.set(from, signed)
    if (before === undefined) {
      const roots = { own: toBase64(own), other: toBase64(root) }
      log.error(
        { code: 'DIVERGED', peer: from, size, ...roots },
        'a peer has a different audit log',
      )
    }
    // Answer only once per size, because the peer answers too.
    if (before?.size !== size) answer(from, size)
    if (before === undefined) this.#askOthers(from, size)
    this.#count(facts, signed)
  }

  /** Asks the remaining voters, because only a majority can tell which of two nodes is wrong. */
  #askOthers(than: NodeId, size: number): void {
    const { nodeId, machine, ask } = this.#ports
    for (const { id, role } of machine.membership().nodes) {
      if (role === 'voter' && id !== nodeId && id !== than) ask(id, size)
    }
  }

  /** Reports this node as outvoted if a majority has signed this root. */
  #count(facts: AuditFacts, { size, root }: SignedRoot): void {
    const text = renderCheckpoint({ origin: facts.origin, size: BigInt(size), root })
    const signatures = [...voterKeys(facts, this.#ports.machine, size)].flatMap(([node, key]) => {
      const signed = this.#differing.get(node)
      if (signed?.size !== size || !isSameBytes(signed.root, root)) return []
      return [{ name: key.name, keyId: key.keyId, signature: signed.signature }]
    })
    if (signatures.length < facts.cosignQuorum) return
    this.#outvoted({ size, root, note: renderNote({ text, signatures }) })
  }

  #outvoted(by: CertifiedCheckpoint): void {
    if (this.#outvotedAt !== null) return
    this.#outvotedAt = by.size
    this.#ports.outvoted(by, this.#agreed)
  }
}

/** A certified tree as the state machine reports it, with the root in hex. */
interface CertifiedInHex {
  readonly size: number
  readonly root: string
  readonly note: string
}

function treeOf({ size, root, note }: CertifiedInHex): CertifiedCheckpoint {
  return { size, root: fromHex(root) ?? new Uint8Array(), note }
}

/** The first leaf that differs. Leaves are in base64; `own` or `cluster` is null if that tree ends earlier. */
interface FirstDifference {
  /** Leaf index, from 0. */
  readonly index: number
  readonly own: string | null
  readonly cluster: string | null
  /** The node that supplied the cluster's leaf. */
  readonly from: string
}

export const divergenceFormat = 'countersign.divergence.v1'

/** The content of the evidence file. */
export interface Divergence {
  readonly format: typeof divergenceFormat
  readonly node: string
  readonly version: string
  /** This node's wall time, in milliseconds since the epoch. */
  readonly timeMs: number
  /** The checkpoint that a majority of the nodes has cosigned: a signed note. */
  readonly cluster: string
  /** This node's tree of that size, cosigned by it; null if it could not sign. */
  readonly own: string | null
  /** Null if no peer answered in time, or leaves are missing. */
  readonly leaf: FirstDifference | null
  /**
   * The last tree of this node that a majority cosigned, as a signed note. If it contains the differing leaf, the
   * majority has signed two histories, and this node may hold the only copy of the first.
   */
  readonly before: { readonly size: number; readonly note: string } | null
  /** The proof of the nodes, as far as this node knows them. Null if its log could not give one. */
  readonly nodes: string | null
}

/** The error that stops a node whose audit log differs from the majority's. It carries the evidence. */
export class Diverged extends CountersignError {
  readonly tree: SignedTree
  readonly divergence: Divergence
  /** If true, the node is not rebuilt until an operator has inspected it. */
  readonly mayBeOnlyCopy: boolean
  /** The message without its guess at the cause. */
  readonly finding: string

  constructor(tree: SignedTree, divergence: Divergence) {
    const { size } = tree
    const leaf = divergence.leaf?.index ?? null
    const where = leaf === null ? '' : ` Leaf ${leaf} is the first that differs.`
    const what = `The audit log of this node differs from the ${size} leaves that a majority of the nodes signed.`
    const mayBeOnlyCopy = differsInCertifiedPart(tree, divergence)
    const story = mayBeOnlyCopy
      ? ' A majority had signed the log of this node earlier. The other nodes were probably set back to older disks. This may be the only copy of what they lost.'
      : ''
    super('DIVERGED', `${what}${where}${story}`, { details: { size, leaf } })
    this.finding = `${what}${where}`
    this.tree = tree
    this.divergence = divergence
    this.mayBeOnlyCopy = mayBeOnlyCopy
  }
}

/** True if a majority has also signed this node's version of the differing leaf. */
function differsInCertifiedPart({ size }: SignedTree, { before, leaf }: Divergence): boolean {
  if (before === null) return false
  return before.size >= size || (leaf !== null && leaf.index < before.size)
}

/** Limits the search, because the node is out of the cluster until it restarts and is repaired. */
const searchMsMax = 10_000

interface LocatePorts extends SearchPorts {
  readonly identity: { readonly nodeId: string }
  readonly machine: Pick<Machine, 'membership'>
  readonly clock: Clock
  readonly log: Logger
  readonly nodesProof: () => Promise<Uint8Array>
}

/**
 * Returns the error with the proof of the nodes and the first differing leaf added, if they are found in time. This is the last thing
 * that a diverged node does. Never rejects.
 */
export async function locateDivergence(diverged: Diverged, ports: LocatePorts): Promise<Diverged> {
  const { clock } = ports
  let cancel = (): void => undefined
  const tooLate = new Promise<null>((resolve) => {
    cancel = clock.after(searchMsMax, () => {
      resolve(null)
    })
  })
  const [leaf, nodes] = await Promise.all([
    Promise.race([search(diverged, ports), tooLate]),
    Promise.race([ports.nodesProof().then(decodeLeniently, () => null), tooLate]),
  ])
  cancel()
  return new Diverged(diverged.tree, { ...diverged.divergence, leaf, nodes })
}

async function search({ tree }: Diverged, ports: LocatePorts): Promise<FirstDifference | null> {
  const { identity, machine, log } = ports
  for (const { id } of machine.membership().nodes) {
    if (id === identity.nodeId) continue
    try {
      const found = await firstDifference(ports, tree, id)
      if (found !== null) return found
    } catch (thrown) {
      const { code, message } = CountersignError.from(thrown)
      log.warn(
        { peer: id, code, reason: message },
        'a peer could not help to find the first leaf that differs',
      )
    }
  }
  return null
}

interface SearchPorts {
  readonly auditLog: Pick<AuditLogStore, 'size' | 'rootAt' | 'entry'>
  readonly peers: Pick<Peers, 'fetch'>
}

/**
 * Finds the first leaf in which this node's audit log differs from the cluster's, by binary search with one request per
 * level of the tree. Two trees have the same root at a size exactly if their leaves up to it are equal.
 *
 * Returns null if the peer does not have the cluster's tree, or either log lacks leaves. Throws the peer's errors, and
 * TILES_DAMAGED.
 */
async function firstDifference(
  { auditLog, peers }: SearchPorts,
  cluster: { readonly size: number; readonly root: Uint8Array },
  from: NodeId,
): Promise<FirstDifference | null> {
  const whole = await fetchTree(peers, from, cluster.size)
  if (whole === null || !isSameBytes(whole.root, cluster.root)) return null
  let same = 0
  let other = { size: cluster.size, leaf: whole.last.bytes }
  while (other.size - same > 1) {
    const middle = same + Math.floor((other.size - same) / 2)
    const theirs = await fetchTree(peers, from, middle)
    if (theirs === null) return null
    const own = middle > auditLog.size ? null : await auditLog.rootAt(middle)
    if (own === null && middle <= auditLog.size) return null
    if (own !== null && isSameBytes(own, theirs.root)) same = middle
    else other = { size: middle, leaf: theirs.last.bytes }
  }
  const own = await auditLog.entry(same)
  return {
    index: same,
    own: own && toBase64(own),
    cluster: toBase64(other.leaf),
    from,
  }
}

async function fetchTree(
  peers: SearchPorts['peers'],
  from: NodeId,
  size: number,
): Promise<TreeEvidence | null> {
  for await (const answer of peers.fetch(from, { kind: 'tree', size })) {
    if (answer.kind === 'tree') return answer.tree
  }
  throw new CountersignError('UNREACHABLE', `${from} did not answer.`)
}
