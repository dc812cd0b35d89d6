/** Reads the cluster's past. A node's history only says which receipt to ask for, and each write comes from a verified one. */
import {
  deliveredAt,
  durationMs,
  replicaReportsTrigger,
  type ProposeBody,
  type Reader,
} from '../../core/approval/index.js'
import { deliveryIn, PastState, type Receipt } from '../../core/audit/receipt/index.js'
import type { Activation } from '../../core/state-machine/index.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { valueOf, type CountersignClient, type TrustOptions } from '../api/index.js'
import { openProofs } from '../api/open-proofs.js'
import { decodeVerified, type Proofs, type ProvenWrites } from '../api/proofs.js'
import type { PastWrite } from './decision/questions.js'
import { heldChangesMax, lookUpMsMax } from './limits.js'

export type LedgerWrite = Pick<PastWrite, 'changeId' | 'revision' | 'value'>

/** Its calls reject while no node answers. They give nothing for what no node will show to this reader. */
export interface Ledger {
  /** The writes of a path before a revision, or the latest with 0. The newest comes first. */
  history(path: string, before: number, limit: number): Promise<readonly LedgerWrite[]>
  /** The writes of a change, and those of its rollback or end. */
  writesOf(changeId: string): Promise<readonly PastWrite[]>
  recentPaths(prefix: string): Promise<readonly string[]>
  /** Until when failing replicas can make the nodes restore the values from before a change. It is 0 if they cannot. */
  automaticRollbackUntil(changeId: string): Promise<number>
}

interface LedgerOptions {
  readonly client: Pick<CountersignClient, 'history' | 'receipt' | 'listChanges'>
  readonly trust: TrustOptions
  readonly reader: Reader | undefined
  readonly signal: AbortSignal
}

type Terms = Pick<PastWrite, 'kind' | 'endsAt' | 'isRolledBack'>
type Marks = Partial<Pick<ProvenWrites, 'at' | 'isRollback' | 'isEnd'>>

export function ledgerOf({ client, trust, reader, signal }: LedgerOptions): Ledger {
  const how = { local: true, deadlineMs: lookUpMsMax, signal }
  let proofs: Proofs | undefined
  async function open(changeId: string): Promise<readonly [ProvenWrites, Receipt | undefined]> {
    proofs ??= openProofs(trust)
    const file = await client.receipt(changeId, { ...how, level: proofs.level })
    return [proofs.open(file), receiptIn(file)]
  }
  async function readReceipt(changeId: string): Promise<readonly PastWrite[]> {
    const [change, receipt] = await open(changeId)
    const { index, takenBack: undoing } = change
    const stages = receipt && deliveryIn(receipt, change.changeId)
    const delivered = stages === undefined ? index : deliveredAt(stages, reader)
    const isRolledBack = Boolean(undoing) && undoing?.isEnd !== true
    return [
      ...writesIn(change, { ...termsOf(change, receipt), isRolledBack }, delivered),
      ...(undoing ? writesIn(undoing, termsOf(undoing), undoing.index, index) : []),
    ]
  }
  return {
    async history(path, before, limit) {
      const read = await client.history(path, { ...how, before, limit }).catch(unlessPassing)
      return (read?.value ?? []).map(({ changeId, modRevision: revision, content }) => ({
        changeId,
        revision,
        value: versionOf(content, revision),
      }))
    },
    writesOf: async (changeId) => (await readReceipt(changeId).catch(unlessPassing)) ?? [],
    async automaticRollbackUntil(changeId) {
      const [change, receipt] = (await open(changeId).catch(unlessPassing)) ?? []
      return change?.changeId === changeId && receipt ? automaticRollbackEnd(change, receipt) : 0
    },
    async recentPaths(prefix) {
      const query = { ...how, prefix, states: ['ACTIVE'], limit: heldChangesMax } as const
      const read = await client.listChanges(query).catch(unlessPassing)
      return (read?.value ?? []).flatMap(({ paths }) => paths)
    },
  }
}

/** The watch has verified the receipt. */
export const termsOfBatch = (batch: Marks & { readonly receipt?: Uint8Array }): Terms =>
  termsOf(batch, batch.receipt && receiptIn(batch.receipt))

function receiptIn(file: Uint8Array): Receipt | undefined {
  const decoded = decodeVerified(file)
  return decoded.kind === 'ok' && decoded.value.kind === 'receipt'
    ? decoded.value.receipt
    : undefined
}

const proposalIn = ({ revision }: Receipt): ProposeBody =>
  JSON.parse(new TextDecoder().decode(revision.body)) as ProposeBody

function automaticRollbackEnd(change: ProvenWrites, receipt: Receipt): number {
  const { kind, standing, ops, stages = [] } = proposalIn(receipt)
  const { grant } = receipt.leaf['body'] as Pick<Activation, 'grant'>
  const isSensitive =
    kind === 'emergency' || standing !== undefined || ops.some((op) => 'sealed' in op)
  if (isSensitive || change.takenBack !== undefined || grant?.plan !== 'inverse') return 0
  if (grant.stays.length > 0 || !grant.triggers.includes(replicaReportsTrigger)) return 0
  // An old receipt does not show the later stages, so those that it lacks are taken to have begun on time.
  const begun = deliveryIn(receipt, change.changeId)?.moves.length ?? 1
  const stagesMs = stages.slice(begun - 1, -1).reduce((sum, { bake }) => sum + durationMs(bake), 0)
  return (change.laterStages.at(-1)?.at ?? change.at ?? 0) + stagesMs + grant.forMs
}

function termsOf({ at, isRollback, isEnd }: Marks, receipt?: Receipt): Terms {
  if (isRollback === true) return { kind: isEnd ? 'end' : 'rollback' }
  if (receipt === undefined) return { kind: 'change' }
  const body = proposalIn(receipt)
  const kind = body.kind === 'emergency' || body.standing !== undefined ? 'urgent' : 'change'
  if (body.lasts === undefined) return { kind }
  const { until, endedAt } = new PastState(receipt.state.records, Infinity).endTimes(body.changeId)
  // An edge keeps the first receipt of a change, which may be older than the Tick that fixed its end.
  return { kind, endsAt: endedAt === undefined ? (until ?? (at ?? 0) + durationMs(body.lasts)) : 0 }
}

function writesIn(
  change: ProvenWrites,
  terms: Terms,
  delivered: number | undefined,
  undone?: number,
): readonly PastWrite[] {
  const { changeId, index, isRollback } = change
  const isRestored = change.at === null
  const all: PastWrite[] = []
  return Array.from(
    change.written,
    ([path, { content, previousModRevision, modRevision = index }]) => {
      // No part of a rollback waits for another, and a restore proves only what was left of a change.
      const group = isRollback || isRestored ? [] : all
      const write: PastWrite = {
        ...terms,
        path,
        changeId,
        group,
        revision: modRevision,
        value: versionOf(content, modRevision),
        deliveredAt: delivered,
        base: isRestored ? undefined : previousModRevision,
        ...(isRollback && { undoes: undone ?? previousModRevision }),
      }
      group.push(write)
      return write
    },
  )
}

function versionOf(content: Parameters<typeof valueOf>[0], revision: number): PastWrite['value'] {
  const value = valueOf(content)
  return value === undefined ? null : { value, revision }
}

/** Throws again what may succeed later. */
function unlessPassing(thrown: unknown): undefined {
  const { code } = CountersignError.from(thrown)
  if (errorTable[code].retryable || code === 'CANCELLED' || code === 'INTERNAL') throw thrown
  return undefined
}
