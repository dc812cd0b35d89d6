/**
 * The data of an edge, on disk and in memory: the configuration, its receipts, and the known audit log. Updates from
 * upstreams are verified and applied one at a time.
 */
import { isSameBytes } from '../../base/bytes.js'
import {
  epochStartIndex,
  genesisDocuments,
  isDrillName,
  logOriginName,
  restoreId,
  restoreProofId,
  type Genesis,
} from '../../core/approval/index.js'
import { policyOfNodes, type TrustPolicy } from '../../core/audit/index.js'
import type { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { invariant } from '../../base/invariant.js'
import { pushAll } from '../../base/lists.js'
import { timeSlices } from '../../base/time-slices.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { WatchBatch } from '../../server/node/ports/index.js'
import {
  checkCluster,
  deliveryIn,
  provenSigners,
  type RestoreDocument,
  type Trust,
} from '../../core/audit/receipt/index.js'
import type { EdgeRecord, EdgeStore } from '../../server/storage/index.js'
import {
  isAbandoned,
  isFromFuture,
  isSignedByCurrentKeys,
  restoreIn,
  switchOf,
  type RestoreSwitch,
} from './stored-restore.js'
import {
  certifiedBy,
  certifiedCheckpoint,
  KnownLog,
  seenAtMs,
  type CertifiedLog,
  type EdgeProofs,
} from './known-log.js'
import {
  batchRecord,
  checkpointOf,
  jsonRecord,
  keys,
  latestChange,
  newestOf,
  pathsIn,
  readJson,
  readStep,
  receiptIn,
  receiptRecords,
  storedBatches,
  storedCheckpoint,
  storedReceipt,
  stepRecords,
  type StoredCheckpoint,
} from './records.js'
import { withDelivery, type EdgeStoredBatch } from './rollouts.js'
import { SkippedChanges } from './skipped.js'
import { EdgeView, type RestoredView } from './view.js'

export interface EdgeBatch extends WatchBatch {
  readonly receipt: Uint8Array
}

/** All current values, each verified by the receipt of its change. */
export interface ProvenSnapshot {
  readonly revision: number
  readonly entries: readonly EntryView[]
  readonly receipts?: ReadonlyMap<string, Uint8Array>
  /** The error that prevented the watch from resuming. */
  readonly reason: CountersignError
}

/** A checkpoint that the view has caught up with, and the revision that the checkpoint covers. */
export interface ConfirmedByEdge {
  readonly certified: CertifiedLog
  readonly revision: number
}

export interface EdgeDataOptions {
  readonly store: EdgeStore
  readonly genesis: Genesis
  readonly clusterId: string
  readonly trust: Trust
  readonly wallMs: () => number
  /** The pause between two questions about skipped changes. */
  readonly recheckMs?: number
  /** Called when the replica first becomes complete. Not called if it was complete at the start. */
  readonly completed: () => void
  /** Called when the replica has caught up with a newer checkpoint. */
  readonly refreshed?: (() => void) | undefined
  /** Called when a complete replica switches to a restored cluster. */
  readonly switched?: ((to: RestoreSwitch) => void) | undefined
}

/** The trusted signers of the next checkpoints. */
interface Signers {
  readonly policy: TrustPolicy
  /** The size of the log in the receipt that names them, or 0 without one. */
  readonly size: bigint
}

interface StoredState {
  readonly view: EdgeView
  readonly skipped: SkippedChanges
  readonly restore: string | null
  readonly log: KnownLog
  readonly signers: Signers
  readonly confirmed: ConfirmedByEdge | null
}

export class EdgeData {
  readonly view: EdgeView
  readonly skipped: SkippedChanges
  readonly #trust: Trust
  readonly #options: EdgeDataOptions
  /** The name of the restore that began the view's epoch, or null in the first epoch. */
  #restore: string | null
  readonly #store: EdgeStore
  #log: KnownLog
  #signers: Signers
  #confirmed: ConfirmedByEdge | null
  /** A certified checkpoint that the view has not caught up with yet. */
  #next: ConfirmedByEdge | null = null
  /** The revision up to which the upstream says it has sent everything. */
  #sentUpTo = 0
  /** Accepted tree sizes and their proofs that are not on disk yet, as when their activation was refused. */
  #unwritten: EdgeRecord[] = []
  #last: Promise<unknown> = Promise.resolve()

  private constructor(options: EdgeDataOptions, stored: StoredState) {
    this.#options = options
    this.#store = options.store
    this.#trust = { ...options.trust, accepts: (restore) => this.accepts(restore) }
    this.view = stored.view
    this.skipped = stored.skipped
    this.#restore = stored.restore
    this.#log = stored.log
    this.#signers = stored.signers
    this.#confirmed = stored.confirmed
  }

  /** Throws STORE_DAMAGED. */
  static async read(options: EdgeDataOptions): Promise<EdgeData> {
    const { store, genesis, clusterId, trust } = options
    const restore = await storedRestore(store, trust)
    const { view, restored, skipped } = await readView(options)
    const steps = []
    for await (const [, content] of store.below(keys.steps)) steps.push(readStep(content))
    const tip = await store.get(keys.tip)
    const confirmed = await store.get(keys.confirmed)
    const latest = await storedReceipt(store, latestChange(view, restored))
    const founders = policyOfNodes(logOriginName(genesis, clusterId), genesis.nodes)
    const known = trust.kind === 'policy' ? trust.policy : founders
    const own = { ...trust, restores: restore === null ? [] : [restore] }
    return new EdgeData(options, {
      view,
      skipped,
      restore,
      log: new KnownLog(steps, tip && checkpointOf(readJson(tip) as StoredCheckpoint)),
      signers: (latest && signersIn(receiptIn(latest), own)) ?? { policy: known, size: 0n },
      confirmed: confirmed && readConfirmed(confirmed),
    })
  }

  /**
   * The latest confirmed checkpoint. It is null until the view is first complete, and nothing is served before that.
   */
  get confirmed(): ConfirmedByEdge | null {
    return this.#confirmed
  }

  /** Throws NODE_STARTING until the view is first complete. */
  requireComplete(): void {
    if (this.#confirmed === null) throw stillLoading()
  }

  /** True if no certified checkpoint is waiting for changes that the view lacks. */
  get isCaughtUp(): boolean {
    return this.#next === null
  }

  /**
   * Decides whether to trust a restore. The current one stays trusted. A copy that was never complete knows only
   * genesis and trusts no other.
   */
  accepts(restore: RestoreDocument): boolean {
    if (restore.name === this.#restore || this.#options.trust.accepts?.(restore)) return true
    if (this.#confirmed === null) return false
    const signedAtMs = seenAtMs(this.#confirmed.certified)
    if (isAbandoned(restore, signedAtMs)) return false
    if (isFromFuture(restore, Math.max(signedAtMs, this.#options.wallMs()))) return false
    return isSignedByCurrentKeys(this.view, this.#options, restore)
  }

  /** Returns the time since the nodes signed the confirmed checkpoint, or Infinity if there is none. */
  ageMs(nowMs: number): number {
    if (this.#confirmed === null) return Infinity
    return Math.max(0, nowMs - seenAtMs(this.#confirmed.certified))
  }

  proofBetween(first: number, second: number): readonly Uint8Array[] | null {
    return this.#log.prove(BigInt(first), BigInt(second))
  }

  receipt(changeId: string): Promise<Uint8Array | null> {
    return storedReceipt(this.#store, changeId)
  }

  /** Stores another receipt of the same writes, unless a later step of the change has brought one meanwhile. */
  replaceReceipt(changeId: string, before: Uint8Array, content: Uint8Array): Promise<void> {
    return this.#enqueue(async () => {
      for (const key of [keys.receipt(changeId), keys.stagedReceipt(changeId)]) {
        const stored = await this.#store.get(key)
        if (stored !== null && isSameBytes(stored, before))
          await this.#store.write([{ key, content }])
      }
    })
  }

  /**
   * Applies all activations of one revision. Watchers are notified in the same event-loop iteration in which the view
   * changes, or one could be told that it is up to date before it has the change. Throws like {@link KnownLog.take}.
   */
  activated(
    batches: readonly EdgeBatch[],
    proofs: EdgeProofs,
    notify: (news: readonly WatchBatch[]) => void,
  ): Promise<void> {
    return this.#enqueue(async () => {
      const records: EdgeRecord[] = []
      const applied: EdgeStoredBatch[] = []
      for (const [place, { receipt: bytes, ...given }] of batches.entries()) {
        // Yield to readers between verifying a large receipt and processing it.
        if (timeSlices.isSpent(bytes.length)) await timeSlices.next()
        const receipt = receiptIn(bytes)
        invariant('proof' in receipt, 'The receipt of an activation has no proof.')
        const signers = signersIn(receipt, this.#trust)
        invariant(signers !== null, 'A verified receipt belongs to another cluster.')
        const certified = certifiedBy(signers.policy, receipt.proof)
        pushAll(this.#unwritten, stepRecords(await this.#log.take(certified, true, proofs)))
        const batch = withDelivery(given, deliveryIn(receipt, given.changeId))
        applied.push(batch)
        records.push(batchRecord(batch, place))
        // A change that was rolled back has a newer receipt, which proves both the activation and the rollback.
        if (batch.revision >= this.view.revision || (await this.receipt(batch.changeId)) === null) {
          pushAll(records, receiptRecords(batch, bytes))
        }
        // Not the tip of the log, which a poll may have moved past a change of the nodes already.
        if (signers.size >= this.#signers.size) this.#signers = signers
      }
      await this.#write(records)
      const revision = applied[0]?.revision ?? 0
      const late = revision <= this.view.revision && { isLate: true as const }
      const news = [
        ...this.skipped.noticesBefore(applied),
        ...applied.map((batch) => ({ ...this.skipped.apply(batch), ...late })),
      ]
      notify(news.filter(({ written }) => written.length > 0))
      await this.#confirm()
    })
  }

  /**
   * Switches to a restored cluster, which has different values, nodes and a new log. Throws the snapshot's `reason`
   * unless the restore is trusted and starts later than the current epoch. So an upstream cannot move the copy back or
   * into a forged cluster.
   */
  restored(
    { revision, entries, receipts, reason }: ProvenSnapshot,
    notify: (news: readonly WatchBatch[]) => void,
  ): Promise<void> {
    return this.#enqueue(async () => {
      const proof = receipts?.get(restoreProofId) ?? receipts?.get(restoreId)
      const restore = restoreIn(proof)
      const begun = proof && restore && checkCluster(receiptIn(proof), this.#trust).cluster?.restore
      if (!receipts || !begun || begun.index <= epochStartIndex(this.view.revision)) throw reason
      const proofs = new Map([...receipts, [restoreProofId, proof]])
      const told = [...proofs].map(([id, file]) => [id, pathsIn(receiptIn(file))] as const)
      const restored = { revision, at: begun.logTime, told, ...this.view.restoredWith(entries) }
      const latest = receipts.get(newestOf(entries))
      const signers = latest === undefined ? null : signersIn(receiptIn(latest), this.#trust)
      invariant(signers !== null, 'A verified receipt belongs to another cluster.')
      await this.#store.write([
        ...(await logDeletions(this.#store)),
        ...[...proofs].map(([id, content]) => ({ key: keys.receipt(id), content })),
        jsonRecord(keys.restored, restored),
      ])
      this.#restore = restore.name
      this.#log = new KnownLog([], null)
      this.#signers = signers
      this.#unwritten = []
      this.#next = null
      this.#sentUpTo = revision
      this.skipped.clear()
      const news = this.view.restore(restored)
      notify([news])
      if (this.#confirmed !== null) this.#options.switched?.(switchOf(restore, news))
    })
  }

  /**
   * Takes an upstream's latest checkpoint. `revision` is the revision that the view must reach to confirm it. Throws
   * like {@link certifiedCheckpoint} and {@link KnownLog.take}.
   */
  checkpoint(note: Uint8Array, revision: number, proofs: EdgeProofs): Promise<void> {
    return this.#enqueue(async () => {
      const certified = certifiedCheckpoint(this.#signers.policy, note)
      pushAll(this.#unwritten, stepRecords(await this.#log.take(certified, false, proofs)))
      await this.#write([])
      // Ignore the checkpoint of an upstream that is behind.
      const latest = this.#next ?? this.#confirmed
      if (latest !== null && !this.#isNewer(certified, latest)) return
      this.#next = { certified, revision }
      await this.#confirm()
    })
  }

  progressed(revision: number): Promise<void> {
    return this.#enqueue(() => {
      this.#sentUpTo = Math.max(this.#sentUpTo, revision)
      return this.#confirm()
    })
  }

  async settled(): Promise<void> {
    await this.#last
  }

  /** A larger tree is always newer, whatever its time, because the nodes' clocks may have been ahead earlier. */
  #isNewer(seen: CertifiedLog, { certified, revision }: ConfirmedByEdge): boolean {
    const isOfEndedLog = revision < epochStartIndex(this.view.revision)
    const isLarger = seen.tree.size > certified.tree.size
    return isOfEndedLog || isLarger || seenAtMs(seen) > seenAtMs(certified)
  }

  async #confirm(): Promise<void> {
    const next = this.#next
    if (next === null || Math.max(this.#sentUpTo, this.view.revision) < next.revision) return
    const { certified, revision } = next
    await this.#store.write([
      jsonRecord(keys.confirmed, { ...storedCheckpoint(certified), revision }),
    ])
    const isFirst = this.#confirmed === null
    this.#confirmed = next
    this.#next = null
    this.#options.refreshed?.()
    if (isFirst) this.#options.completed()
  }

  async #write(records: readonly EdgeRecord[]): Promise<void> {
    const all = [...this.#unwritten, ...records, this.#tipRecord()]
    // A new copy has served nothing yet, so after a crash it can fetch its last changes again.
    await (this.#confirmed === null ? this.#store.defer(all) : this.#store.write(all))
    this.#unwritten = []
  }

  #tipRecord(): EdgeRecord {
    const { tip } = this.#log
    invariant(tip !== null, 'No checkpoint is known after one was accepted.')
    return jsonRecord(keys.tip, storedCheckpoint(tip))
  }

  #enqueue<Result>(work: () => Promise<Result>): Promise<Result> {
    const queued = this.#last.then(work)
    this.#last = queued.catch(() => undefined)
    return queued
  }
}

export function stillLoading(): CountersignError {
  return failure('NODE_STARTING', 'This edge does not have the full configuration yet.')
}

function signersIn(file: Parameters<typeof provenSigners>[0], trust: Trust): Signers | null {
  const policy = provenSigners(file, trust)
  return policy && { policy, size: 'proof' in file ? file.proof.checkpoint.size : 0n }
}

async function logDeletions(store: EdgeStore): Promise<readonly EdgeRecord[]> {
  const before: EdgeRecord[] = [{ key: keys.tip, content: null }]
  for (const prefix of [
    keys.batches,
    keys.staged,
    keys.receipts,
    keys.stagedReceipts,
    keys.steps,
    keys.skipped,
  ]) {
    for await (const [key] of store.below(prefix)) before.push({ key, content: null })
  }
  return before
}

/** Rebuilds the values from the store. Throws STORE_DAMAGED. */
export async function readView({
  store,
  genesis,
  recheckMs,
}: Pick<EdgeDataOptions, 'store' | 'genesis' | 'recheckMs'>): Promise<{
  readonly view: EdgeView
  readonly restored: RestoredView | null
  readonly skipped: SkippedChanges
}> {
  const view = new EdgeView(genesisDocuments(genesis))
  const stored = await store.get(keys.restored)
  const restored = stored && (readJson(stored) as RestoredView)
  if (restored !== null) view.restore(restored)
  await dropStagesOfOtherEpochs(store, view.revision)
  const skipped = new SkippedChanges(view, store, recheckMs)
  await skipped.replay(storedBatches(store))
  return { view, restored, skipped }
}

/** A build that does not know stages leaves their records behind when it switches to another epoch. */
async function dropStagesOfOtherEpochs(store: EdgeStore, revision: number): Promise<void> {
  const left: EdgeRecord[] = []
  for await (const [key] of store.below(keys.staged)) {
    const [, at = '', , changeId = ''] = key.split('/')
    if (epochStartIndex(Number(at)) === epochStartIndex(revision)) continue
    left.push({ key, content: null }, { key: keys.stagedReceipt(changeId), content: null })
  }
  if (left.length > 0) await store.write(left)
}

/** Returns the name of the stored copy's restore. A copy of a practice restore (drill) is deleted unless named. */
async function storedRestore(store: EdgeStore, trust: Trust): Promise<string | null> {
  const key = keys.receipt(restoreProofId)
  const own = await store.get(key)
  // Copies written by earlier builds have the proof only under the all-zero id.
  const proof = own ?? (await store.get(keys.receipt(restoreId)))
  const restore = restoreIn(proof)
  if (restore === null) return null
  const named = [
    ...(trust.restores ?? []),
    ...((trust.kind === 'policy' && trust.policy.restores) || []),
  ]
  if (isDrillName(restore.name) && !named.includes(restore.name)) {
    const rest = [keys.restored, keys.confirmed].map((each) => ({ key: each, content: null }))
    await store.write([...(await logDeletions(store)), ...rest])
    return null
  }
  if (own === null) await store.write([{ key, content: proof }])
  return restore.name
}

function readConfirmed(content: Uint8Array): ConfirmedByEdge {
  const stored = readJson(content) as StoredCheckpoint & { readonly revision: number }
  return { certified: checkpointOf(stored), revision: stored.revision }
}
