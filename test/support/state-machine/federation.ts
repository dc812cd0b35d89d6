/** Two federated clusters in memory. A change that is active in `eu` may be proposed in `us` with its proof. */
import type {
  FederatedCluster,
  Origin,
  PersonKey,
  ProposeBody,
  Rule,
} from '../../../src/core/approval/index.js'
import { carriedOps } from '../../../src/core/state-machine/federation/check-origin.js'
import type { ReceiptExcerpt } from '../../../src/core/audit/frozen/fields.js'
import { excerptOf, renderExcerpt } from '../../../src/core/audit/receipt/index.js'
import { encodeDetached, toBase64, type Json } from '../../../src/core/signing/index.js'
import { recipient, sealedOp } from './move-stories.js'
import { ReceiptHarness } from './receipt-harness.js'
import {
  group,
  json,
  keyOf,
  minute,
  person,
  signerOf,
  type Proposed,
  type ProposeFields,
  type StateMachineHarness,
} from './harness.js'

export const level = 8
export const documentOfEu = '/sys/federation/eu'
export const usQuorum = ['vic', 'wes']
const humans = ['uma', 'vic', 'wes']

/** Requires two approvals instead of three once a change has been active in `eu` for an hour. */
export const hourInEu: Partial<Rule> = {
  propose: { groups: ['operators', 'couriers'] },
  need: [{ count: 3, group: 'everybody' }],
  origins: [{ from: 'eu', stood: '1h', need: [{ count: 2, group: 'operators' }] }],
}

export function euHarness(): ReceiptHarness {
  const eu = new ReceiptHarness({}, level)
  eu.tick(minute)
  return eu
}

/** Returns a cluster with its own people, and a courier service that may propose changes from `eu`. */
export function usHarness(
  prod: Partial<Rule> = {},
  featureLevel = level,
  otherKeys: readonly PersonKey[] = [],
): ReceiptHarness {
  const extra = ['xan', 'yve']
  const people = [...humans, ...extra].map((id) => person(id))
  const guests = otherKeys.map((key) => key.person)
  const courier = person('courier', { kind: 'service' })
  const us = new ReceiptHarness(
    {
      humans: [...guests, ...humans],
      people: [...guests.map((id) => person(id)), ...people, courier],
      keys: [
        ...people.map(({ id }) => keyOf(id)),
        keyOf('courier', { uses: ['propose'] }),
        ...otherKeys,
      ],
      groups: [group('couriers', ['courier']), group('everybody', [...humans, ...extra])],
      prod: { propose: { groups: ['operators', 'couriers'] }, ...prod },
      genesis: { name: 'us' },
    },
    featureLevel,
  )
  us.tick(minute)
  return us
}

export function documentOf(
  eu: StateMachineHarness,
  fields: Partial<FederatedCluster> = {},
): FederatedCluster {
  return {
    name: eu.genesis.name,
    clusterId: eu.clusterId,
    nodes: eu.genesis.nodes.map(({ id, logKey, cosignerKey }) => ({ id, logKey, cosignerKey })),
    people: ['alice', 'bob', 'carol'].map((id) => ({
      person: id,
      publicKey: toBase64(signerOf(id).publicKeySpki),
    })),
    need: 2,
    carry: [{ from: '/prod/', to: '/prod/' }],
    after: '0s',
    since: 0,
    ...fields,
  }
}

export function follow(us: StateMachineHarness, document: FederatedCluster): void {
  us.carry({ by: 'uma', set: { [documentOfEu]: json(document) } }, usQuorum)
}

/** Builds the proof as a courier does, from the receipt of `eu`. */
export async function proofOf(eu: ReceiptHarness, changeId: string): Promise<ReceiptExcerpt> {
  return excerptOf(await eu.receipt(changeId), () => true)
}

export interface CourierFields extends Omit<Partial<ProposeFields>, 'origin'> {
  readonly origin?: Partial<Origin>
}

/** Returns the courier's proposal, which is valid unless `fields` alter it. */
export function bringFields(
  { eu, us }: { readonly eu: StateMachineHarness; readonly us: StateMachineHarness },
  proof: ReceiptExcerpt,
  { origin, ...fields }: CourierFields = {},
): ProposeFields {
  const there = JSON.parse(new TextDecoder().decode(proof.revision.body)) as ProposeBody
  const document = us.machine.reads.get(documentOfEu)?.content
  const { carry } = (document?.kind === 'value'
    ? document.value
    : documentOf(eu)) as unknown as FederatedCluster
  const proposal: ProposeFields = {
    by: 'courier',
    ops: carriedOps(there.ops, { carry }),
    asserts: [{ path: documentOfEu, modRevision: us.modRevision(documentOfEu) }],
    origin: {
      from: 'eu',
      changeId: there.changeId,
      contentDigest: (proof.leaf['body'] as { readonly contentDigest: string }).contentDigest,
      stood: '0s',
      proofDigest: '',
      ...origin,
    },
    ...fields,
  }
  return withProof(proposal, renderExcerpt(proof))
}

export function withProof(fields: ProposeFields, proof: Json): ProposeFields {
  const part = encodeDetached(proof, '22'.repeat(16))
  const origin = { ...(fields.origin as Origin), proofDigest: part.digest }
  return { ...fields, origin, detached: [part.bytes] }
}

export interface MoveWithSecret {
  readonly eu: ReceiptHarness
  readonly us: ReceiptHarness
  /** The courier's proposal, and its fields. */
  readonly brought: Proposed
  readonly fields: ProposeFields
  /** Revises it with a local secret. */
  readonly supply: (by: string, path?: string) => Proposed
}

/** In `eu`, alice has changed a host, its password and a regional URL. She is in `us` too, with another key. */
export async function moveWithSecret(prod: Partial<Rule> = {}): Promise<MoveWithSecret> {
  const eu = new ReceiptHarness({}, 19)
  eu.tick(minute)
  const us = usHarness(prod, 19, [keyOf('alice in us', { person: 'alice' })])
  const set = { '/sys/services/mail': { name: 'mail', reads: [], calls: [], recipient } }
  eu.activated(set, { kind: 'policy' })
  us.carry({ by: 'uma', set, kind: 'policy' }, usQuorum)
  follow(us, documentOf(eu, { carry: [{ from: '/prod/', to: '/prod/', except: ['/prod/*/url'] }] }))
  const host = { action: 'put', path: '/prod/mail/host', value: 'new' } as const
  const password = '/prod/mail/password'
  const ops = [host, sealedOp(password, 'mail'), { ...host, path: '/prod/mail/url' }]
  const proof = await proofOf(eu, eu.activated(undefined, { ops }))
  const fields = bringFields({ eu, us }, proof, { ops: [host], origin: { secrets: [password] } })
  const brought = us.propose(fields)
  const supply = (by: string, path = password): Proposed =>
    us.revise(brought.changeId, { ...fields, by, ops: [host, sealedOp(path, 'mail')] })
  return { eu, us, brought, fields, supply }
}
