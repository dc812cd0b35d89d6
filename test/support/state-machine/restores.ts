/** Restoring a cluster: people sign the end of its log and continue on new nodes. */
import { epochPath, type RecoverBody } from '../../../src/core/approval/index.js'
import { restoreMachine } from '../../../src/domain/queries/machine.js'
import { beginEpoch, planEpoch, type BegunEpoch } from '../../../src/core/state-machine/index.js'
import { signJointly } from '../../../src/core/signing/sign.js'
import {
  encodeCanonical,
  payloadType,
  verifyStrict,
  type Json,
  type JointEnvelope,
} from '../../../src/core/signing/index.js'
import { quorum, type AuditHarness } from './audit-harness.js'
import { nodeAt, signerOf } from './harness.js'

export const nodesOf = (epoch: number) =>
  [1, 2, 3].map((n) => nodeAt(`restored-${epoch}-${n}`, 7100 + 100 * epoch + n))

export function ended(harness: AuditHarness) {
  const { genesis, clusterId, machine } = harness
  return { genesis, clusterId, records: [...machine.records()] }
}

export function planned(harness: AuditHarness, reason = 'The building burned'): RecoverBody {
  const again = harness.machine.reads.get(epochPath) === undefined ? 1 : 2
  return planEpoch(ended(harness), {
    nodes: nodesOf(again),
    reason,
    term: 7,
    at: harness.now,
  })
}

export function signed(body: RecoverBody, by: readonly string[]): JointEnvelope {
  const bytes = encodeCanonical(body as unknown as Json)
  const bare = { type: payloadType('recover'), body: bytes, signatures: [] }
  return by.map(signerOf).reduce(signJointly, bare)
}

/** Switches the harness to the restored state, with the same people. */
export function restored<W extends AuditHarness>(harness: W, begun: BegunEpoch): W {
  harness.machine = restoreMachine(harness.genesis, harness.clusterId, begun.records)
  harness.index = begun.body.index
  harness.leaves.splice(0, Infinity, ...begun.leaves)
  harness.majority = begun.body.nodes.slice(0, 2).map(({ id }) => id)
  return harness
}

export function begun(
  harness: AuditHarness,
  by: readonly string[] = quorum,
  reason?: string,
): BegunEpoch {
  return beginEpoch(ended(harness), signed(planned(harness, reason), by), verifyStrict)
}
