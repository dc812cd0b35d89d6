/** The keys of all histories. Each signs every message with the same bytes, and the driver's verifier accepts them. */
import { SoftAuthenticator } from '../../../../cluster/soft-authenticator.js'
import type { PersonKey } from '../../../../src/core/approval/index.js'
import {
  encodeCanonical,
  envelopeToJson,
  payloadType,
  signBody,
  type Envelope,
} from '../../../../src/core/signing/index.js'
import type { PayloadWord } from '../../../../src/core/signing/envelope.js'
import {
  day,
  genesisHead,
  keyOf,
  monday,
  signerOf,
} from '../../../support/state-machine/harness.js'
import { humans, scopedService, tryingServices } from '../world.js'

/** One id for all clusters, so that a proof of possession fits each. */
export const clusterId = 'c1'.repeat(32)

const plainSignature = new Uint8Array(64)
const assertions = new Map<string, Uint8Array>()
const documents = new Map<string, PersonKey>()

export function envelopeOf(word: PayloadWord, keyId: string, fields: object): Envelope {
  const body = encodeCanonical({ v: 1, clusterId, keyId, ...fields })
  return {
    type: payloadType(word),
    body,
    keyId,
    signature: assertions.get(keyId) ?? plainSignature,
  }
}

export function keyDocument(person: string, which?: 'device' | 'spare'): PersonKey {
  const name = `${person} ${which ?? ''}`
  const document = documents.get(name) ?? newDocument(person, which)
  documents.set(name, document)
  return document
}

function newDocument(person: string, which?: 'device' | 'spare'): PersonKey {
  if (person === scopedService) return { ...provenKey(person, person), uses: ['report'] }
  if (tryingServices.includes(person)) return { ...provenKey(person, person), uses: ['check'] }
  if (which === undefined) return keyOf(person, { uses: usesOf(person) })
  if (which === 'device') {
    const device = new SoftAuthenticator('sk-ssh-ed25519', person)
    assertions.set(device.keyId, device.sign(plainSignature, { counter: 0 }))
    return { ...keyOf(person), ...device.description, keyId: device.keyId }
  }
  return provenKey(person, `${person} spare`)
}

function provenKey(person: string, name: string): PersonKey {
  const signer = signerOf(name)
  const ack = {
    v: 1,
    clusterId,
    person,
    keyId: signer.keyId,
    notAfter: monday + 20 * day,
    seen: genesisHead,
  }
  return keyOf(name, {
    person,
    proof: envelopeToJson(signBody(payloadType('ack'), ack, signer)),
  })
}

function usesOf(person: string): PersonKey['uses'] {
  if (humans.includes(person)) return ['approve', 'propose']
  if (person.startsWith('detector')) return ['detect']
  return [person === 'runner' ? 'check' : person.startsWith('analyser') ? 'analyse' : 'propose']
}
