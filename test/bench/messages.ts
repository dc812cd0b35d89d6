/** Builds signed messages ahead of a measurement, so that signing is not part of the figures. */
import { randomBytes } from 'node:crypto'
import { rulesDigest, type EffectiveRule } from '../../src/core/approval/index.js'
import { composePropose, sign, type SignedMessage } from '../../src/client/api/index.js'
import {
  encodeCanonical,
  pae,
  payloadType,
  sha256Hex,
  type Json,
} from '../../src/core/signing/index.js'
import type { BenchPeople, BenchPerson } from './bench-cluster.js'
import { nextChangeId } from '../../cluster/testing/harness/change-ids.js'

const hourMs = 60 * 60 * 1000

export interface Proposal {
  readonly changeId: string
  readonly contentDigest: string
  readonly message: SignedMessage
}

interface Put {
  readonly path: string
  readonly modRevision: number
  readonly value: Json
}

export function proposal(cluster: BenchPeople, ...puts: readonly [Put, ...Put[]]): Proposal {
  const signer = cluster.signers.alice
  const composed = composePropose({
    changeId: nextChangeId(),
    clusterId: cluster.clusterId,
    person: 'alice',
    keyId: signer.keyId,
    title: `Set ${puts[0].path}`,
    ops: puts.map(({ path, value }) => ({ action: 'put', path, value })),
    base: puts.map(({ path, modRevision }) => ({ path, modRevision })),
  })
  return {
    changeId: composed.body.changeId,
    contentDigest: composed.digest,
    message: sign(composed, signer),
  }
}

export function withdrawal(
  cluster: BenchPeople,
  of: Pick<Proposal, 'changeId' | 'contentDigest'>,
  notAfter = Date.now() + hourMs,
): SignedMessage {
  return signed(cluster, 'alice', 'withdraw', {
    notAfter,
    changeId: of.changeId,
    contentDigest: of.contentDigest,
    revision: 1,
    seq: 1,
  })
}

export function approval(
  cluster: BenchPeople,
  person: BenchPerson,
  of: Pick<Proposal, 'changeId' | 'contentDigest'>,
  rules: string,
  notAfter = Date.now() + hourMs,
): SignedMessage {
  return signed(cluster, person, 'approve', {
    notAfter,
    changeId: of.changeId,
    contentDigest: of.contentDigest,
    decision: 'approve',
    revision: 1,
    riskDigest: 'none',
    rulesDigest: rules,
    seen: { root: sha256Hex(new Uint8Array(0)), size: 0 },
    seq: 1,
  })
}

/** The bench's policy gives every change the same rules, so callers compute this digest once. */
export const rulesDigestOf = (rules: readonly EffectiveRule[]): string => rulesDigest(rules)

export const freshPath = (): string => `/prod/bench/${randomBytes(8).toString('hex')}`

function signed(
  cluster: BenchPeople,
  person: BenchPerson,
  word: 'approve' | 'withdraw',
  fields: Readonly<Record<string, Json>>,
): SignedMessage {
  const signer = cluster.signers[person]
  const type = payloadType(word)
  const body = encodeCanonical({
    ...fields,
    clusterId: cluster.clusterId,
    keyId: signer.keyId,
    person,
    v: 1,
  })
  const signature = signer.sign(pae(type, body))
  return { envelope: { type, body, signature, keyId: signer.keyId }, detached: [] }
}
