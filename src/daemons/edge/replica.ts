/**
 * What an edge holds: the configuration with its receipts, and what it knows of the audit log, on disk and in
 * memory. What comes from above gets in here, one thing after the other, or not at all.
 */
import {
  beginningOf,
  genesisDocuments,
  isDrillName,
  originOf,
  restoreId,
  restoreProofId,
  type Genesis,
} from '../../approval/index.js'
import type { TrustPolicy } from '../../audit/index.js'
import type { CountersignError } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { turns } from '../../base/turns.js'
import type { EntryView } from '../../state-machine/index.js'
import type { WatchBatch } from '../../node/ports/index.js'
import {
  checkCluster,
  policyOfNodes,
  signersOf,
  type RestoreDocument,
  type Trust,
} from '../../audit/receipt/index.js'
import type { EdgeRecord, EdgeStore } from '../../storage/index.js'
import {
  isOutlived,
  isSignedByCurrentKeys,
  restoreIn,
  switchOf,
  type RestoreSwitch,
} from './held-restore.js'
import {
  certifiedBy,
  certifiedCheckpoint,
  KnownLog,
  seenAtMs,
  type Certified,
  type Proofs,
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
  shownCheckpoint,
  stepRecords,
  type StoredCheckpoint,
} from './records.js'
import { View, type Restored } from './view.js'

/** An activation whose receipt was checked. */
export interface ProvenBatch extends WatchBatch {
  readonly receipt: Uint8Array
}

/** All current values, each verified by the receipt of its change. */
export interface ProvenSnapshot {
  readonly revision: number
  readonly entries: readonly EntryView[]
  readonly receipts?: ReadonlyMap<string, Uint8Array>
  /** Why there is nothing to go on from. */
  readonly reason: CountersignError
}

/** A tree of which the view has everything, and the revision that it goes up to. */
export interface Confirmed {
  readonly certified: Certified
  readonly revision: number
}

export interface ReplicaOptions {
  readonly store: EdgeStore
  readonly genesis: Genesis
  readonly clusterId: string
  readonly trust: Trust
  /** What is held is a whole configuration for the first time. */
  readonly completed: () => void
  /** It has everything of a newer checkpoint. */
  readonly refreshed?: () => void
  /** A copy that was complete has gone over to a restored cluster. */
  readonly switched?: (to: RestoreSwitch) => void
}

export class Replica {
  readonly view: View
  readonly #trust: Trust
  readonly #cluster: Pick<ReplicaOptions, 'genesis' | 'clusterId'>
  /** The name of the restore that the view continues; null in the first epoch. */
  #restore: string | null
  readonly #store: EdgeStore
  #log: KnownLog
  readonly #completed: () => void
  readonly #refreshed: () => void
  readonly #switched: ReplicaOptions['switched']
  /** The trusted signers of the next checkpoints. */
  #signers: TrustPolicy
  #confirmed: Confirmed | null
  /** Certified, and waiting until the view has all of it. */
  #next: Confirmed | null = null
  /** The upstream says that nothing up to here is missing. */
  #heard = 0
  /** Steps of the log that are known: what came with them may have been refused. */
  #unwritten: EdgeRecord[] = []
  #last: Promise<unknown> = Promise.resolve()

  private constructor(parts: {
    readonly view: View
    readonly trust: Trust
    readonly cluster: Pick<ReplicaOptions, 'genesis' | 'clusterId'>
    readonly restore: string | null
    readonly store: EdgeStore
    readonly log: KnownLog
    readonly signers: TrustPolicy
    readonly confirmed: Confirmed | null
    readonly completed: () => void
    readonly refreshed: () => void
    readonly switched: ReplicaOptions['switched']
  }) {
    this.view = parts.view
    this.#trust = { ...parts.trust, accepts: (restore) => this.accepts(restore) }
    this.#cluster = parts.cluster
    this.#restore = parts.restore
    this.#store = parts.store
    this.#log = parts.log
    this.#signers = parts.signers
    this.#confirmed = parts.confirmed
    this.#completed = parts.completed
    this.#refreshed = parts.refreshed
    this.#switched = parts.switched
  }

