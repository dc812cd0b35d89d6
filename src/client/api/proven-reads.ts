/**
 * Reads that return only verified values. A value and its receipt come from the same node. If they do not verify, the
 * other nodes are tried with local reads.
 */
import { isAtOrBelow } from '../../core/approval/forms/path.js'
import {
  epochStartIndex,
  epochPath,
  restoreId,
  restoreProofId,
} from '../../core/approval/recovery.js'
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { groupedBy } from '../../base/grouped-by.js'
import { pushAll } from '../../base/lists.js'
import type { ProvenLevel, ReceiptLevel } from '../../core/audit/receipt/check-receipt.js'
import { unpackReceipts } from '../../core/audit/receipt/decode-receipt.js'
import type { EntryView } from '../../domain/queries/views.js'
import type { JsonObject } from '../../core/signing/json.js'
import { unproven, type Proofs, type ProvenWrites } from './proofs.js'
import type { ConfigReadOptions, ProvenRead, Read, Snapshot } from './types.js'

const rewriteAdvice =
  'The change also writes paths that this reader may not read. Write its own paths again with `countersign propose --rewrite PREFIX`, or have it named under /sys/readers/ (docs/operating/read-access.md).'

/** `address` pins the read to one node. */
export type ReadFrom = ConfigReadOptions & { readonly address?: string }

/** The receipt of the first change. Those of the next few follow as files or as a set. */
interface SentReceipts {
  readonly receipt: Uint8Array
  readonly moreReceipts?: readonly Uint8Array[]
  readonly receiptSet?: Uint8Array
}

export interface PlainReads {
  readonly get: (path: string, from: ReadFrom) => Promise<Read<EntryView>>
  /** With `receipts`, the node may add a set of that level. */
  readonly list: (
    prefix: string,
    from: ReadFrom,
    receipts?: ProvenLevel,
  ) => Promise<Read<readonly EntryView[]> & Pick<SentReceipts, 'receiptSet'>>
  readonly receipts: (
    changeIds: Some<string>,
    from: ReadFrom & { readonly level: ReceiptLevel; readonly lineage?: boolean },
    asSet?: boolean,
  ) => Promise<SentReceipts>
  /** Reports whether a call that failed with this code may succeed later. */
  readonly isRetryable: (code: ErrorCode) => boolean
}

/** Errors after which another node may be able to prove the value. */
const retryElsewhere: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNPROVEN',
  'NOT_CERTIFIED',
  'UNWITNESSED',
])

const receiptsPerCall = 16

export class ProvenReads {
  readonly #reads: PlainReads
  readonly #proofs: Proofs
  readonly #addressesNow: () => readonly string[]
  readonly #deadlineMs: number

  constructor(options: {
    readonly reads: PlainReads
    readonly proofs: Proofs
    readonly addressesNow: () => readonly string[]
    readonly deadlineMs: number
  }) {
    this.#reads = options.reads
    this.#proofs = options.proofs
    this.#addressesNow = options.addressesNow
    this.#deadlineMs = options.deadlineMs
  }

