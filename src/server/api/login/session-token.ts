/**
 * A session is signed with the key of the node at which the login ended. Every node knows that key from the log, so no
 * session is stored, and all that a node has signed end when it is removed.
 */
import type { LoginReaders } from '../../../core/approval/index.js'
import { tryParseJson } from '../../../base/parse-json.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import { decodePublicKey, pae, verifyStrict, type Signer } from '../../../core/signing/index.js'

export interface SessionBody {
  readonly clusterId: string
  readonly node: string
  readonly notAfter: number
  readonly email: string
  /** The provider, with the reader's own groups. */
  readonly login: LoginReaders
}

/** Nothing else that a node key signs has this type. */
const signedBytes = (body: Uint8Array): Uint8Array =>
  pae('application/vnd.countersign.session.v1+json', body)

export function signSession(body: SessionBody, nodeKey: Signer): string {
  const bytes = Buffer.from(JSON.stringify(body))
  const signature = Buffer.from(nodeKey.sign(signedBytes(bytes)))
  return `${bytes.toString('base64url')}.${signature.toString('base64url')}`
}

/** `keyOf` returns the key of a node that is a member now. */
export function openSession(
  token: string,
  keyOf: (node: string) => string | undefined,
): SessionBody | undefined {
  const [bytes, signature] = token.split('.').map((part) => Buffer.from(part, 'base64url'))
  if (bytes === undefined || signature === undefined) return undefined
  const body = tryParseJson(bytes.toString())
  const key = decodePublicKey(keyOf(textOf(membersOf(body)['node'])) ?? '')
  const isSigned = key.kind === 'ok' && verifyStrict(key.publicKey, signedBytes(bytes), signature)
  return isSigned ? (body as SessionBody) : undefined
}
