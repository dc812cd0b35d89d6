/**
 * Verifies a cluster's whole audit log, trusting only its genesis. After the first leaf that cannot be replayed, the
 * remaining leaves get only the checks that need no state, and are never reported as verified.
 */
import { logOriginName, type Genesis, type Hex32 } from '../../../core/approval/index.js'
import {
  decodeLeaf,
  GrowingTree,
  type Checkpoint,
  type LeafFields,
} from '../../../core/audit/index.js'
import { isSameBytes } from '../../../base/bytes.js'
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
} from '../../../core/signing/index.js'
import {
  differs,
  epochMachine,
  upgradedMachine,
  type InitialMachine,
  type EpochStart,
} from './log-start.js'
import { createMachine, type Machine } from '../machine.js'
import {
  envelopeInLeaf,
  EntryReplay,
  type ReplayDifference,
  type ReadLeaf,
  type UncheckedEntry,
} from './entry-replay.js'

interface LogReplayOptions {
  readonly genesis: Genesis
  readonly clusterId: Hex32
  readonly verify: Verify
  /** Looks up a detached part by digest. Returns undefined if it is not available. */
  readonly part: (digest: string) => Uint8Array | undefined
  /** A state that the caller has verified, and the tree up to it. The replay continues from there. */
  readonly resume?: { readonly machine: Machine; readonly tree: GrowingTree } | undefined
}

export interface UncheckedRest {
  /** The index of the first leaf that could not be replayed. */
  readonly from: number
  readonly why: string
  /** The number of valid signatures in the remaining leaves. */
  readonly signatures: number
  /** The number of commands in the remaining leaves whose key is unknown. */
  readonly unknownKeys: number
}

export type LogVerdict =
  | { readonly kind: 'valid' }
  | ({ readonly kind: 'differs' } & Omit<ReplayDifference, 'index'>)
  | { readonly kind: 'undecided'; readonly why: string }

export class LogReplay {
  readonly #options: LogReplayOptions
  readonly #stateless: StatelessLeafChecks
  #tree = new GrowingTree()
  #machine: Machine | null = null
  #replay: EntryReplay | null = null
  #stopped: UncheckedEntry | null = null
  /** Collects the leaves of the log's first entry until it is complete. */
  #start: Uint8Array[] = []
  #epoch: EpochStart | null = null
  #older: { readonly index: number; readonly records: number } | null = null

  constructor(options: LogReplayOptions) {
    const { genesis, clusterId, verify, resume } = options
    this.#options = options
    this.#stateless = new StatelessLeafChecks(genesis, clusterId, verify)
    const machine = resume?.machine ?? createMachine(genesis, clusterId)
    if (machine.audit() !== null) this.#begin(machine, resume ? [] : machine.genesisLeaves())
  }