  get(path: string, options: ConfigReadOptions): Promise<ProvenRead<EntryView>> {
    return this.#untilProven(options, async (from) => {
      const { value: entry, revision } = await this.#reads.get(path, from)
      if (entry.path !== path) throw unproven(`it sent ${entry.path} instead of ${path}`)
      const [receipt = null] = (await this.#prove(entry.changeId, [entry], from)).values()
      return {
        value: entry,
        revision: provenRevision([entry], revision),
        ...(receipt !== null && { receipt }),
      }
    })
  }

  async list(prefix: string, options: ConfigReadOptions): Promise<Read<readonly EntryView[]>> {
    const { value, revision } = await this.#untilProven(options, (from) => this.#list(prefix, from))
    return { value, revision }
  }

  /**
   * Returns the state from which a watch starts over. Its revision is at least that of a verified restore, even if
   * nothing under the prefix was written since.
   */
  snapshot(prefix: string, options: ConfigReadOptions): Promise<Snapshot> {
    return this.#untilProven(options, async (from) => {
      const [list, restoredAt] = await Promise.all([
        this.#list(prefix, from, { keepsReceipts: true }),
        this.#restoredAt(from),
      ])
      return { ...list, revision: Math.max(list.revision, restoredAt) }
    })
  }

  async #list(
    prefix: string,
    from: ReadFrom,
    { keepsReceipts = false } = {},
  ): Promise<Required<Snapshot>> {
    // A set is smaller and quicker to verify, but has no files to keep.
    const level = keepsReceipts ? undefined : this.#proofs.level
    const { value: entries, revision, receiptSet } = await this.#reads.list(prefix, from, level)
    const stray = entries.find(({ path }) => !isAtOrBelow(path, prefix))
    if (stray !== undefined) throw unproven(`${stray.path} is not under ${prefix}`)
    const changes = groupedBy(entries, ({ changeId }) => changeId)
    const receipts = new Map<string, Uint8Array>()
    const left = new Set(changes.keys())
    const prove = async (changeId: string, receipt?: Uint8Array | JsonObject): Promise<void> => {
      const files = await this.#prove(changeId, changes.get(changeId) ?? [], from, receipt)
      if (keepsReceipts) for (const [id, file] of files) receipts.set(id, file)
      left.delete(changeId)
    }
    const proveSet = async (set: Uint8Array | undefined): Promise<void> => {
      if (set === undefined || keepsReceipts) return
      const files = unpackReceipts(set)
      if (files.kind === 'refused') throw unproven(`the receipts: ${files.why}`)
      for (const [id, file] of files.value) if (left.has(id)) await prove(id, file)
    }
    await proveSet(receiptSet)
    const queue = [...left].filter((id) => id !== '')
    await inGroups(queue, receiptsPerCall, async (ids) => {
      const sent = await this.#receipts(ids, from, !keepsReceipts)
      const files = [sent.receipt, ...(sent.moreReceipts ?? [])]
      for (const [at, id] of ids.slice(0, files.length).entries()) await prove(id, files[at])
      await proveSet(sent.receiptSet)
      const rest = ids.filter((id) => left.has(id))
      // A node limits the size of its answer. If it sends only one, single calls side by side are faster.
      if (rest.length < ids.length - 1) pushAll(queue, rest)
    })
    await inGroups([...left], 1, ([id]) => prove(id))
    return { value: entries, revision: provenRevision(entries, revision), receipts }
  }

  /** Returns the verified revision of the latest restore, or 0 if the cluster was never restored. */
  async #restoredAt(from: ReadFrom): Promise<number> {
    const { value: entries } = await this.#reads.list(epochPath, { ...from, within: undefined })
    const epoch = entries.find(({ path }) => path === epochPath)
    if (epoch === undefined) return 0
    if (epoch.changeId !== restoreId) throw unproven(`no restore has written ${epochPath}`)
    await this.#prove(restoreId, [epoch], from)
    return epoch.modRevision
  }

  /** Verifies the entries of one change, and returns the receipt files by the id that fetches each. Genesis needs none. */
  async #prove(
    changeId: string,
    entries: readonly EntryView[],
    from: ReadFrom,
    sent?: Uint8Array | JsonObject,
  ): Promise<ReadonlyMap<string, Uint8Array>> {
    if (changeId === '') {
      for (const entry of entries) this.#proofs.checkGenesisEntry(entry)
      return new Map()
    }
    const receipt = sent ?? (await this.#receipts([changeId], from)).receipt
    const proven = this.#proofs.open(receipt)
    const restored =
      changeId === restoreId ? entries.filter((one) => isCarriedOver(one, proven)) : []
    const own = entries.filter((one) => !restored.includes(one))
    for (const entry of own) this.#proofs.checkEntry(entry, proven)
    return new Map([
      ...(restored.length === 0 ? [] : await this.#prove(restoreProofId, restored, from)),
      ...(receipt instanceof Uint8Array ? [[changeId, receipt] as const] : []),
    ])
  }

  /** Any permanent refusal becomes UNPROVEN: the node has served a value that it cannot prove. */
  async #receipts(changeIds: Some<string>, from: ReadFrom, asSet = false): Promise<SentReceipts> {
    try {
      return await this.#reads.receipts(changeIds, { ...from, level: this.#proofs.level }, asSet)
    } catch (thrown) {
      const { code, message } = CountersignError.from(thrown)
      if (this.#reads.isRetryable(code) || code === 'CANCELLED') throw thrown
      const isRestricted = code === 'NOT_A_READER' || code === 'TOKEN_NEEDED'
      throw unproven(`${code}: ${message}`, isRestricted ? { next: rewriteAdvice } : {})
    }
  }

  async #untilProven<T>(
    options: ConfigReadOptions,
    read: (from: ReadFrom) => Promise<T>,
  ): Promise<T> {
    const endAtMs = performance.now() + (options.deadlineMs ?? this.#deadlineMs)
    let first: CountersignError
    try {
      return await read(options)
    } catch (thrown) {
      first = CountersignError.from(thrown)
      if (!retryElsewhere.has(first.code)) throw thrown
    }
    for (const address of this.#addressesNow()) {
      const deadlineMs = endAtMs - performance.now()
      if (deadlineMs <= 0) break
      try {
        return await read({ ...options, deadlineMs, address, local: true })
      } catch (thrown) {
        // Report the first node's failure, which says more than what the fallback nodes lack.
        if (CountersignError.from(thrown).code === 'CANCELLED') throw thrown
      }
    }
    throw first
  }
}

/** Reports whether an entry was carried over by a restore, while the receipt is for a later change with the same id. */
function isCarriedOver({ modRevision }: EntryView, { at, index }: ProvenWrites): boolean {
  return at !== null && modRevision <= epochStartIndex(index)
}

/** Caps the claimed revision at the newest verified entry, so that a watch from there misses nothing. */
function provenRevision(entries: readonly EntryView[], claimed: number): number {
  return Math.min(
    claimed,
    entries.reduce((latest, { modRevision }) => Math.max(latest, modRevision), 0),
  )
}

type Some<T> = readonly [T, ...T[]]

/** Concurrent calls are limited, because a node limits them per caller. */
const callsAtOnce = 8

/** Empties `ids`. Each call that ends makes room for the next, so the node works while this process verifies. */
async function inGroups(
  ids: string[],
  size: number,
  call: (group: Some<string>) => Promise<void>,
): Promise<void> {
  const work = async (): Promise<void> => {
    for (let id = ids.shift(); id !== undefined; id = ids.shift())
      await call([id, ...ids.splice(0, size - 1)])
  }
  // After a failure, no further call is made.
  await Promise.all(Array.from({ length: callsAtOnce }, work)).finally(() => ids.splice(0))
}
