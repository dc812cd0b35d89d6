/**
 * Builds receipts, which prove that a change took effect: its record, with its leaf and proofs from the audit log. A
 * receipt waits until enough nodes, or witnesses, have cosigned a tree that covers all of it.
 */
import {
  leafHash,
  parseCheckpoint,
  verifyInclusion,
  type ProofFile,
} from '../../../core/audit/index.js'
import {
  receiptBytesMax,
  renderPromise,
  encodeNodesProof,
  encodeReceipt,
  nodesProofOf,
  renderRestoredState,
  signPromise,
  type IncludedLeaf,
  type ProvenActivation,
  type Receipt,
} from '../../../core/audit/receipt/index.js'
import { caches } from '../../../base/caches.js'
import { CountersignError } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import {
  asJson,
  decodeCanonical,
  encodeCanonical,
  parseNote,
  toHex,
  type JsonObject,
  type Signer,
} from '../../../core/signing/index.js'
import type {
  ActivationEvidence,
  ReceiptEvidence,
  RestoredStateEvidence,
  Machine,
} from '../../../domain/queries/index.js'
import { RestoredState } from '../../../core/state-machine/index.js'
import type { AuditLogStore, MirroredCheckpoint } from '../../storage/index.js'
import { promiseMs, receiptPollMs, receiptWaitMs } from '../limits.js'
import type { Clock, NodePort, ServedReceiptLevel, Subscription } from '../ports/index.js'
import type { CosignedTrees } from './cosigned-trees.js'
import { ExposedLeaf } from './exposed-leaf.js'
import { paced } from '../../../base/pacing.js'

interface ReceiptParts {
  /** Returns the latest checkpoint of this level as a signed note; null before the first. */
  readonly checkpoint: (level: CosignedLevel) => string | null
  /** Requests cosignatures from the voters, which also prompts the leader to append a checkpoint. */
  readonly cosigned: Pick<CosignedTrees, 'covering'>
  readonly auditLog: Pick<AuditLogStore, 'entry' | 'entriesFrom' | 'inclusion' | 'size'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs' | 'after'>
  readonly identity: { readonly nodeId: string; readonly clusterId: string }
  /** Spreads the work over event loop iterations: a thousand services that start together request receipts together. */
  readonly timeSlices: TimeSlices
  /** Signs promises: receipts that only this node has signed, issued before a checkpoint covers the leaf. */
  readonly nodeKey: Signer
  /** Calls `listener` after the leaves of each batch are written. */
  readonly onStored: (listener: () => void) => Subscription
}

interface ServedReceiptParts extends ReceiptParts {
  readonly machine: Pick<Machine, 'reads' | 'audit'>
  readonly read: NodePort['read']
  readonly auditLog: AuditLogStore
}

const keptBytesMax = 8 * 1024 * 1024

/** Serves receipts for activations and for values that predate a disaster restore. */
export function serveReceipts(parts: ServedReceiptParts): NodePort['receipt'] {
  const { machine, read, auditLog, timeSlices, checkpoint } = parts
  const receipts = new Receipts(parts)
  const previousValues = new PreviousValues(auditLog)
  const exposedAt = (level: CosignedLevel): ExposedLeaf =>
    new ExposedLeaf({ ...parts, coveredSize: () => sizeOf(checkpoint(level)) })
  const exposed = { certified: exposedAt('certified'), witnessed: exposedAt('witnessed') }
  /** The readers of a change ask together, and share the work. */
  const underWay = new Map<string, Promise<Uint8Array>>()
  /** Replicas that start one after another get the same bytes, until the state or a checkpoint changes. */
  const latest = caches.recent<string, { readonly files: Map<string, Uint8Array>; bytes: number }>(
    1,
  )
  const make: NodePort['receipt'] = async (changeId, { level, lineage }) => {
    const untilMs = parts.clock.monotonicMs() + receiptWaitMs
    for (;;) {
      const found = await timeSlices.run(paced(() => machine.reads.evidence(changeId, lineage)))
      if (found.kind === 'refused') throw CountersignError.fromRefusal(found.refusal)
      if (found.kind === 'stood') return previousValues.compose(found.evidence)
      const file = await receipts.compose(found.evidence, level)
      if (level === 'promised') return file
      if (!(await exposed[level].waitForLater(file, found.evidence.state.index, untilMs)))
        return file
    }
  }
  return async (changeId, how) => {
    const { revision } = await read(how.consistency, () => undefined)
    const name = [changeId, how.level, how.lineage, revision].join()
    const basis = [revision, auditLog.entriesFrom, checkpoint('certified'), checkpoint('witnessed')]
    const kept = latest.of(basis.join(), () => ({ files: new Map(), bytes: 0 }))
    const known = kept.files.get(name)
    if (known !== undefined) return known
    const isFirst = !underWay.has(name)
    const receipt = underWay.get(name) ?? make(changeId, how).finally(() => underWay.delete(name))
    underWay.set(name, receipt)
    const file = await receipt
    // A promise names a deadline, so it is signed each time.
    if (isFirst && how.level !== 'promised' && kept.bytes + file.length <= keptBytesMax) {
      kept.files.set(name, file)
      kept.bytes += file.length
    }
    return file
  }
}

