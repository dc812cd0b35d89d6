import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import { restoreProofId } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { ConfigPort } from '../../node/ports/index.js'
import { auditMethods } from '../../../wire/index.js'
import type { ReaderPort } from '../access/index.js'
import * as fields from './fields.js'
import { unary } from './handlers.js'
import { namedReceipts, receiptSet } from './more-receipts.js'
import { callerOf, isService, noteRefusedReceipt, type ReaderContext } from './observe-readers.js'

export function auditService(
  context: ReaderContext,
  node: ReaderPort,
): UntypedServiceImplementation {
  const getReceipt = unary(context, auditMethods.getReceipt, async (request, { peer }) => {
    const level = fields.receiptLevel(request.level)
    const how = { level, consistency: fields.consistency(request) }
    const { changeId, lineage = false, moreChangeIds = [] } = request
    const id = changeId === restoreProofId ? changeId : fields.changeId(changeId)
    // Only a reader that verifies a list asks in this way. Any other caller may rely on the time of the receipt.
    const kind = request.asSet === true || moreChangeIds.length > 0 ? 'recentReceipt' : 'receipt'
    const receipt = await node[kind](id, { ...how, lineage }).catch((thrown: unknown) => {
      noteRefusedReceipt(context, node.present, peer, CountersignError.from(thrown))
      throw thrown
    })
    const more = {
      changeIds: moreChangeIds,
      level,
      lineage,
      local: request.local,
      deflate: request.deflate,
    }
    if (request.asSet === true) return { receipt, ...(await receiptSet(context, node, more)) }
    const named = await namedReceipts(context, node, more, receipt.length)
    return { receipt, moreReceipts: named.map(({ file }) => file) }
  })
  return {
    getReceipt,
    getCheckpoint: unary(context, auditMethods.getCheckpoint, async (request, { peer }) => {
      const { known, size, readers } = request
      if (readers) {
        const caller = callerOf(context, peer)
        context.sightings?.passedOn(caller, readers, isService(node.present, caller))
      }
      // A caller that gives a size already has its checkpoint and only wants a proof.
      if (size === 0) await node.audit.upToDate()
      const note = node.audit.checkpoint()
      const { machine, audit } = node.status()
      const revision = machine.appliedIndex
      const latest = audit?.certified?.size ?? 0
      if (note === null) {
        const message = 'The audit log has no certified checkpoint yet.'
        throw new CountersignError('NOT_CERTIFIED', message)
      }
      const consistency = await proofBetween(node, known, size === 0 ? latest : size)
      return { checkpoint: new TextEncoder().encode(note), consistency, revision }
    }),
  }
}

async function proofBetween(
  { audit }: ConfigPort,
  known: number,
  other: number,
): Promise<readonly Uint8Array[]> {
  if (known === 0 || known === other) return []
  const path = await audit.consistency(Math.min(known, other), Math.max(known, other))
  if (path !== null) return path
  const message = `This node has no consistency proof from ${known} leaves to ${other}.`
  throw new CountersignError('UNKNOWN_TILE', message, { details: { known, size: other } })
}