  /** Throws STORE_DAMAGED. */
  static async read(options: ReplicaOptions): Promise<Replica> {
    const { store, genesis, clusterId, trust, completed, refreshed = () => undefined } = options
    const restore = await heldRestore(store, trust)
    const view = new View(genesisDocuments(genesis))
    const stored = await store.get(keys.restored)
    const restored = stored && (readJson(stored) as Restored)
    if (restored !== null) view.restore(restored)
    for await (const [, content] of store.below(keys.batches))
      view.apply(readJson(content) as WatchBatch)
    const steps = []
    for await (const [, content] of store.below(keys.steps)) steps.push(readStep(content))
    const tip = await store.get(keys.tip)
    const confirmed = await store.get(keys.confirmed)
    const latest = await store.get(keys.receipt(latestChange(view, restored)))
    const founders = policyOfNodes(originOf(genesis, clusterId), genesis.nodes)
    const known = trust.kind === 'policy' ? trust.policy : founders
    const held = { ...trust, restores: restore === null ? [] : [restore] }
    return new Replica({
      view,
      trust,
      store,
      completed,
      refreshed,
      restore,
      cluster: { genesis, clusterId },
      switched: options.switched,
      log: new KnownLog(steps, tip && checkpointOf(readJson(tip) as StoredCheckpoint)),
      signers: (latest && signersOf(receiptIn(latest), held)) ?? known,
      confirmed: confirmed && readConfirmed(confirmed),
    })
  }

  /** Null until the view was complete once: what is half of a configuration is shown to nobody. */
  get confirmed(): Confirmed | null {
    return this.#confirmed
  }

  /** No certified checkpoint is waiting for changes that the view lacks. */
  get isCaughtUp(): boolean {
    return this.#next === null
  }

