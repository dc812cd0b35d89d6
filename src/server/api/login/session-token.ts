/**
 * A session is signed with the key of the node at which the login ended. Every node knows that key from the log, so only
 * logouts are stored, and all that a node has signed end when it is removed.
 */
import type { LoginReaders } from '../../../core/approval/index.js'
import { caches } from '../../../base/caches.js'
import { tryParseRequest } from '../../../base/parse-request.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import { decodePublicKey, pae, verifyStrict, type Signer } from '../../../core/signing/index.js'

export interface SessionBody {
  readonly clusterId: string
  readonly node: string
  readonly notAfter: number
  readonly email: string
  /** Absent in a session of an earlier release. */
  readonly account?: string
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

/** Checking the signature would be a third of the work of every read. The bound counts characters. */
const verified = caches.bounded<string, { readonly body: SessionBody; readonly key: string }>(
  1024 * 1024,
  (_, token) => token.length,
)

/** `keyOf` returns the key of a node that is a member now. */
export function openSession(
  token: string,
  keyOf: (node: string) => string | undefined,
): SessionBody | undefined {
  const known = verified.get(token)
  if (known !== undefined && known.key === keyOf(known.body.node)) return known.body
  const [bytes, signature] = token.split('.').map((part) => Buffer.from(part, 'base64url'))
  if (bytes === undefined || signature === undefined) return undefined
  const body = tryParseRequest(bytes.toString())
  const key = keyOf(textOf(membersOf(body)['node'])) ?? ''
  const decoded = decodePublicKey(key)
  if (decoded.kind !== 'ok' || !verifyStrict(decoded.publicKey, signedBytes(bytes), signature))
    return undefined
  verified.set(token, { body: body as SessionBody, key })
  return body as SessionBody
}
