/**
 * The audit log of this node beside what others have signed. All nodes make the same leaves, so another
 * root at the same size means that a state, a log or a program is not what it should be. If a majority has
 * signed the other root, this node is the wrong one and must not go on. If none has, nobody can tell yet:
 * it is logged, the other node is notified, and both go on.
 */
import type { Logger } from 'pino'
import {
  cosignatureVerifier,
  isSameHash,
  renderCheckpoint,
  type TreeEvidence,
} from '../../audit/index.js'
import { CountersignError } from '../../base/errors.js'
import type { NodeId } from '../../raft/index.js'
import { fromHex, renderNote, toBase64 } from '../../signing/index.js'
import type { AuditFacts, Machine, MachineEvent } from '../../state-machine/index.js'
import type { AuditLogStore } from '../../storage/index.js'
import type { Clock, DifferingNode, Peers, SignedRoot } from '../ports/index.js'
import { keysOf, ownRootAt, voterKeys } from './cosignatures.js'

/** A tree that a majority has signed, and that is not this node's. */
export interface OtherTree {
  readonly size: number
  readonly root: Uint8Array
  /** Signed note with the cosignatures. */
  readonly note: string
}

interface OtherTreesPorts {
  readonly nodeId: NodeId
  readonly machine: Pick<Machine, 'audit' | 'membership'>
  readonly auditLog: Pick<AuditLogStore, 'rootAt'>
  readonly log: Logger
  /** Sends this node's own signed root to a peer that signed another one. */
  readonly answer: (to: NodeId, size: number) => void
  /** Asks another node for its signed root. */
  readonly ask: (to: NodeId, size: number) => void
  /**
   * This node is the wrong one, or the others have gone back: `before` is the last tree that a majority has signed
   * and that is this node's, too.
   */
  readonly outvoted: (by: OtherTree, before: OtherTree | null) => void
}

export class OtherTrees {
  readonly #ports: OtherTreesPorts
  /** The latest root of each node that has last signed another one than this node has made. */
  readonly #differing = new Map<NodeId, SignedRoot>()
  /** Not yet compared. */
  #certified: OtherTree | null
  #agreed: OtherTree | null = null
  #outvotedAt: number | null = null

  constructor(ports: OtherTreesPorts) {
    this.#ports = ports
    this.#certified = ports.machine.audit()?.certified ?? null
  }

