/** Verifies configuration from a node against receipts and the service's trust options. It makes no network calls. */
import { genesisDocuments } from '../../core/approval/genesis.js'
import { isRestoreName, restoreNameForm } from '../../core/approval/recovery.js'
import type { Op, Path, ProposeBody } from '../../core/approval/types.js'
import { decodeTrustPolicy } from '../../core/audit/checkpoint/trust-policy.js'
import { caches } from '../../base/caches.js'
import { CountersignError } from '../../base/errors.js'
import type { EntryView } from '../../domain/queries/views.js'
import type { WrittenPath } from '../../core/state-machine/events.js'
import { decodeKnownGenesis, type Trust } from '../../core/audit/receipt/check-cluster.js'
import type { ProvenRollback, WrittenValue } from '../../core/audit/receipt/check-content.js'
import { asksForLineage } from '../../core/audit/receipt/check-lineage.js'
import {
  checkReceipt,
  checkReceiptFile,
  type ProvenLevel,
} from '../../core/audit/receipt/check-receipt.js'
import {
  decodeReceiptFile,
  decodeUnpacked,
  type ReceiptFile,
} from '../../core/audit/receipt/decode-receipt.js'
import type { Receipt } from '../../core/audit/receipt/receipt.js'
import type { RestoreTrust } from '../../core/audit/receipt/restores.js'
import { canonicalText } from '../../core/signing/canonical-json.js'
import { asJson, type Json, type JsonObject } from '../../core/signing/json.js'
import type { WatchResponse } from '../../wire/index.js'
import type { TrustOptions } from './types.js'

type Batch = Extract<WatchResponse, { kind: 'batch' }>

/** The writes of an activation, as its receipt proves them. */
export interface ProvenWrites {
  readonly changeId: string
  readonly index: number
  /** Null for values carried over by a restore of the cluster. A watch never sends those as a batch. */
  readonly at: number | null
  readonly written: ReadonlyMap<Path, ProvenWrite>
  /** The start of each later stage of a staged rollout. */
  readonly laterStages: readonly { readonly index: number; readonly at: number }[]
  /** True if the change may overwrite a rollout that has not reached every reader. */
  readonly mayOverwriteRollout: boolean
  /** True for the writes of a rollback, whether it was approved with its target or on its own. */
  readonly isRollback: boolean
  /** Set if that rollback is the end of a temporary change. */
  readonly isEnd?: true | undefined
  /** The writes of the change's rollback, if there was one. */
  readonly takenBack?: ProvenWrites
  /** What detectors have written on its behalf. */
  readonly byDetectors?: readonly ProvenWrites[]
}

interface ProvenWrite extends Pick<WrittenPath, 'content' | 'previousModRevision'> {
  /** Set only if it differs from the index of the change. */
  readonly modRevision?: number
}

/** Further facts that the receipt of a watch batch proves. */
export interface ProvenBatch extends Pick<
  ProvenWrites,
  'mayOverwriteRollout' | 'isRollback' | 'isEnd'
> {
  /** Paths of the change that the batch omitted. That is valid only if an emergency or a choice has overwritten them. */
  readonly left: readonly Path[]
}

const genesisRevision = 1

type Decoded = ReturnType<typeof decodeReceiptFile>

const lastOpened = caches.recent<Uint8Array, Decoded>(1)
/** An idle reader keeps the last receipt, so it must be of a usual size. */
const keptBytes = 128 * 1024

/** For a caller that reads more of a receipt that was just verified. Decoding takes a third of that time. */
export function decodeVerified(bytes: Uint8Array): Decoded {
  return lastOpened.get(bytes) ?? decodeReceiptFile(bytes)
}

/** What is to be verified never comes from the cache. */
function decodeToVerify(bytes: Uint8Array): Decoded {
  const decoded = decodeReceiptFile(bytes)
  if (bytes.length <= keptBytes) lastOpened.set(bytes, decoded)
  return decoded
}

export class Proofs {
  readonly level: ProvenLevel
  readonly #trust: Trust
  /** The values that genesis wrote, or null if only a trust policy was given. */
  readonly #genesisValues: ReadonlyMap<Path, Json> | null

