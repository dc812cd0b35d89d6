/**
 * Reads that hand out only what is proven. The value comes from the node that is asked, its receipt from
 * the same one; a node that proves nothing is passed over, and the others are asked for what they hold.
 */
import { beginningOf, epochPath, restoreId, restoreProofId } from '../approval/index.js'
import { CountersignError, errorTable, type ErrorCode } from '../base/errors.js'
import type { EntryView } from '../state-machine/index.js'
import type { ReceiptLevel } from '../audit/receipt/index.js'
import { isBelow, unproven, type Proofs, type ProvenWrites } from './proofs.js'
import type { ConfigReadOptions, ProvenRead, Read, Snapshot } from './types.js'

/** `address`: exactly this node. */
export type ReadFrom = ConfigReadOptions & { readonly address?: string }

export interface PlainReads {
  readonly get: (path: string, from: ReadFrom) => Promise<Read<EntryView>>
  readonly list: (prefix: string, from: ReadFrom) => Promise<Read<readonly EntryView[]>>
  readonly receipt: (
    changeId: string,
    from: ReadFrom & { readonly level: ReceiptLevel; readonly lineage?: boolean },
  ) => Promise<Uint8Array>
}

/** Another node may prove what this one does not. */
const elsewhere: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNPROVEN',
  'NOT_CERTIFIED',
  'UNWITNESSED',
])

/** A node bounds what one caller may ask at a time. */
const receiptsAtOnce = 8

export class ProvenReads {
  readonly #reads: PlainReads
  readonly #proofs: Proofs
  readonly #addresses: readonly string[]
  readonly #deadlineMs: number

  constructor(options: {
    readonly reads: PlainReads
    readonly proofs: Proofs
    readonly addresses: readonly string[]
    /** Unless a call says another. */
    readonly deadlineMs: number
  }) {
    this.#reads = options.reads
    this.#proofs = options.proofs
    this.#addresses = options.addresses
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

  /** Where a watch begins that cannot go on: behind a restore that is proven, whatever was written since. */
  snapshot(prefix: string, options: ConfigReadOptions): Promise<Snapshot> {
    return this.#untilProven(options, async (from) => {
      const [list, restoredAt] = await Promise.all([
        this.#list(prefix, from),
        this.#restoredAt(from),
      ])
      return { ...list, revision: Math.max(list.revision, restoredAt) }
    })
  }

  async #list(prefix: string, from: ReadFrom): Promise<Required<Snapshot>> {
    const { value: entries, revision } = await this.#reads.list(prefix, from)
    const stray = entries.find(({ path }) => !isBelow(path, prefix))
    if (stray !== undefined) throw unproven(`${stray.path} is not under ${prefix}`)
    const changes = [...byChange(entries)]
    const receipts = new Map<string, Uint8Array>()
    for (let at = 0; at < changes.length; at += receiptsAtOnce) {
      const some = changes.slice(at, at + receiptsAtOnce)
      await Promise.all(
        some.map(async ([changeId, its]) => {
          for (const [id, file] of await this.#prove(changeId, its, from)) receipts.set(id, file)
        }),
      )
    }
    return { value: entries, revision: provenRevision(entries, revision), receipts }
  }

  /** 0: this cluster was never restored. */
  async #restoredAt(from: ReadFrom): Promise<number> {
    const { value: entries } = await this.#reads.list(epochPath, from)
    const epoch = entries.find(({ path }) => path === epochPath)
    if (epoch === undefined) return 0
    if (epoch.changeId !== restoreId) throw unproven(`no restore has written ${epochPath}`)
    await this.#prove(restoreId, [epoch], from)
    return epoch.modRevision
  }

  /** The receipts for these entries of one change, by the id that asks for each. Genesis needs none. */
  async #prove(
    changeId: string,
    entries: readonly EntryView[],
    from: ReadFrom,
  ): Promise<ReadonlyMap<string, Uint8Array>> {
    if (changeId === '') {
      for (const entry of entries) this.#proofs.checkFounded(entry)
      return new Map()
    }
    const receipt = await this.#receipt(changeId, from)
    const proven = this.#proofs.open(receipt)
    const restored = changeId === restoreId ? entries.filter((one) => isBefore(one, proven)) : []
    const own = entries.filter((one) => !restored.includes(one))
    for (const entry of own) this.#proofs.checkEntry(entry, proven)
    return new Map([
      ...(restored.length === 0 ? [] : await this.#prove(restoreProofId, restored, from)),
      [changeId, receipt],
    ])
  }

  /** A node that has none for what it shows proves nothing, whatever reason it gives. */
  async #receipt(changeId: string, from: ReadFrom): Promise<Uint8Array> {
    try {
      return await this.#reads.receipt(changeId, { ...from, level: this.#proofs.level })
    } catch (thrown) {
      const { code, message } = CountersignError.from(thrown)
      if (errorTable[code].retryable || code === 'CANCELLED') throw thrown
      throw unproven(`${code}: ${message}`)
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
      if (!elsewhere.has(first.code)) throw thrown
    }
    for (const address of this.#addresses) {
      const deadlineMs = endAtMs - performance.now()
      if (deadlineMs <= 0) break
      try {
        return await read({ ...options, deadlineMs, address, local: true })
      } catch (thrown) {
        // What one of them lacks says less than why the node that was asked is not believed.
        if (CountersignError.from(thrown).code === 'CANCELLED') throw thrown
      }
    }
    throw first
  }
}

/** The receipt is of a change of a restored cluster, and the entry is from that restore, which has the same id. */
function isBefore({ modRevision }: EntryView, { at, index }: ProvenWrites): boolean {
  return at !== null && modRevision <= beginningOf(index)
}

function byChange(entries: readonly EntryView[]): ReadonlyMap<string, readonly EntryView[]> {
  const changes = new Map<string, EntryView[]>()
  for (const entry of entries) {
    const its = changes.get(entry.changeId)
    if (its === undefined) changes.set(entry.changeId, [entry])
    else its.push(entry)
  }
  return changes
}

/** As far as the entries themselves prove it: a watch after it misses nothing, whatever a node claims. */
function provenRevision(entries: readonly EntryView[], claimed: number): number {
  return Math.min(
    claimed,
    entries.reduce((latest, { modRevision }) => Math.max(latest, modRevision), 0),
  )
}
