/**
 * A cluster's whole audit log checked again by whoever trusts its genesis and nothing else: leaves in,
 * a verdict out. From the first leaf on that cannot be checked, the rest is looked at as far as leaves show
 * something by themselves; it never counts as checked.
 */
import { originOf, type Genesis, type Hex32 } from '../../approval/index.js'
import {
  decodeLeaf,
  GrowingTree,
  isSameHash,
  type Checkpoint,
  type LeafFields,
} from '../../audit/index.js'
import {
  decodeCanonical,
  decodePersonKey,
  messageDigest,
  verifyEnvelope,
  type Json,
  type JsonObject,
  type KeyDescription,
  type PublicKey,
  type Verify,
} from '../../signing/index.js'
import { differs, epochMachine, raisedMachine, type Raised, type EpochStart } from './log-start.js'
import { createMachine, type Machine } from '../machine.js'
import {
  envelopeInLeaf,
  EntryReplay,
  type Difference,
  type ReadLeaf,
  type Unchecked,
} from './entry-replay.js'

interface LogReplayOptions {
  readonly genesis: Genesis
  readonly clusterId: Hex32
  readonly verify: Verify
  /** Detached parts by digest; undefined: it is not at hand. */
  readonly part: (digest: string) => Uint8Array | undefined
  /** A state that the caller has verified, and the leaves up to it. The replay goes on from there. */
  readonly resume?: { readonly machine: Machine; readonly tree: GrowingTree } | undefined
}

export interface UncheckedRest {
  /** Index of the first leaf that could not be checked. */
  readonly from: number
  readonly why: string
  /** Signatures in the rest that fit their command. */
  readonly signatures: number
  /** Commands in the rest whose key is not known. */
  readonly unknownKeys: number
}

export type LogVerdict =
  | { readonly kind: 'valid' }
  | ({ readonly kind: 'differs' } & Omit<Difference, 'index'>)
  | { readonly kind: 'undecided'; readonly why: string }

export class LogReplay {
  readonly #options: LogReplayOptions
  readonly #alone: LeavesAlone
  #tree = new GrowingTree()
  #machine: Machine | null = null
  #replay: EntryReplay | null = null
  #stopped: Unchecked | null = null
  /** Leaves of the entry that raised the cluster, until all are there. */
  #start: Uint8Array[] = []
  #epoch: EpochStart | null = null
  #older: { readonly index: number; readonly records: number } | null = null

  constructor(options: LogReplayOptions) {
    const { genesis, clusterId, verify, resume } = options
    this.#options = options
    this.#alone = new LeavesAlone(genesis, clusterId, verify)
    const machine = resume?.machine ?? createMachine(genesis, clusterId)
    if (machine.audit() !== null) this.#begin(machine, resume ? [] : machine.genesisLeaves())
  }