  /** This node alone when it is the wrong one. */
  get differing(): readonly DifferingNode[] {
    if (this.#outvotedAt !== null) return [{ node: this.#ports.nodeId, size: this.#outvotedAt }]
    return [...this.#differing].map(([node, { size }]) => ({ node, size }))
  }

  /** An entry was applied. A checkpoint in it is looked at once the leaves before it are stored. */
  applied(events: readonly MachineEvent[]): void {
    for (const event of events) {
      if (event.kind === 'certified') this.#certified = treeOf(event)
      // Enough nodes have cosigned more leaves than this one has made of the same entries.
      if (event.kind === 'noise' && event.refusal.code === 'DIVERGED') {
        this.#outvoted(treeOf(event.refusal.details as unknown as CertifiedInHex))
      }
    }
  }

  /** What was applied is in the audit log of this node. */
  async stored(): Promise<void> {
    const certified = this.#certified
    if (certified === null) return
    this.#certified = null
    const own = await ownRootAt(this.#ports, certified.size)
    if (own === null) return
    if (isSameHash(own, certified.root)) this.#agreed = certified
    else this.#outvoted(certified)
  }

  async heard(from: NodeId, signed: SignedRoot): Promise<void> {
    const { nodeId, machine, log, answer } = this.#ports
    const { size, root, signature } = signed
    const facts = machine.audit()
    if (facts === null || from === nodeId) return
    const own = await ownRootAt(this.#ports, size)
    if (own === null) return
    if (isSameHash(own, root)) {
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
    // Once for each size: the other one answers as well.
    if (before?.size !== size) answer(from, size)
    if (before === undefined) this.#askOthers(from, size)
    this.#count(facts, signed)
  }

  /** Which of the two is wrong, only a majority can tell. */
  #askOthers(than: NodeId, size: number): void {
    const { nodeId, machine, ask } = this.#ports
    for (const { id, role } of machine.membership().nodes) {
      if (role === 'voter' && id !== nodeId && id !== than) ask(id, size)
    }
  }

  /** Has a majority signed this root? */
  #count(facts: AuditFacts, { size, root }: SignedRoot): void {
    const text = renderCheckpoint({ origin: facts.origin, size: BigInt(size), root })
    const signatures = [...voterKeys(facts, this.#ports.machine, size)].flatMap(([node, key]) => {
      const signed = this.#differing.get(node)
      if (signed?.size !== size || !isSameHash(signed.root, root)) return []
      return [{ name: key.name, keyId: key.keyId, signature: signed.signature }]
    })
    if (signatures.length < facts.cosignQuorum) return
    this.#outvoted({ size, root, note: renderNote({ text, signatures }) })
  }

  #outvoted(by: OtherTree): void {
    if (this.#outvotedAt !== null) return
    this.#outvotedAt = by.size
    this.#ports.outvoted(by, this.#agreed)
  }
}

/** As the state machine names it. */
interface CertifiedInHex {
  readonly size: number
  readonly root: string
  readonly note: string
}

function treeOf({ size, root, note }: CertifiedInHex): OtherTree {
  return { size, root: fromHex(root) ?? new Uint8Array(), note }
}

/** Leaves are in base64; null where a tree ends before it. */
interface FirstDifference {
  /** Place in the tree, from 0. */
  readonly index: number
  readonly own: string | null
  readonly cluster: string | null
  /** The node that gave the leaf of the cluster. */
  readonly from: string
}

export const divergenceFormat = 'countersign.divergence.v1'

/** The content of the evidence file. */
export interface Divergence {
  readonly format: typeof divergenceFormat
  readonly node: string
  readonly version: string
  /** By this node's wall clock, since the epoch. */
  readonly timeMs: number
  /** The checkpoint that a majority of the nodes has cosigned: a signed note. */
  readonly cluster: string
  /** The tree of that size as this node has it, cosigned by it; null when it could not sign it. */
  readonly own: string | null
  /** Null when no other node could be asked in time, or leaves are missing. */
  readonly leaf: FirstDifference | null
  /**
   * The last tree of this node that a majority has cosigned: a signed note. When the leaf that differs is in it,
   * the majority has signed two histories, and this node may hold the only copy of the first.
   */
  readonly before: { readonly size: number; readonly note: string } | null
}

/** What a majority has signed. */
interface CertifiedTree {
  readonly size: number
  readonly root: Uint8Array
}

/** This node has made another audit log than a majority: why it ends, and what it leaves as evidence. */
export class Diverged extends CountersignError {
  readonly tree: CertifiedTree
  readonly divergence: Divergence
  /** Then nothing is rebuilt before a person has looked. */
  readonly mayBeOnlyCopy: boolean
  /** The message without its guess at the cause. */
  readonly finding: string

  constructor(tree: CertifiedTree, divergence: Divergence) {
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

/** Has a majority signed the leaf that differs as this node has it, too? */
function differsInCertifiedPart({ size }: CertifiedTree, { before, leaf }: Divergence): boolean {
  if (before === null) return false
  return before.size >= size || (leaf !== null && leaf.index < before.size)
}

/** The node is out of the cluster meanwhile, and is to come back repaired. */
const searchMsMax = 10_000

interface LocatePorts extends SearchPorts {
  readonly identity: { readonly nodeId: string }
  readonly machine: Pick<Machine, 'membership'>
  readonly clock: Clock
  readonly log: Logger
}

/**
 * The last that a node does whose audit log differs from that of the cluster: it finds out where. The same with the
 * first leaf that differs, if another node helps to find it. Never rejects.
 */
export async function locateDivergence(diverged: Diverged, ports: LocatePorts): Promise<Diverged> {
  const { clock } = ports
  let cancel = (): void => undefined
  const tooLate = new Promise<null>((resolve) => {
    cancel = clock.after(searchMsMax, () => {
      resolve(null)
    })
  })
  const leaf = await Promise.race([search(diverged, ports), tooLate])
  cancel()
  return leaf === null ? diverged : new Diverged(diverged.tree, { ...diverged.divergence, leaf })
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
 * The first leaf in which this node's audit log differs from that of the cluster. Two trees have one root at a size
 * exactly when their leaves are the same up to it: so halving finds the place, with one question for each level of
 * the tree.
 *
 * Null when that peer does not have the tree of the cluster, or either log lacks leaves. Throws what the peer
 * answers, and TILES_DAMAGED.
 */
async function firstDifference(
  { auditLog, peers }: SearchPorts,
  cluster: { readonly size: number; readonly root: Uint8Array },
  from: NodeId,
): Promise<FirstDifference | null> {
  const whole = await fetchTree(peers, from, cluster.size)
  if (whole === null || !isSameHash(whole.root, cluster.root)) return null
  let same = 0
  let other = { size: cluster.size, leaf: whole.last.bytes }
  while (other.size - same > 1) {
    const middle = same + Math.floor((other.size - same) / 2)
    const theirs = await fetchTree(peers, from, middle)
    if (theirs === null) return null
    const own = middle > auditLog.size ? null : await auditLog.rootAt(middle)
    if (own === null && middle <= auditLog.size) return null
    if (own !== null && isSameHash(own, theirs.root)) same = middle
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
