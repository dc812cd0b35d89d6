import { type Path, type ProposeBody } from '../../core/approval/index.js'
import type { TreeChange, TreeStep } from '../../core/audit/index.js'
import {
  type Receipt,
  type RestoredEntry,
  type RestoredStateProof,
} from '../../core/audit/receipt/index.js'
import { invariant } from '../../base/invariant.js'
import { decodeVerified } from '../../client/api/follow/index.js'
import { fromBase64, toBase64 } from '../../core/signing/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { EdgeRecord, EdgeStore } from '../../server/storage/index.js'
import type { CertifiedLog } from './known-log.js'
import type { EdgeStoredBatch } from './rollouts.js'
import type { RestoredView, EdgeView } from './view.js'

export const keys = {
  batches: 'batch/',
  /**
   * The steps of rollouts before the last one, and their receipts. They have keys of their own, because a build that
   * does not know stages would give whatever is under `batch/` to all readers.
   */
  staged: 'staged/',
  stagedReceipts: 'staged-receipt/',
  stagedReceipt: (changeId: string) => `staged-receipt/${changeId}`,
  /** Changes that have no receipt for this edge. */
  skipped: 'skipped/',
  /** The paths that the edge held when it lost the right to read them. */
  unreadable: 'unreadable',
  restored: 'restored',
  receipts: 'receipt/',
  receipt: (changeId: string) => `receipt/${changeId}`,
  steps: 'tree/',
  tip: 'tip',
  confirmed: 'confirmed',
  alarms: 'alarm/',
} as const

const text = new TextEncoder()

export function batchRecord(batch: EdgeStoredBatch, place: number): EdgeRecord {
  const { revision, changeId, delivery } = batch
  const folder = delivery === undefined ? keys.batches : keys.staged
  const key = `${folder}${digits(revision)}/${String(place).padStart(4, '0')}/${changeId}`
  return jsonRecord(key, batch)
}

/** Yields the stored batches in log order. */
export async function* storedBatches(store: EdgeStore): AsyncGenerator<EdgeStoredBatch> {
  const staged = store.below(keys.staged)
  try {
    let step = await staged.next()
    for await (const [key, content] of store.below(keys.batches)) {
      const sameAsStep = `${keys.staged}${key.slice(keys.batches.length)}`
      for (; step.done !== true && step.value[0] < sameAsStep; step = await staged.next()) {
        yield readJson(step.value[1]) as EdgeStoredBatch
      }
      yield readJson(content) as EdgeStoredBatch
    }
    for (; step.done !== true; step = await staged.next())
      yield readJson(step.value[1]) as EdgeStoredBatch
  } finally {
    await staged.return(undefined)
  }
}

/** A change has one receipt at a time, which proves all of its batches. */
export function receiptRecords(
  { changeId, delivery }: EdgeStoredBatch,
  content: Uint8Array,
): readonly EdgeRecord[] {
  const key = keys.stagedReceipt(changeId)
  if (delivery !== undefined) return [{ key, content }]
  return [
    { key: keys.receipt(changeId), content },
    { key, content: null },
  ]
}

export async function storedReceipt(
  store: EdgeStore,
  changeId: string,
): Promise<Uint8Array | null> {
  // Read in this order, the receipt is found even if a write moves it between the two reads.
  const staged = await store.get(keys.stagedReceipt(changeId))
  return (await store.get(keys.receipt(changeId))) ?? staged
}

export function jsonRecord(key: string, value: unknown): EdgeRecord {
  return { key, content: text.encode(JSON.stringify(value)) }
}

/** Parses a record without validation: this edge wrote it, and the store has verified its checksum. */
export function readJson(content: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(content))
}

export function stepRecords({ written, gone }: TreeChange): readonly EdgeRecord[] {
  return [
    ...written.map((step) => jsonRecord(stepKey(step.size), storedStep(step))),
    ...gone.map((size) => ({ key: stepKey(size), content: null })),
  ]
}

interface StoredStep {
  readonly size: string
  readonly root: string
  readonly way: readonly (readonly [string, string])[]
  readonly isKept: boolean
}

function storedStep({ size, root, way, isKept }: TreeStep): StoredStep {
  const hashes = [...way].map(([name, hash]) => [name, toBase64(hash)] as const)
  return { size: String(size), root: toBase64(root), way: hashes, isKept }
}

export function readStep(content: Uint8Array): TreeStep {
  const { size, root, way, isKept } = readJson(content) as StoredStep
  const hashes = way.map(([name, hash]) => [name, hashIn(hash)] as const)
  return { size: BigInt(size), root: hashIn(root), way: new Map(hashes), isKept }
}

export interface StoredCheckpoint {
  readonly size: string
  readonly root: string
  readonly text: string
  readonly seenAt: readonly (readonly [string, number])[]
}

export function storedCheckpoint({ tree, text: note, seenAt }: CertifiedLog): StoredCheckpoint {
  return { size: String(tree.size), root: toBase64(tree.root), text: note, seenAt: [...seenAt] }
}

export function checkpointOf({ size, root, text: note, seenAt }: StoredCheckpoint): CertifiedLog {
  return {
    tree: { size: BigInt(size), root: hashIn(root) },
    text: note,
    seenAt: new Map(seenAt),
  }
}

function hashIn(stored: string): Uint8Array {
  const hash = fromBase64(stored)
  invariant(hash !== null, 'A hash that this edge stored is not valid base64.')
  return hash
}

function stepKey(size: bigint): string {
  return `${keys.steps}${String(size).padStart(20, '0')}`
}

function digits(revision: number): string {
  return String(revision).padStart(16, '0')
}

/** Decodes a receipt that was verified when it arrived. */
export function receiptIn(bytes: Uint8Array): Receipt | RestoredStateProof {
  const decoded = decodeVerified(bytes)
  invariant(
    decoded.kind === 'ok' && decoded.value.kind !== 'promise',
    'A verified receipt cannot be decoded.',
  )
  return decoded.value.kind === 'stood' ? decoded.value.stood : decoded.value.receipt
}

/** Returns all paths that the receipt reveals. A reader needs access to each of them to get the receipt. */
export function pathsIn(file: Receipt | RestoredStateProof): readonly Path[] {
  if ('members' in file) {
    const body = JSON.parse(new TextDecoder().decode(file.revision.body)) as ProposeBody
    return body.ops.map(({ path }) => path)
  }
  return Object.values(file.records).map((record) => (record as unknown as RestoredEntry).path)
}

/** Returns the id of the latest activated change, or an empty string if there is none. */
export function latestChange({ latest }: EdgeView, restored: RestoredView | null): string {
  if (restored === null || latest?.isRestore !== true) return latest?.changeId ?? ''
  return newestOf(restored.entries)
}

export function newestOf(entries: readonly EntryView[]): string {
  let newest: EntryView | undefined
  for (const entry of entries) {
    if (newest === undefined || entry.modRevision > newest.modRevision) newest = entry
  }
  return newest?.changeId ?? ''
}
