/** Gives a fake node a real audit log: the leaves of a state machine, certified with its nodes' keys. */
import { AuditView } from '../../src/server/node/certification/audit-view.js'
import { systemClock } from '../../src/server/node/clock.js'
import type { AuditPort } from '../../src/server/node/ports/index.js'
import { encodeCanonical, type Json } from '../../src/core/signing/index.js'
import { MemoryAuditLogDisk } from '../support/memory-stores.js'
import type { AuditHarness } from '../support/state-machine/audit-harness.js'
import type { FakeNode } from '../support/fake-admin-node.js'

export const genesisOf = (harness: AuditHarness): Buffer =>
  Buffer.from(encodeCanonical(harness.genesis as unknown as Json))

/** Replaces a file that the node serves under `/tlog/`. */
export type Tampering = (path: string, bytes: Uint8Array) => Uint8Array

/** Makes the node serve the harness's current log. */
export async function serve(
  node: FakeNode,
  harness: AuditHarness,
  tampered: Tampering = (_path, bytes) => bytes,
): Promise<void> {
  const auditLog = new MemoryAuditLogDisk().open()
  await auditLog.startAt({ size: 0, frontier: [] })
  await auditLog.append(harness.leaves)
  await auditLog.flush()
  const { machine } = harness
  const view = new AuditView({
    machine,
    auditLog,
    clock: systemClock,
    witnesses: { joined: (text) => text, latest: () => null },
    nodeAudit: {
      note: { of: (certified) => certified.note },
      checkpointWait: { wait: () => Promise.resolve() },
      differing: [],
    },
  })
  const shown: AuditPort = {
    checkpoint: () => view.checkpoint(),
    upToDate: () => view.upToDate(),
    witnessed: () => null,
    entriesFrom: () => 0,
    consistency: (from, to) => view.consistency(from, to),
    resource: async (path) => {
      const bytes = await view.resource(path)
      return bytes && tampered(path, bytes)
    },
  }
  // The status server keeps the object that the node had at its start.
  Object.assign(node.audit, shown)
  node.clusterId = harness.clusterId
  const size = machine.audit()?.certified?.size ?? 0
  node.auditFacts = {
    size: harness.leaves.length,
    flushed: size,
    missing: null,
    differing: [],
    certified: { size, ageMs: 0 },
  }
  node.applied()
}
