import type { ChangeState } from '../../core/approval/index.js'
import { asJson, decodeCanonical, encodeCanonical, type Json } from '../../core/signing/index.js'
import type { ChangeView, EntryView, HistoryView } from '../../domain/queries/index.js'
import {
  countersign,
  envelopeFromWire,
  envelopeToWire,
  malformed,
  ownBytes,
  safeInteger,
} from '../protobuf.js'
import { custom, list, message, named, present } from './message.js'

const v1 = countersign.v1
type V1Content = countersign.v1.EntryContent.$Properties

/** The content of a path, or its deletion. */
type Content = HistoryView['content']
type LiveContent = EntryView['content']
type Rules = ChangeView['rules']

export const changeStates = [
  'OPEN',
  'APPROVED',
  'ACTIVE',
  'ROLLED_BACK',
  'REJECTED',
  'WITHDRAWN',
  'EXPIRED',
  'STALE',
  'SUPERSEDED',
  'VOIDED',
] as const satisfies readonly ChangeState[]

export function isChangeState(word: string): word is ChangeState {
  return changeStates.some((state) => state === word)
}

export const envelope = custom(envelopeToWire, envelopeFromWire)

export const signedMessage = named(
  'The signed message',
  message(() => v1.SignedMessage, {
    envelope: named('The signed message', envelope),
    detached: list(custom((part: Uint8Array) => part, ownBytes)),
  }),
)

// ---- contents and rules -------------------------------------------------------------------

function contentToWire(content: Content): V1Content {
  switch (content.kind) {
    case 'value':
      return { valueJson: encodeCanonical(content.value) }
    case 'detached': {
      const { digest, size, value } = content
      return { detached: { digest, size, valueJson: encodeCanonical(value) } }
    }
    case 'sealed': {
      const { ciphertext, keyReference } = content
      return { sealed: { ciphertext, keyReference } }
    }
    case 'deleted':
      return { deleted: true }
  }
}

function contentFromWire(wire: V1Content | null | undefined, name: string): Content {
  const { valueJson, detached, sealed, deleted } = present(wire, name)
  if (valueJson) return { kind: 'value', value: jsonFrom(valueJson, name) }
  if (detached) {
    return {
      kind: 'detached',
      digest: detached.digest ?? '',
      size: safeInteger(detached.size, 'detached.size'),
      value: jsonFrom(present(detached.valueJson, name), name),
    }
  }
  if (sealed) {
    const { ciphertext, keyReference } = sealed
    return { kind: 'sealed', ciphertext: ciphertext ?? '', keyReference: keyReference ?? '' }
  }
  if (deleted === true) return { kind: 'deleted' }
  throw malformed(`${name} is of no known kind`)
}

export const content = custom(contentToWire, contentFromWire)

export const liveContent = custom<LiveContent, V1Content>(contentToWire, (wire, name) => {
  const found = contentFromWire(wire, name)
  if (found.kind === 'deleted') throw malformed(`${name} is deleted`)
  return found
})

/** The rules as the node sent them. A signer recomputes their digest. */
export const rules = custom<Rules, Uint8Array>(
  (value) => encodeCanonical(asJson(value)),
  (wire, name) => {
    const json: unknown = jsonFrom(present(wire, name), name)
    if (!isRules(json)) throw malformed(`${name} is not a list of rules with their policies`)
    return json
  },
)

function isRules(json: unknown): json is Rules {
  return Array.isArray(json) && json.every(isEffectiveRule)
}

function isEffectiveRule(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false
  const { policy, rule } = value as { policy?: unknown; rule?: unknown }
  return typeof policy === 'string' && typeof rule === 'object' && rule !== null
}

export function jsonFrom(bytes: Uint8Array, name: string): Json {
  const decoded = decodeCanonical(bytes)
  if (decoded.kind === 'refused') throw malformed(`${name}: ${decoded.refusal.message}`)
  return decoded.value
}