type CosignedLevel = Exclude<ServedReceiptLevel, 'promised'>

export class Receipts {
  readonly #parts: ReceiptParts
  /** Caches the first checkpoint in the log that covers a leaf, by leaf index. */
  readonly #covering = new Map<number, MirroredCheckpoint>()
  /** A reader asks for many receipts at its start, and all have the same leaf for the state. */
  #latestStateLeaf: { readonly name: string; readonly placed: IncludedLeaf } | undefined

  constructor(parts: ReceiptParts) {
    this.#parts = parts
  }

  /** Throws NOT_CERTIFIED, UNWITNESSED, UNKNOWN_TILE, TILES_DAMAGED, TOO_LARGE. */
  async compose(evidence: ReceiptEvidence, level: ServedReceiptLevel): Promise<Uint8Array> {
    if (level === 'promised') return this.#promise(evidence)
    const { state, approvals, rules, risk, genesis, epoch, members, takenBack: back } = evidence
    const signed = await this.#covered(1 + Math.max(state.index, evidence.leaf), level)
    const [activation, stateLeaf, steps] = await Promise.all([
      this.#activation(evidence, signed),
      this.#stateLeaf(state.index, signed),
      this.#members(members),
    ])
    const rollbackLeaf =
      back === null ? null : { index: back, ...(await this.#proven(back, signed)) }
    const encoding = encodeReceipt({
      ...activation,
      approvals,
      rules,
      risk,
      epoch,
      genesis: asJson(genesis),
      state: { ...state, ...stateLeaf },
      takenBack: rollbackLeaf,
      members: steps,
      ...(evidence.lineage && { lineage: evidence.lineage }),
    })
    const bytes = await this.#parts.timeSlices.run(encoding)
    if (bytes.length <= receiptBytesMax) return bytes
    throw new CountersignError('TOO_LARGE', 'The receipt is larger than the limit of 32 MiB.', {
      details: { bytes: bytes.length, most: receiptBytesMax },
    })
  }

  /** Returns the proof of the nodes, up to the latest certified checkpoint. Throws UNKNOWN_TILE, TILES_DAMAGED. */
  async composeNodes({
    genesis,
    epoch,
    members,
  }: ReturnType<Machine['nodesEvidence']>): Promise<Uint8Array> {
    const size = sizeOf(this.#parts.checkpoint('certified'))
    const steps = await this.#members(members.filter(({ leaf }) => leaf < size))
    const { clusterId } = this.#parts.identity
    return encodeNodesProof(
      nodesProofOf({ genesis: asJson(genesis), epoch, members: steps }, clusterId),
    )
  }

  #members(members: ReceiptEvidence['members']): Promise<Receipt['members']> {
    return Promise.all(
      members.map(async (step) => this.#activation(step, await this.#firstCovering(step.leaf))),
    )
  }

  async #stateLeaf(first: number, signed: MirroredCheckpoint): Promise<IncludedLeaf> {
    const name = `${first} ${signed.note.text}`
    if (this.#latestStateLeaf?.name !== name) {
      const index = await this.#lastWithState(first, signed)
      this.#latestStateLeaf = { name, placed: { index, ...(await this.#proven(index, signed)) } }
    }
    return this.#latestStateLeaf.placed
  }

  /**
   * Prefers the tree's last leaf if it names the same state (checkpoints do not change the state). The receipt then
   * shows that nothing happened up to the time of the cosignatures.
   */
  async #lastWithState(index: number, { checkpoint }: MirroredCheckpoint): Promise<number> {
    const last = Number(checkpoint.size) - 1
    if (last === index) return index
    const { auditLog } = this.#parts
    const [leaf, lastLeaf] = await Promise.all([
      readLeaf(auditLog, index),
      readLeaf(auditLog, last),
    ])
    return leaf['post'] === lastLeaf['post'] ? last : index
  }

  async #promise({ leaf: at, genesis, epoch }: ReceiptEvidence): Promise<Uint8Array> {
    const { identity, nodeKey, clock } = this.#parts
    const leaf = await readLeaf(this.#parts.auditLog, at)
    const { ri: index, rt: term } = leaf as { readonly ri: number; readonly rt: number }
    const place = {
      clusterId: identity.clusterId,
      node: identity.nodeId,
      index,
      term,
      leaf: at,
      leafHash: toHex(leafHash(encodeCanonical(leaf))),
      dueBy: clock.wallMs() + promiseMs,
    }
    const promise = signPromise(place, nodeKey)
    const text = renderPromise({
      leaf,
      promise,
      epoch,
      genesis: asJson(genesis),
    })
    return new TextEncoder().encode(text)
  }

  /** Resolves with the latest checkpoint if it covers `size` leaves, else with the first tree that does. */
  #covered(size: number, level: CosignedLevel): Promise<MirroredCheckpoint> {
    const { clock, onStored, checkpoint, cosigned } = this.#parts
    const known = this.#usable(checkpoint(level), size)
    if (known !== null) return Promise.resolve(known)
    const until = clock.monotonicMs() + receiptWaitMs
    return new Promise((resolve, reject) => {
      let cancel = (): void => undefined
      let collected: string | null = null
      let isOver = false
      const check = (): void => {
        if (isOver) return
        cancel()
        const signed = this.#usable(collected ?? checkpoint(level), size)
        // Cosignatures of nodes trigger a check when they arrive. Those of witnesses have to be polled.
        if (signed === null && clock.monotonicMs() < until) {
          cancel = clock.after(receiptPollMs, check)
          return
        }
        isOver = true
        subscription.close()
        if (signed === null) reject(this.#tooEarly(size, level))
        else resolve(signed)
      }
      const subscription = onStored(check)
      cancel = clock.after(receiptPollMs, check)
      void cosigned.covering(size).then((tree) => {
        if (level === 'certified') collected = tree?.note ?? null
        check()
      })
    })
  }

  /** Returns null unless the note's tree has at least `size` leaves and this node has all of them. */
  #usable(note: string | null, size: number): MirroredCheckpoint | null {
    const signed = note === null ? null : signedIn(note)
    const covered = Number(signed?.checkpoint.size ?? 0n)
    return covered >= size && covered <= this.#parts.auditLog.size ? signed : null
  }

