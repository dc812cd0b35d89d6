/** Builds receipts for a state machine without a node. The tree is cosigned on request, outside the log. */
import { timeSlices } from '../../../../src/base/time-slices.js'
import { cosign, renderCheckpoint } from '../../../../src/core/audit/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { Receipts } from '../../../../src/server/node/certification/receipts.js'
import { systemClock } from '../../../../src/server/node/clock.js'
import { renderNote, signNote, type Signer } from '../../../../src/core/signing/index.js'
import type { Machine } from '../../../../src/domain/queries/machine.js'
import type { Leaf } from '../../../../src/core/state-machine/audit/leaves.js'
import { MemoryAuditLogDisk } from '../../../support/memory-stores.js'

export async function receiptOnDemand(
  { machine, leaves }: { readonly machine: Machine; readonly leaves: readonly Leaf[] },
  keyOf: (node: string, use: 'log' | 'cosigner') => Signer | Promise<Signer>,
  changeId: string,
): Promise<Uint8Array> {
  const found = machine.reads.evidence(changeId)
  if (found.kind === 'refused') throw CountersignError.fromRefusal(found.refusal)
  const facts = machine.audit()
  if (found.kind === 'stood' || facts === null) throw new Error('there is no such receipt here')
  const { origin, size, root } = facts
  const kept = [...leaves]
  const text = renderCheckpoint({ origin, size: BigInt(size), root })
  const nodes = found.evidence.genesis.nodes.map(({ id }) => id)
  const [nodeId = ''] = nodes
  const log = await keyOf(nodeId, 'log')
  const signatures = [signNote(text, origin, log)]
  for (const node of nodes) {
    const cosigner = { name: `${origin}/node/${node}`, signer: await keyOf(node, 'cosigner') }
    signatures.push(cosign(text, BigInt(Math.floor(machine.logTime / 1000)), cosigner))
  }
  const auditLog = new MemoryAuditLogDisk().open()
  await auditLog.startAt({ size: 0, frontier: [] })
  await auditLog.append(kept)
  return new Receipts({
    timeSlices,
    auditLog,
    clock: systemClock,
    nodeKey: log,
    checkpoint: () => renderNote({ text, signatures }),
    cosigned: { covering: () => Promise.resolve(null) },
    identity: { nodeId, clusterId: machine.status().clusterId },
    onStored: () => ({ close: () => undefined }),
  }).compose(found.evidence, 'certified')
}
