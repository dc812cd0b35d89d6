/**
 * The simulation's users, their keys, and the genesis. The keys are the same in every run, and are created once per
 * process. The stub signature is a digest of key and message, which is enough for the simulation and thirty times
 * cheaper than Ed25519. Nodes always sign their stamps with real keys.
 */
import { createHash, createPrivateKey, createPublicKey, sign } from 'node:crypto'
import type { Genesis, GenesisNode } from '../../../../src/core/approval/index.js'
import { decodeGenesis } from '../../../../src/core/approval/index.js'
import {
  exampleGenesisPlan,
  examplePeople,
  makeGenesis,
} from '../../../../src/tasks/provisioning/genesis.js'
import {
  encodeCanonical,
  computeKeyId,
  sha256,
  sha256Hex,
  rawPublicKey,
  toBase64,
  type Json,
  type Signer,
  type Verify,
} from '../../../../src/core/signing/index.js'
import { olderGenesis } from '../../../support/older-cluster.js'
import { dishonestPeople, withDishonest } from './dishonest/genesis.js'
import { rememberedVerify } from './remembered-verify.js'

export type PersonId = 'alice' | 'bob' | 'carol'

export const approvers: readonly PersonId[] = ['alice', 'bob', 'carol']

/** Every user who signs in any run. */
export const signatories: readonly string[] = [...approvers, ...dishonestPeople.map(({ id }) => id)]

/** The true wall clock time at virtual time zero. */
export const epochMs = Date.UTC(2030, 0, 1)

/** PKCS#8 DER of an Ed25519 key up to its 32-byte seed (RFC 8410, section 7). */
const pkcs8Prefix = Buffer.from('302e020100300506032b657004220420', 'hex')

const realSigners = new Map<string, Signer>()

/** Returns the key pair derived from this name. */
export function realSigner(name: string): Signer {
  const known = realSigners.get(name)
  if (known !== undefined) return known
  const seed = createHash('sha256').update(`simulated ${name}`).digest()
  const key = createPrivateKey({
    key: Buffer.concat([pkcs8Prefix, seed]),
    format: 'der',
    type: 'pkcs8',
  })
  const publicKeySpki = createPublicKey(key).export({ format: 'der', type: 'spki' })
  const signer: Signer = {
    keyId: computeKeyId(publicKeySpki),
    publicKeySpki,
    sign: (message) => sign(null, message, key),
  }
  realSigners.set(name, signer)
  return signer
}

export interface People {
  readonly signers: ReadonlyMap<string, Signer>
  /** All nodes share one cache, because the result depends only on the input. */
  readonly verify: Verify
}

export function makePeople(realSignatures: boolean): People {
  const signers = new Map<string, Signer>()
  for (const id of signatories) {
    const real = realSigner(id)
    signers.set(id, realSignatures ? real : stubSigner(real))
  }
  const verify = rememberedVerify()
  if (realSignatures) return { signers, verify }
  const verifyStub: Verify = (publicKey, message, signature) =>
    (publicKey instanceof Uint8Array &&
      Buffer.compare(tagOf(publicKey, message), signature) === 0) ||
    verify(publicKey, message, signature)
  return { signers, verify: verifyStub }
}

function stubSigner(real: Signer): Signer {
  const publicKey = rawPublicKey(real.publicKeySpki)
  if (publicKey === null) throw new Error('a simulated key is no Ed25519 key')
  return { ...real, sign: (message) => tagOf(publicKey, message) }
}

function tagOf(publicKey: Uint8Array, message: Uint8Array): Uint8Array {
  const digest = sha256(publicKey, message)
  return Buffer.concat([digest, digest])
}

export interface InitialCluster {
  readonly genesis: Genesis
  readonly clusterId: string
}

const founded = new Map<string, InitialCluster>()

/**
 * Returns the genesis of a cluster with voters n1 to n<count> at this feature level. With a `sponsor`, it includes the
 * dishonest member and that sponsor's dishonest agent.
 */
export function initialCluster(
  count: number,
  featureLevel: number,
  sponsor: string | null,
): InitialCluster {
  const name = JSON.stringify([count, featureLevel, sponsor])
  const known = founded.get(name)
  if (known !== undefined) return known
  const nodes = Array.from({ length: count }, (_, at) => genesisNode(`n${at + 1}`))
  const people = [...examplePeople, ...(sponsor === null ? [] : dishonestPeople)]
  const keys = people.map(({ id, uses }) => ({
    keyId: realSigner(id).keyId,
    person: id,
    algorithm: 'ed25519' as const,
    publicKey: toBase64(realSigner(id).publicKeySpki),
    uses,
    status: 'active' as const,
  }))
  const example = exampleGenesisPlan(keys)
  const founding = sponsor === null ? example : withDishonest(example, sponsor)
  const made = olderGenesis(makeGenesis(founding, nodes, epochMs), featureLevel)
  const decoded = decodeGenesis(encodeCanonical(made as unknown as Json))
  if (decoded.kind === 'refused') throw new Error(decoded.refusal.message)
  founded.set(name, decoded)
  return decoded
}

/** Returns a node's record, as the genesis or /sys/nodes holds it. */
export function genesisNode(id: string): GenesisNode {
  return {
    id,
    owner: 'simulation',
    address: `${id}:7100`,
    role: 'voter',
    incarnation: incarnationOf(id, 1),
    nodeKey: toBase64(realSigner(`${id} node`).publicKeySpki),
    logKey: toBase64(realSigner(`${id} log`).publicKeySpki),
    cosignerKey: toBase64(realSigner(`${id} cosigner`).publicKeySpki),
  }
}

/** A replaced disk is another incarnation of the same id. */
export function incarnationOf(id: string, disk: number): string {
  return sha256Hex(Buffer.from(`${id} disk ${disk}`)).slice(0, 32)
}