  #tooEarly(size: number, level: CosignedLevel): CountersignError {
    // Witnesses are asked only for trees that the nodes have cosigned.
    if (level === 'witnessed' && this.#usable(this.#parts.checkpoint('certified'), size) !== null) {
      const message = `Not enough external witnesses have cosigned the audit log up to leaf ${size}.`
      return new CountersignError('UNWITNESSED', message, { details: { size } })
    }
    const message = `Not enough nodes have cosigned the audit log up to leaf ${size}.`
    return new CountersignError('NOT_CERTIFIED', message, { details: { size } })
  }

  async #activation(
    { leaf: index, revision, parts }: ActivationEvidence,
    signed: MirroredCheckpoint,
  ): Promise<ProvenActivation> {
    const { leaf, path } = await this.#proven(index, signed)
    const proof: ProofFile = { index: BigInt(index), path, ...signed }
    return { leaf, proof, revision, parts }
  }

  /** A verifier that knows the previous nodes needs the first checkpoint after the membership change. */
  async #firstCovering(leaf: number): Promise<MirroredCheckpoint> {
    const known = this.#covering.get(leaf)
    if (known !== undefined) return known
    const signed = signedIn((await firstCovering(this.#parts.auditLog, leaf)).note)
    this.#covering.set(leaf, signed)
    return signed
  }

  /** Returns a leaf and its inclusion proof. The proof is verified first, because tiles may be damaged on disk. */
  async #proven(
    index: number,
    { checkpoint }: MirroredCheckpoint,
  ): Promise<{ readonly leaf: JsonObject; readonly path: readonly Uint8Array[] }> {
    const { auditLog, timeSlices } = this.#parts
    const { size, root } = checkpoint
    const [leaf, path] = await Promise.all([
      readLeaf(auditLog, index),
      auditLog.inclusion(index, Number(size)),
    ])
    if (path === null) throw lackingLeaf(auditLog, index)
    if (timeSlices.isSpent()) await timeSlices.next()
    const hash = leafHash(encodeCanonical(leaf))
    if (verifyInclusion({ index: BigInt(index), size, leafHash: hash, path, root })) {
      return { leaf, path }
    }
    const message = `The audit log of this node is damaged: leaf ${index} does not match the cosigned tree of ${size} leaves.`
    throw new CountersignError('TILES_DAMAGED', message, { details: { index, size: Number(size) } })
  }
}