  /** Throws INPUT_INVALID, GENESIS_INVALID, TRUST_POLICY_INVALID, VERSION_UNKNOWN. */
  constructor({ genesis, policy, level = 'certified', ...restores }: TrustOptions & RestoreTrust) {
    this.level = level
    const names: unknown = restores.restores ?? []
    if (!Array.isArray(names) || !names.every(isRestoreName)) {
      const message = `\`trust.restores\` must be a list of names, each of ${restoreNameForm}.`
      throw new CountersignError('INPUT_INVALID', message)
    }
    const decodedGenesis = genesis === undefined ? null : decodeKnownGenesis(toBytes(genesis))
    if (decodedGenesis?.kind === 'refused')
      throw CountersignError.fromRefusal(decodedGenesis.refusal)
    this.#genesisValues =
      decodedGenesis === null ? null : new Map(genesisDocuments(decodedGenesis.genesis))
    if (policy !== undefined) {
      const parsed = decodeTrustPolicy(toBytes(policy))
      if (parsed.kind === 'refused') {
        throw new CountersignError(
          'TRUST_POLICY_INVALID',
          `The trust policy is not valid: ${parsed.why}.`,
        )
      }
      this.#trust = { ...restores, kind: 'policy', policy: parsed.value }
    } else if (decodedGenesis !== null) {
      this.#trust = { ...restores, kind: 'genesis', clusterId: decodedGenesis.clusterId }
    } else {
      throw new CountersignError('INPUT_INVALID', '`trust` needs a genesis, a policy, or both.')
    }
    if (level === 'witnessed' && policy === undefined) {
      const message =
        'The level `witnessed` needs a trust policy, because genesis lists no witnesses.'
      throw new CountersignError('INPUT_INVALID', message)
    }
  }