  /** Leaves taken so far. */
  get size(): number {
    return Number(this.#tree.size) + this.#start.length
  }

  /** No entry is open: its leaves may stand in two bundles. */
  get isWhole(): boolean {
    return this.#start.length === 0 && this.#replay?.isWhole !== false
  }

  /** The state after the last leaf that was checked; null when none could be. */
  get machine(): Machine | null {
    return this.#machine
  }

  /** Where the log begins in a cluster that is older, and how many records stood there then. */
  get older(): { readonly index: number; readonly records: number } | null {
    return this.#older
  }

  /** Who has restored the cluster; null when it never was. Whether that counts is for the caller to say. */
  get epoch(): EpochStart | null {
    return this.#epoch
  }

  get unjudged(): UncheckedRest | null {
    if (this.#stopped === null) return null
    const { signatures, unknownKeys } = this.#alone
    return { from: this.#stopped.index, why: this.#stopped.why, signatures, unknownKeys }
  }

  /** The next leaf. Null: nothing is wrong up to here. After a difference there is nothing to take. */
  take(leaf: Uint8Array): Difference | null {
    if (this.#stopped !== null) {
      this.#tree.append(leaf)
      return this.#alone.take(this.size - 1, leaf)
    }
    if (this.size === 0 && beginsEpoch(leaf)) this.#replay = null
    if (this.#replay === null) return this.#takeStart(leaf)
    const replayed = this.#replay.take(leaf)
    if (replayed.kind === 'differs') return replayed
    return replayed.kind === 'unchecked' ? this.#stop(replayed) : null
  }

  /** After the last leaf: whether the signed tree is that of the leaves, and nodes stand for it. */
  end(checkpoint: Checkpoint, note: Uint8Array): LogVerdict {
    const root = this.#tree.rootAt(checkpoint.size)
    if (root === null || !isSameHash(root, checkpoint.root)) {
      return { kind: 'differs', why: 'the checkpoint does not match the leaves' }
    }
    if (!this.isWhole) {
      return { kind: 'differs', why: 'the log ends in the middle of an entry' }
    }
    const { unjudged } = this
    if (unjudged !== null || this.#machine === null) {
      return { kind: 'undecided', why: unjudged?.why ?? 'the log is empty' }
    }
    const check = this.#machine.check({ kind: 'checkpoint', note }, this.#options.verify)
    // Anybody on the way can spoil a signature: it proves nothing against the log.
    return check.kind === 'noise'
      ? { kind: 'undecided', why: check.refusal.message }
      : { kind: 'valid' }
  }

  /** The log begins with the state that older entries had made. */
  #takeStart(leaf: Uint8Array): Difference | null {
    this.#start.push(leaf)
    const first = decodeLeaf(this.#start[0] ?? leaf)
    if (first.kind === 'ok' && this.#start.length < first.value.n) return null
    const start = this.#start
    this.#start = []
    const raised = this.#raised(start)
    if (raised.kind === 'differs') return raised
    if (raised.kind === 'unchecked') {
      for (const each of start) this.#tree.append(each)
      return this.#stop(raised)
    }
    const { machine, records } = raised
    if (this.#epoch === null) this.#older = { index: machine.status().appliedIndex, records }
    const replay = this.#begin(
      machine,
      start.map((bytes) => ({ bytes, parts: [] })),
    )
    for (const each of start) replay.take(each)
    return null
  }

  #raised(start: readonly Uint8Array[]): Raised {
    const leaves: ReadLeaf[] = []
    for (const [index, bytes] of start.entries()) {
      const decoded = decodeLeaf(bytes)
      if (decoded.kind === 'refused')
        return differs(index, `it is not a valid leaf: ${decoded.why}`)
      leaves.push({ index, bytes, fields: decoded.value })
    }
    if (leaves[0]?.fields.type !== 'epoch_start') return raisedMachine(this.#options, leaves)
    const { start: epoch = null, ...raised } = epochMachine(this.#options, leaves)
    this.#epoch = epoch
    return raised
  }

  #begin(machine: Machine, made: ReturnType<Machine['genesisLeaves']>): EntryReplay {
    const { verify, part, resume } = this.#options
    this.#machine = machine
    this.#replay = new EntryReplay({ machine, verify, made, part, tree: resume?.tree })
    this.#tree = this.#replay.tree
    return this.#replay
  }

  #stop(unchecked: Unchecked): Difference | null {
    this.#stopped = unchecked
    const { index, entry } = unchecked
    for (const [at, leaf] of entry.entries()) {
      const difference = this.#alone.take(index + at, leaf)
      if (difference !== null) return difference
    }
    return null
  }
}

function beginsEpoch(leaf: Uint8Array): boolean {
  const decoded = decodeLeaf(leaf)
  return decoded.kind === 'ok' && decoded.value.type === 'epoch_start'
}

const keysPrefix = '/sys/keys/'

/**
 * What a leaf shows without the state that it was made in: that it is of this log, that none of its
 * subject's leaves is missing before it, and that its signature fits the command that it holds. Who held
 * the key then, and whether the rules were kept, it does not show.
 */
class LeavesAlone {
  /** Signatures that fit their command. */
  signatures = 0
  /** Commands signed by a key that stands neither in genesis nor in a command that was read. */
  unknownKeys = 0
  readonly #founded: string
  /** Of the first leaf: the cluster may have been restored. */
  #origin: string | null = null
  readonly #verify: Verify
  /** By id; an id is the hash of its key, so nobody can put another one there. */
  readonly #keys = new Map<string, PublicKey>()
  readonly #numbers = new Map<string, number>()

  constructor(genesis: Genesis, clusterId: Hex32, verify: Verify) {
    this.#founded = originOf(genesis, clusterId)
    this.#verify = verify
    for (const key of genesis.keys) this.#learn(key)
  }

  /** The next leaf; `index` is its place in the log. Null: nothing is wrong with it. */
  take(index: number, bytes: Uint8Array): Difference | null {
    const decoded = decodeLeaf(bytes)
    if (decoded.kind === 'refused') return { index, why: `it is not a valid leaf: ${decoded.why}` }
    const { value: fields } = decoded
    const why = this.#whyWrong(fields)
    return why === null ? null : { index, why }
  }

  #whyWrong(fields: LeafFields): string | null {
    const { origin, subj, subjSeq } = fields
    const isOwn = origin === this.#founded || origin.startsWith(`${this.#founded}/epoch/`)
    this.#origin ??= isOwn ? origin : this.#founded
    if (origin !== this.#origin) return `it is a leaf of ${origin}, not of ${this.#origin}`
    const before = this.#numbers.get(subj)
    this.#numbers.set(subj, subjSeq)
    if (before !== undefined && subjSeq !== before + 1) {
      return `it is leaf ${subjSeq} of ${subj}, and the one before it was ${before}`
    }
    return this.#whyUnsigned(fields)
  }

  #whyUnsigned(fields: LeafFields): string | null {
    const envelope = envelopeInLeaf(fields)
    if (envelope === null) return null
    const { type, body, keyId } = envelope
    if (messageDigest(type, body) !== fields.cmdHash) return 'its command does not match its digest'
    const key = this.#keys.get(keyId)
    if (key === undefined) {
      this.unknownKeys += 1
    } else {
      if (!verifyEnvelope(envelope, key, this.#verify)) {
        return `the signature of ${fields.actor} does not match its command`
      }
      this.signatures += 1
    }
    for (const proposed of keysProposedIn(body)) this.#learn(proposed)
    return null
  }

  #learn(key: KeyDescription): void {
    const decoded = decodePersonKey(key)
    if (decoded.kind === 'ok') this.#keys.set(decoded.keyId, decoded.publicKey)
  }
}

/** Documents of keys in a proposal, whatever became of it. */
function keysProposedIn(body: Uint8Array): readonly KeyDescription[] {
  const decoded = decodeCanonical(body)
  const message = decoded.kind === 'ok' ? fieldsOf(decoded.value) : {}
  const ops = Array.isArray(message['ops']) ? (message['ops'] as readonly Json[]) : []
  return ops.flatMap((op) => {
    const { path, value = null } = fieldsOf(op)
    const { publicKey } = fieldsOf(value)
    const isKey = typeof path === 'string' && path.startsWith(keysPrefix)
    return isKey && typeof publicKey === 'string' ? [value as unknown as KeyDescription] : []
  })
}

/** None where it is no object. */
function fieldsOf(value: Json): Partial<JsonObject> {
  return typeof value === 'object' && value !== null ? (value as JsonObject) : {}
}
