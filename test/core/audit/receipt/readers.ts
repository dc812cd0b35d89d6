/** Every kind of reader. Each knows only how the log began, and throws unless it can verify all that came since. */
import assert from 'node:assert/strict'
import { Proofs } from '../../../../src/client/api/proofs.js'
import { ProvenCursor } from '../../../../src/client/api/proven-cursor.js'
import { ProvenReads } from '../../../../src/client/api/proven-reads.js'
import {
  epochStartIndex,
  featureLevelMax,
  type GenesisNode,
} from '../../../../src/core/approval/index.js'
import {
  answerSubmission,
  checkCheckpoint,
  leafHash,
  policyOfNodes,
  tileWidthMax,
} from '../../../../src/core/audit/index.js'
import {
  checkReceipt,
  excerptOf,
  handoversIn,
  laterNodesProof,
  policyFor,
  provenSigners,
} from '../../../../src/core/audit/receipt/index.js'
import { asJson, detachedDigest, encodeCanonical } from '../../../../src/core/signing/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { KnownLogs } from '../../../../src/daemons/witness/known-logs.js'
import {
  checkProofLines,
  isWithoutReceipt,
  proofLines,
  type ProofSource,
} from '../../../../src/tasks/evidence/index.js'
import { checkpointIn, replayLog, type LogSource } from '../../../../src/tasks/verify-log/index.js'
import { exampleCosigner, utf8 } from '../../../support/example-log.js'
import { factsOf } from '../../../support/state-machine/audit-harness.js'
import {
  bringFields,
  documentOf,
  follow,
  usHarness,
} from '../../../support/state-machine/federation.js'
import { nodesOf } from '../../../support/state-machine/restores.js'
import type { WritersHarness } from '../../../support/state-machine/writers.js'

const proofsOf = ({ genesis, restores }: WritersHarness): Proofs =>
  new Proofs({ genesis: encodeCanonical(asJson(genesis)), restores })

const firstNodesOf = ({ genesis, restores }: WritersHarness): readonly GenesisNode[] =>
  restores.length === 0 ? genesis.nodes : nodesOf(restores.length)

/** The log up to its certified checkpoint. */
function logOf(harness: WritersHarness): LogSource & Pick<ProofSource, 'bundle'> {
  const { machine, leaves } = harness
  const signed = checkpointIn(utf8(factsOf(machine).certified?.note ?? ''), 'the log')
  const entries = leaves.slice(0, Number(signed.checkpoint.size)).map(({ bytes }) => bytes)
  const parts = new Map(
    leaves.flatMap((leaf) => leaf.parts).map((one) => [detachedDigest(one), one]),
  )
  const bundleAt = (index: number): readonly Uint8Array[] =>
    entries.slice(index * tileWidthMax, (index + 1) * tileWidthMax)
  return {
    signed,
    bundle: (index) => Promise.resolve(bundleAt(index)),
    nodes: () => harness.nodesProof(),
    async *bundles() {
      for (let index = 0; index * tileWidthMax < entries.length; index++) yield bundleAt(index)
    },
    hashes: (index) => Promise.resolve(Buffer.concat(bundleAt(Number(index)).map(leafHash))),
    part: (digest) => Promise.resolve(parts.get(digest) ?? null),
    partsOf: () => Promise.resolve(parts),
  }
}

/** Exports the evidence since that time, and verifies it from genesis and from a policy of the first nodes. */
async function verifyEvidence(harness: WritersHarness, since: number): Promise<void> {
  const log = logOf(harness)
  const source: ProofSource = {
    ...log,
    genesis: asJson(harness.genesis),
    hashes: (index) => log.hashes(BigInt(index)),
    restrictions: () => Promise.resolve([]),
    redactions: () => Promise.resolve([]),
    standingChanges: () => Promise.resolve([]),
    read: () => assert.fail('no path is restricted'),
    receipt: (changeId) =>
      harness.receiptBytes(changeId).catch((thrown: unknown) => {
        if (isWithoutReceipt(CountersignError.from(thrown).code)) return null
        throw thrown
      }),
  }
  const { origin } = log.signed.checkpoint
  const policy = { ...policyOfNodes(origin, firstNodesOf(harness)), restores: harness.restores }
  for (const trust of [harness.trust, { kind: 'policy', policy } as const]) {
    const making = { version: '', onProgress: () => undefined }
    const lines = proofLines(source, { since, until: null, prefix: '/' }, making)
    const { findings } = await checkProofLines(lines, trust, { hasProof: true })
    assert.deepEqual(
      findings.filter(({ verdict }) => verdict !== 'valid'),
      [],
    )
  }
}