  get requiresLineage(): boolean {
    return asksForLineage(this.#trust)
  }

  /** Takes a file, or a receipt of a set. Throws UNPROVEN. */
  open(receipt: Uint8Array | JsonObject): ProvenWrites {
    const decoded =
      receipt instanceof Uint8Array ? decodeToVerify(receipt) : decodeUnpacked(receipt)
    if (decoded.kind === 'refused') throw unproven(`the receipt: ${decoded.why}`)
    if (decoded.value.kind === 'promise')
      throw unproven('the receipt is only promised, not certified')
    if (decoded.value.kind === 'stood') return this.#stood(decoded.value)
    const { verdict, findings, change } = checkReceipt(
      decoded.value.receipt,
      this.#trust,
      this.level,
      { asHistory: true },
    )
    if (change === null) {
      const fault = findings.find((each) => each.verdict === verdict)
      throw unproven(`${fault?.step ?? ''}: ${fault?.found ?? ''}`)
    }
    const { changeId, index, at, takenBack: rolledBack, laterStages = [] } = change
    const back = {
      changeId,
      laterStages: [],
      mayOverwriteRollout: change.laterStages !== undefined,
      isRollback: true,
    }
    return {
      changeId,
      index,
      at,
      laterStages,
      ...extractWrites(decoded.value.receipt, change.written),
      ...(rolledBack && {
        takenBack: { ...back, ...rolledBack, written: writesByPath(rolledBack) },
      }),
      ...(change.byDetectors && {
        byDetectors: change.byDetectors.map((action) => ({
          ...action,
          changeId,
          laterStages: [],
          mayOverwriteRollout: false,
          isRollback: false,
          written: writesByPath(action),
        })),
      }),
    }
  }

  /** Verifies the proof of values that a restore of the cluster carried over. */
  #stood(file: Extract<ReceiptFile, { kind: 'stood' }>): ProvenWrites {
    const { verdict, findings, stood } = checkReceiptFile(file, this.#trust, this.level)
    const [first] = stood
    if (first === undefined) {
      const fault = findings.find((each) => each.verdict === verdict)
      throw unproven(fault?.found ?? 'the receipt contains no value')
    }
    const { changeId, modRevision: index } = first
    if (stood.some((other) => other.changeId !== changeId))
      throw unproven('the receipt covers several changes')
    const written = stood.map(({ path, modRevision, content }) => {
      return [path, { modRevision, content, previousModRevision: 0 }] as const
    })
    return {
      changeId,
      index,
      at: null,
      laterStages: [],
      mayOverwriteRollout: false,
      isRollback: false,
      written: new Map(written),
    }
  }

  /** Throws UNPROVEN unless the entry is among the change's proven writes. */
  checkEntry(entry: EntryView, change: ProvenWrites): void {
    const { path, changeId, modRevision, content } = entry
    const proven = writesAt(change, modRevision)
    const write = proven.written.get(path)
    const isThis =
      write !== undefined &&
      changeId === proven.changeId &&
      modRevision === (write.modRevision ?? proven.index) &&
      isSameContent(content, write.content)
    if (!isThis) throw unproven(`the receipt does not match the value at ${path}`)
  }

  /** Throws UNPROVEN. */
  checkGenesisEntry({ path, modRevision, content }: EntryView): void {
    if (this.#genesisValues === null) {
      throw unproven(
        `${path} comes from genesis, and this client was not given the genesis to trust`,
      )
    }
    const value = this.#genesisValues.get(path)
    const isThis =
      value !== undefined &&
      same({ modRevision, content }, { modRevision: genesisRevision, content: plainContent(value) })
    if (!isThis) throw unproven(`genesis has a different value at ${path}`)
  }

  /**
   * Checks that a batch has exactly the change's writes under the prefix. The batch of a later stage may omit some,
   * which are returned in `left`. Throws UNPROVEN.
   */
  checkBatch(batch: Batch, prefix: string | readonly string[]): ProvenBatch {
    const { revision, at, changeId, written, receipt } = batch
    if (receipt === undefined) throw unproven(`change ${changeId} came without its receipt`)
    const proven = writesAt(this.open(receipt), revision)
    const isLater = proven.laterStages.some((one) => one.index === revision && one.at === at)
    const shown = written.map(({ path, modRevision, previousModRevision, content }) => ({
      path,
      modRevision,
      previousModRevision,
      content,
    }))
    const all = [...proven.written].flatMap(([path, write]) =>
      isBelow(path, prefix) ? [{ path, modRevision: proven.index, ...write }] : [],
    )
    const sent = new Set(written.map(({ path }) => path))
    const due = isLater ? all.filter(({ path }) => sent.has(path)) : all
    const isThis = same(
      { revision, at, changeId, written: shown },
      {
        ...(isLater ? { revision, at } : { revision: proven.index, at: proven.at }),
        changeId: proven.changeId,
        written: due,
      },
    )
    if (!isThis)
      throw unproven(`the receipt of change ${changeId} does not match what the node sent`)
    const left = all.filter(({ path }) => !sent.has(path)).map(({ path }) => path)
    const { mayOverwriteRollout, isRollback, isEnd } = proven
    return { left, mayOverwriteRollout, isRollback, ...(isEnd && { isEnd }) }
  }
}

export function unproven(
  finding: string,
  advice: { readonly next?: string } = {},
): CountersignError {
  const message = `The answer of a node could not be verified: ${finding.replace(/\.$/, '')}.`
  return new CountersignError('UNPROVEN', message, { details: { finding, ...advice } })
}

/** Reports whether a path equals `prefix`, or is under it if `prefix` ends in `/`. Of several prefixes, one will do. */
export function isBelow(path: Path, prefix: string | readonly string[]): boolean {
  if (typeof prefix !== 'string') return prefix.some((one) => isBelow(path, one))
  return prefix.endsWith('/') ? path.startsWith(prefix) : path === prefix
}

/** The receipt has been verified, so its revision needs no second check. `written` has one item for each op. */
function extractWrites(
  { revision, approvals }: Receipt,
  written: readonly WrittenValue[],
): Pick<ProvenWrites, 'written' | 'mayOverwriteRollout' | 'isRollback'> {
  const body = JSON.parse(new TextDecoder().decode(revision.body)) as ProposeBody
  const before = new Map(body.base.map(({ path, modRevision }) => [path, modRevision]))
  const isInstantChoice =
    body.standing !== undefined && approvals.length === 0 && body.stages === undefined
  return {
    mayOverwriteRollout: body.kind === 'emergency' || body.kind === 'rollback' || isInstantChoice,
    isRollback: body.kind === 'rollback',
    written: new Map(
      written.map(({ path, content }, at) => [
        path,
        // The signed base is the previous revision, because a change whose base is outdated cannot take effect.
        { content: asStored(content, body.ops[at]), previousModRevision: before.get(path) ?? 0 },
      ]),
    ),
  }
}

/** Nodes serve a detached value with its digest and size. */
function asStored(content: WrittenValue['content'], op: Op | undefined): ProvenWrite['content'] {
  if (op === undefined || !('detached' in op) || content.kind !== 'value') return content
  return { kind: 'detached', ...op.detached, value: content.value }
}

function writesAt(change: ProvenWrites, revision: number): ProvenWrites {
  const later = [change.takenBack, ...(change.byDetectors ?? [])]
  return later.find((writes) => writes?.index === revision) ?? change
}

function writesByPath({ written }: Pick<ProvenRollback, 'written'>): ProvenWrites['written'] {
  return new Map(
    written.map(({ path, previousModRevision, content }) => [
      path,
      { previousModRevision, content },
    ]),
  )
}

function plainContent(value: Json): EntryView['content'] {
  return { kind: 'value', value }
}

/** Most values are scalars, which need not be encoded to be compared. */
function isSameContent(one: ProvenWrite['content'], other: ProvenWrite['content']): boolean {
  const isIdentical = one.kind === 'value' && other.kind === 'value' && one.value === other.value
  return isIdentical || same(one, other)
}

function same(one: object, other: object): boolean {
  return canonicalText(asJson(one)) === canonicalText(asJson(other))
}

export function toBytes(file: Uint8Array | string): Uint8Array {
  return typeof file === 'string' ? new TextEncoder().encode(file) : file
}
