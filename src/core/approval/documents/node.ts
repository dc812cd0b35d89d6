/** The cluster's nodes, at `/sys/nodes/<id>` and in genesis. membership.ts checks changes to them. */
import { features } from '../bodies/features.js'
import type { Refusal } from '../../../base/errors.js'
import { encodeCanonical } from '../../signing/canonical-json.js'
import { sha256Hex } from '../../signing/hash.js'
import { asJson, compareCodeUnits } from '../../signing/json.js'
import { decodePublicKey } from '../../signing/verify.js'
import {
  base64,
  every,
  hex16,
  id,
  invalid,
  isDigit,
  isLower,
  object,
  oneOf,
  required,
  text,
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { GenesisNode } from './types.js'
import type { Hex32, Id } from '../types.js'
import { followsAny, neverWeakens, type DocumentKind } from './document-kind.js'

/** A DNS name, an IPv4 address or a bracketed IPv6 address, and a port from 1 to 65535. */
export function isAddress(text: string): boolean {
  const colon = text.lastIndexOf(':')
  return colon > 0 && isPort(text.slice(colon + 1)) && isHost(text.slice(0, colon))
}

const address: FormCheck = (value, at) =>
  typeof value === 'string' && value.length <= limits.addressBytesMax && isAddress(value)
    ? null
    : invalid(at, 'must be host:port, such as 10.0.0.11:7100 or [::1]:7100')

function isPort(text: string): boolean {
  if (text.length < 1 || text.length > 5 || text.startsWith('0') || !every(text, isDigit)) {
    return false
  }
  return Number(text) <= 65_535
}

function isHost(text: string): boolean {
  if (text.startsWith('[')) {
    return text.length > 2 && text.endsWith(']') && every(text.slice(1, -1), isAddressCharacter)
  }
  return every(text, isHostCharacter) && !text.startsWith('-') && !text.startsWith('.')
}

/** `[0-9A-Fa-f:.]` */
function isAddressCharacter(c: number): boolean {
  return (
    isDigit(c) || (c >= 0x41 && c <= 0x46) || (c >= 0x61 && c <= 0x66) || c === 0x3a || c === 0x2e
  )
}

/** `[A-Za-z0-9.-]` */
function isHostCharacter(c: number): boolean {
  return isLower(c) || isDigit(c) || (c >= 0x41 && c <= 0x5a) || c === 0x2d || c === 0x2e
}

export const nodeKeyFields = ['nodeKey', 'logKey', 'cosignerKey'] as const

const fields = {
  id: required(id),
  owner: required(text(limits.nodeOwnerBytesMax)),
  role: required(oneOf('voter', 'learner')),
  incarnation: required(hex16),
  nodeKey: required(base64),
  logKey: required(base64),
  cosignerKey: required(base64),
}

/** The shape that feature level 1 accepts in genesis, where any text is an address. */
export const levelOneNode: FormCheck = object<GenesisNode>({
  ...fields,
  address: required(text(limits.addressBytesMax, { min: 1 })),
})

/** The shape from feature level 2: a valid address and three different valid keys. */
export const node: FormCheck = object<GenesisNode>(
  { ...fields, address: required(address) },
  checkNodeKeys,
)

function checkNodeKeys(one: GenesisNode, at: string): Refusal | null {
  const seen = new Set<string>()
  for (const field of nodeKeyFields) {
    const decoded = decodePublicKey(one[field])
    if (decoded.kind === 'refused') return invalid(`${at}.${field}`, decoded.refusal.message)
    if (seen.has(one[field])) return invalid(`${at}.${field}`, 'is another key of this node too')
    seen.add(one[field])
  }
  return null
}

export const nodeRow: DocumentKind<GenesisNode | 'deleted'> = {
  path: '/sys/nodes/',
  nameField: 'id',
  change: 'node',
  level: features.nodeChanges,
  check: () => node,
  mayDelete: true,
  // `checkMembership` checks all nodes of a change together.
  mayFollow: followsAny,
  // No delay: nodes approve nothing, and delays run in log time, which may stop until dead voters are replaced.
  weakens: neverWeakens,
}

/** `publicKey` is SPKI in base64. */
export function holdsKey(nodes: Iterable<GenesisNode>, publicKey: string): boolean {
  for (const one of nodes) if (nodeKeyFields.some((field) => one[field] === publicKey)) return true
  return false
}

/** The audit log records this digest with each membership change, so a verifier notices an omitted change. */
export function nodesDigest(nodes: Iterable<GenesisNode>): Hex32 {
  const documents = [...nodes].sort((a, b) => compareCodeUnits(a.id, b.id))
  return sha256Hex(encodeCanonical(asJson(documents)))
}

/** The order is not defined. */
export function votersOf(nodes: Iterable<Pick<GenesisNode, 'id' | 'role'>>): readonly Id[] {
  return [...nodes].filter(({ role }) => role === 'voter').map(({ id }) => id)
}