/** Those that make a change of their own come last, so that the others see the log end with the writer. */
export const readers: Readonly<Record<string, (harness: WritersHarness) => Promise<void>>> = {
  async 'a watch, as of a replica or an edge'(harness) {
    const after = Math.max(1, epochStartIndex(harness.index))
    const cursor = new ProvenCursor(after, '/', proofsOf(harness))
    const batches = [...harness.machine.writtenSince(after, '/')]
    for (const [at, batch] of batches.entries()) {
      const more = batches[at + 1]?.revision === batch.revision
      const receipt = await harness.receiptBytes(batch.changeId)
      assert.equal(cursor.takes({ kind: 'batch', more, ...batch, receipt }), true)
    }
  },
  async 'a list, as at the start of a replica'(harness) {
    const value = harness.machine.reads.list('/', { limit: 1000 })
    const reads = new ProvenReads({
      reads: {
        get: () => assert.fail('a list needs no single entry'),
        list: () => Promise.resolve({ value, revision: harness.index }),
        receipts: async ([changeId]) => ({ receipt: await harness.receiptBytes(changeId) }),
        isRetryable: () => false,
      },
      proofs: proofsOf(harness),
      addressesNow: () => [],
      deadlineMs: Infinity,
    })
    assert.deepEqual((await reads.list('/', {})).value, value)
  },
  async 'a backup or a monitor'(harness) {
    const log = logOf(harness)
    const { checkpoint } = log.signed
    const policy = policyOfNodes(checkpoint.origin, firstNodesOf(harness))
    const proof = laterNodesProof(await harness.nodesProof(), null, { ...checkpoint, policy })
    assert.equal(checkCheckpoint(log.signed, policyFor(checkpoint, policy, proof)).verdict, 'valid')
    const genesis = encodeCanonical(asJson(harness.genesis))
    assert.equal((await replayLog(log, genesis, () => undefined)).undecided, null)
  },
  async 'a witness'(harness) {
    const { signed } = logOf(harness)
    const { origin } = signed.checkpoint
    const keys = policyOfNodes(origin, firstNodesOf(harness)).logs.map(({ key }) => key)
    const restore = harness.restores.at(-1)
    const known = new KnownLogs(new Map([[origin, { origin, keys, ...(restore && { restore }) }]]))
    known.learn(origin, await harness.nodesProof())
    const context = { stored: null, cosigner: exampleCosigner(1), seconds: 1n }
    const submission = { old: 0n, path: [], ...signed }
    assert.equal(answerSubmission(submission, { ...context, log: known.get(origin) }).status, 200)
  },
  'the evidence of all time': (harness) => verifyEvidence(harness, 0),
  'the evidence of a period without a change': (harness) =>
    verifyEvidence(harness, harness.machine.logTime),
  async 'a holder of a receipt'(harness) {
    const receipt = await harness.receipt(harness.activated({ '/prod/last': harness.index }))
    assert.equal(checkReceipt(receipt, harness.trust).verdict, 'valid')
    const signers = provenSigners(receipt, harness.trust)
    assert.deepEqual([...(signers?.witnesses.keys() ?? [])].sort(), harness.voters.toSorted())
  },
  async 'a courier, and the cluster that it serves'(harness) {
    const us = usHarness({}, featureLevelMax)
    const document = documentOf(harness, {
      nodes: firstNodesOf(harness)
        .filter(({ role }) => role === 'voter')
        .map(({ id, logKey, cosignerKey }) => ({ id, logKey, cosignerKey })),
      ...(harness.restores.length > 0 && { epoch: harness.restores.length }),
    })
    follow(us, document)
    const receipt = await harness.receipt(harness.activated({ '/prod/carried': harness.index }))
    const handovers = handoversIn(receipt, document)
    const proof = { ...excerptOf(receipt, () => true), handovers }
    const { result } = us.propose(bringFields({ eu: harness, us }, proof))
    assert.equal(result?.kind, 'accepted', JSON.stringify(result))
  },
}