const sizeOf = (note: string | null): number =>
  note === null ? 0 : Number(signedIn(note).checkpoint.size)

function signedIn(text: string): MirroredCheckpoint {
  const note = parseNote(new TextEncoder().encode(text))
  invariant(note.kind === 'ok', 'A certified checkpoint is not a signed note.')
  const checkpoint = parseCheckpoint(note.value.text)
  invariant(checkpoint.kind === 'ok', 'A certified checkpoint cannot be read.')
  return { note: note.value, checkpoint: checkpoint.value }
}

/** Builds proofs of the values that existed at a disaster restore, from the first leaves of the new audit log. */
export class PreviousValues {
  readonly #auditLog: Pick<AuditLogStore, 'entry' | 'entriesFrom' | 'resource' | 'size'>
  #state: Promise<RestoredState> | null = null

  constructor(auditLog: Pick<AuditLogStore, 'entry' | 'entriesFrom' | 'resource' | 'size'>) {
    this.#auditLog = auditLog
  }

  /** Throws UNKNOWN_TILE while this node lacks those leaves. */
  async compose({ changeId, genesis, epoch, undone }: RestoredStateEvidence): Promise<Uint8Array> {
    this.#state ??= this.#read()
    const state = await this.#state.catch((thrown: unknown) => {
      this.#state = null
      throw thrown
    })
    const founding = { genesis: asJson(genesis), epoch }
    return new TextEncoder().encode(
      renderRestoredState({ ...founding, ...state.writtenBy(changeId, undone) }),
    )
  }

  async #read(): Promise<RestoredState> {
    const parts: Uint8Array[] = []
    const { n: leaves } = (await readLeaf(this.#auditLog, 0)) as { readonly n: number }
    for (let index = 1; index < leaves; index += 1) {
      const { body } = await readLeaf(this.#auditLog, index)
      const [digest] = (body as { readonly parts: readonly string[] }).parts
      const part = await this.#auditLog.resource(`parts/${String(digest)}`)
      if (part === null) {
        const message = 'This node does not have the restored state in its audit log yet.'
        throw new CountersignError('UNKNOWN_TILE', message, { details: { index } })
      }
      parts.push(part)
    }
    return new RestoredState(parts)
  }
}

type Leaves = Pick<AuditLogStore, 'entry' | 'entriesFrom' | 'size'>

/** Throws UNKNOWN_TILE. */
async function readLeaf(auditLog: Leaves, index: number): Promise<JsonObject> {
  const bytes = await auditLog.entry(index)
  if (bytes === null) throw lackingLeaf(auditLog, index)
  const decoded = decodeCanonical(bytes)
  invariant(decoded.kind === 'ok', 'A leaf of the audit log is not canonical JSON.', { index })
  return decoded.value as JsonObject
}

/** Returns the first checkpoint leaf that covers `leaf`. Throws UNKNOWN_TILE if there is none. */
export async function firstCovering(
  auditLog: Leaves,
  leaf: number,
): Promise<{ readonly index: number; readonly note: string }> {
  for (let index = leaf + 1; index < auditLog.size; index += 1) {
    const { type, body } = await readLeaf(auditLog, index)
    const { size, note } = (type === 'checkpoint' ? body : {}) as JsonObject
    if (typeof size === 'number' && typeof note === 'string' && size > leaf) return { index, note }
  }
  throw lackingLeaf(auditLog, leaf)
}

function lackingLeaf(
  { entriesFrom }: Pick<AuditLogStore, 'entriesFrom'>,
  index: number,
): CountersignError {
  const why =
    index < entriesFrom
      ? `any more. The cluster keeps leaves from ${entriesFrom} on. If no node has it, propose the values again`
      : 'yet. It is fetching it from the other nodes'
  const message = `This node does not have leaf ${index} of the audit log ${why}.`
  return new CountersignError('UNKNOWN_TILE', message, { details: { index, entriesFrom } })
}