  /** The restore that the view continues stays accepted. A copy that was never complete knows only genesis. */
  accepts(restore: RestoreDocument): boolean {
    if (restore.name === this.#restore) return true
    if (this.#confirmed === null) return false
    if (isOutlived(restore, seenAtMs(this.#confirmed.certified))) return false
    return isSignedByCurrentKeys(this.view, this.#cluster, restore)
  }

  /** Since the nodes have said that there was nothing else; infinite before they ever have. */
  ageMs(nowMs: number): number {
    if (this.#confirmed === null) return Infinity
    return Math.max(0, nowMs - seenAtMs(this.#confirmed.certified))
  }

  proofBetween(first: number, second: number): readonly Uint8Array[] | null {
    return this.#log.prove(BigInt(first), BigInt(second))
  }

  /** Null when there is none of this change. */
  receipt(changeId: string): Promise<Uint8Array | null> {
    return this.#store.get(keys.receipt(changeId))
  }

  /**
   * All activations of one revision. Watchers are notified in the same turn in which the view changes:
   * otherwise one could hear that it is up to date before it has the change. Throws as {@link KnownLog.take}.
   */
  activated(
    batches: readonly ProvenBatch[],
    proofs: Proofs,
    notify: (news: readonly WatchBatch[]) => void,
  ): Promise<void> {
    return this.#inTurn(async () => {
      const records: EdgeRecord[] = []
      for (const [place, { receipt: bytes, ...batch }] of batches.entries()) {
        // Readers are served between the check of a large receipt and the work on it here.
        if (turns.isSpent(bytes.length)) await turns.next()
        const receipt = receiptIn(bytes)
        invariant('proof' in receipt, 'The receipt of an activation has no proof.')
        const signers = signersOf(receipt, this.#trust)
        invariant(signers !== null, 'A verified receipt belongs to another cluster.')
        const certified = certifiedBy(signers, receipt.proof)
        this.#unwritten.push(...stepRecords(await this.#log.take(certified, true, proofs)))
        records.push(batchRecord(batch, place))
        // A change that was rolled back has a newer receipt, which proves both.
        if (batch.revision >= this.view.revision || (await this.receipt(batch.changeId)) === null) {
          records.push({ key: keys.receipt(batch.changeId), content: bytes })
        }
        if (this.#log.tip === certified) this.#signers = signers
      }
      await this.#write(records)
      const news = batches.map(({ receipt: _receipt, ...batch }) => this.view.apply(batch))
      notify(news.filter(({ written }) => written.length > 0))
      await this.#confirm()
    })
  }

  /**
   * Over to the cluster as people have restored it: other values, another log, other nodes. Throws the reason of
   * the snapshot unless the restore is believed, and begins later than the one that is held: so nobody leads the
   * copy back, nor into a cluster that they made up.
   */
  restored(
    { revision, entries, receipts, reason }: ProvenSnapshot,
    notify: (news: readonly WatchBatch[]) => void,
  ): Promise<void> {
    return this.#inTurn(async () => {
      const proof = receipts?.get(restoreProofId) ?? receipts?.get(restoreId)
      const restore = restoreIn(proof)
      const begun = proof && restore && checkCluster(receiptIn(proof), this.#trust).cluster?.begun
      if (!receipts || !begun || begun.index <= beginningOf(this.view.revision)) throw reason
      const proofs = new Map([...receipts, [restoreProofId, proof]])
      const told = [...proofs].map(([id, file]) => [id, pathsIn(receiptIn(file))] as const)
      const restored = { revision, at: begun.logTime, told, ...this.view.restoredWith(entries) }
      const latest = receipts.get(newestOf(entries))
      const signers = latest === undefined ? null : signersOf(receiptIn(latest), this.#trust)
      invariant(signers !== null, 'A verified receipt belongs to another cluster.')
      await this.#store.write([
        ...(await recordsOfLog(this.#store)),
        ...[...proofs].map(([id, content]) => ({ key: keys.receipt(id), content })),
        jsonRecord(keys.restored, restored),
      ])
      this.#restore = restore.name
      this.#log = new KnownLog([], null)
      this.#signers = signers
      this.#unwritten = []
      this.#next = null
      this.#heard = revision
      const news = this.view.restore(restored)
      notify([news])
      if (this.#confirmed !== null) this.#switched?.(switchOf(restore, news))
    })
  }

  /**
   * The latest checkpoint of an upstream, and how far a view must reach to have all of its tree. Throws
   * CHECKPOINT_MALFORMED, _INVALID, _UNDECIDED; what {@link KnownLog.take} throws.
   */
  checkpoint(note: Uint8Array, revision: number, proofs: Proofs): Promise<void> {
    return this.#inTurn(async () => {
      const certified = certifiedCheckpoint(this.#signers, note)
      this.#unwritten.push(...stepRecords(await this.#log.take(certified, false, proofs)))
      await this.#write([])
      // Of somebody who is behind: what is known already says more.
      const latest = this.#next ?? this.#confirmed
      if (latest !== null && !this.#isNews(certified, latest)) return
      this.#next = { certified, revision }
      await this.#confirm()
    })
  }

  /** The upstream has sent everything up to this revision. */
  heard(revision: number): Promise<void> {
    return this.#inTurn(() => {
      this.#heard = Math.max(this.#heard, revision)
      return this.#confirm()
    })
  }

  /** Resolves when nothing is under way. */
  async settled(): Promise<void> {
    await this.#last
  }

  /** The clocks of the nodes may have been ahead when the latest was signed, so a larger tree is news at any time. */
  #isNews(seen: Certified, { certified, revision }: Confirmed): boolean {
    const isOfEndedLog = revision < beginningOf(this.view.revision)
    const isLarger = seen.tree.size > certified.tree.size
    return isOfEndedLog || isLarger || seenAtMs(seen) > seenAtMs(certified)
  }

  async #confirm(): Promise<void> {
    const next = this.#next
    if (next === null || Math.max(this.#heard, this.view.revision) < next.revision) return
    const { certified, revision } = next
    await this.#store.write([
      jsonRecord(keys.confirmed, { ...shownCheckpoint(certified), revision }),
    ])
    const isFirst = this.#confirmed === null
    this.#confirmed = next
    this.#next = null
    this.#refreshed()
    if (isFirst) this.#completed()
  }

  async #write(records: readonly EdgeRecord[]): Promise<void> {
    await this.#store.write([...this.#unwritten, ...records, this.#tipRecord()])
    this.#unwritten = []
  }

  #tipRecord(): EdgeRecord {
    const { tip } = this.#log
    invariant(tip !== null, 'No checkpoint is known after one was accepted.')
    return jsonRecord(keys.tip, shownCheckpoint(tip))
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const turn = this.#last.then(work)
    this.#last = turn.catch(() => undefined)
    return turn
  }
}

/** Removes what is known of a log that has ended. */
async function recordsOfLog(store: EdgeStore): Promise<readonly EdgeRecord[]> {
  const before: EdgeRecord[] = [{ key: keys.tip, content: null }]
  for (const prefix of [keys.batches, keys.receipts, keys.steps]) {
    for await (const [key] of store.below(prefix)) before.push({ key, content: null })
  }
  return before
}

/** The name of the restore that the stored copy continues. The copy of a drill that nobody names is dropped. */
async function heldRestore(store: EdgeStore, trust: Trust): Promise<string | null> {
  const key = keys.receipt(restoreProofId)
  const own = await store.get(key)
  // Earlier builds kept the proof only under the zero id.
  const proof = own ?? (await store.get(keys.receipt(restoreId)))
  const restore = restoreIn(proof)
  if (restore === null) return null
  const named = [
    ...(trust.restores ?? []),
    ...((trust.kind === 'policy' && trust.policy.restores) || []),
  ]
  if (isDrillName(restore.name) && !named.includes(restore.name)) {
    const rest = [keys.restored, keys.confirmed].map((each) => ({ key: each, content: null }))
    await store.write([...(await recordsOfLog(store)), ...rest])
    return null
  }
  if (own === null) await store.write([{ key, content: proof }])
  return restore.name
}

function readConfirmed(content: Uint8Array): Confirmed {
  const stored = readJson(content) as StoredCheckpoint & { readonly revision: number }
  return { certified: checkpointOf(stored), revision: stored.revision }
}