  get size(): number {
    return Number(this.#tree.size) + this.#start.length
  }

  /** True if no entry is incomplete. The leaves of one entry may span two of the files in which leaves are served. */
  get isWhole(): boolean {
    return this.#start.length === 0 && this.#replay?.isWhole !== false
  }

  /** The state after the last replayed leaf, or null if none could be replayed. */
  get machine(): Machine | null {
    return this.#machine
  }

  /** If the cluster is older than its audit log: the Raft index at which that log began, and the record count then. */
  get older(): { readonly index: number; readonly records: number } | null {
    return this.#older
  }

  /** The restore that began this log, or null. The caller decides whether to trust its signers. */
  get epoch(): EpochStart | null {
    return this.#epoch
  }

  get unchecked(): UncheckedRest | null {
    if (this.#stopped === null) return null
    const { signatures, unknownKeys } = this.#stateless
    return { from: this.#stopped.index, why: this.#stopped.why, signatures, unknownKeys }
  }

  /** Takes the next leaf. Returns null if no difference has been found. A difference ends the replay. */
  take(leaf: Uint8Array): ReplayDifference | null {
    if (this.#stopped !== null) {
      this.#tree.append(leaf)
      return this.#stateless.take(this.size - 1, leaf)
    }
    if (this.size === 0 && beginsEpoch(leaf)) this.#replay = null
    if (this.#replay === null) return this.#takeStart(leaf)
    const replayed = this.#replay.take(leaf)
    if (replayed.kind === 'differs') return replayed
    return replayed.kind === 'unchecked' ? this.#stop(replayed) : null
  }

  /** Checks, after the last leaf, that the checkpoint matches the leaves and that enough nodes signed it. */
  end(checkpoint: Checkpoint, note: Uint8Array): LogVerdict {
    const root = this.#tree.rootAt(checkpoint.size)
    if (root === null || !isSameBytes(root, checkpoint.root)) {
      return { kind: 'differs', why: 'the checkpoint does not match the leaves' }
    }
    if (!this.isWhole) {
      return { kind: 'differs', why: 'the log ends in the middle of an entry' }
    }
    const { unchecked } = this
    if (unchecked !== null || this.#machine === null) {
      return { kind: 'undecided', why: unchecked?.why ?? 'the log is empty' }
    }
    const check = this.#machine.check({ kind: 'checkpoint', note }, this.#options.verify)
    // A signature can be corrupted in transit, so a bad one does not prove that the log is wrong.
    return check.kind === 'noise'
      ? { kind: 'undecided', why: check.refusal.message }
      : { kind: 'valid' }
  }

  /** Takes a leaf of a log that begins with an existing state instead of genesis. */
  #takeStart(leaf: Uint8Array): ReplayDifference | null {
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

  #raised(start: readonly Uint8Array[]): InitialMachine {
    const leaves: ReadLeaf[] = []
    for (const [index, bytes] of start.entries()) {
      const decoded = decodeLeaf(bytes)
      if (decoded.kind === 'refused')
        return differs(index, `it is not a valid leaf: ${decoded.why}`)
      leaves.push({ index, bytes, fields: decoded.value })
    }
    if (leaves[0]?.fields.type !== 'epoch_start') return upgradedMachine(this.#options, leaves)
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

  #stop(unchecked: UncheckedEntry): ReplayDifference | null {
    this.#stopped = unchecked
    const { index, entry } = unchecked
    for (const [at, leaf] of entry.entries()) {
      const difference = this.#stateless.take(index + at, leaf)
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
 * The checks of a leaf that need no state: it belongs to this log, no earlier leaf of its subject is missing, and its
 * signature matches its command. They cannot show who held the key or whether the rules were followed.
 */
class StatelessLeafChecks {
  /** The number of valid signatures. */
  signatures = 0
  /** The number of commands signed by a key that is neither in genesis nor in an earlier command. */
  unknownKeys = 0
  readonly #genesisOrigin: string
  /** Taken from the first leaf, because the cluster may have been restored. */
  #origin: string | null = null
  readonly #verify: Verify
  /** Keys by id. An id is the hash of its key, so an entry cannot be forged. */
  readonly #keys = new Map<string, PublicKey>()
  readonly #numbers = new Map<string, number>()

  constructor(genesis: Genesis, clusterId: Hex32, verify: Verify) {
    this.#genesisOrigin = logOriginName(genesis, clusterId)
    this.#verify = verify
    for (const key of genesis.keys) this.#learn(key)
  }

  /** Checks the next leaf, which is at `index` in the log. Returns null if it passes. */
  take(index: number, bytes: Uint8Array): ReplayDifference | null {
    const decoded = decodeLeaf(bytes)
    if (decoded.kind === 'refused') return { index, why: `it is not a valid leaf: ${decoded.why}` }
    const { value: fields } = decoded
    const why = this.#whyWrong(fields)
    return why === null ? null : { index, why }
  }

  #whyWrong(fields: LeafFields): string | null {
    const { origin, subj, subjSeq } = fields
    const isOwn =
      origin === this.#genesisOrigin || origin.startsWith(`${this.#genesisOrigin}/epoch/`)
    this.#origin ??= isOwn ? origin : this.#genesisOrigin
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

/** Returns the key documents in a proposal, whether or not it was activated. */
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

function fieldsOf(value: Json): Partial<JsonObject> {
  return typeof value === 'object' && value !== null ? (value as JsonObject) : {}
}
