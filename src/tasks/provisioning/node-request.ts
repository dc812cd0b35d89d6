/**
 * The request of a node that made its keys on its own machine: its addresses and public keys, and no secret. Every key
 * signs the whole request, which proves that one holder has them all.
 */
import { createPublicKey, sign, verify, type KeyObject } from 'node:crypto'
import { nodeCode } from '../../domain/review/index.js'
import {
  decodePublicKey,
  encodeCanonical,
  fromBase64,
  fromHex,
  computeKeyId,
  pae,
  toBase64,
  verifyStrict,
  type Json,
  type JsonObject,
  type Signer,
} from '../../core/signing/index.js'
import { DocumentFields, readDocument } from '../../domain/formats/index.js'
import { badInput } from '../../base/failures.js'
import {
  checkNodeEndpoints,
  isHost,
  parseNodeEndpoints,
  endpointsText,
  type NodeEndpoints,
} from './node-addresses.js'

export const nodeRequestSuffix = '.node-request.json'

/** The Ed25519 keys of a node. Each is kept in `<name>.key.pem`. */
export const nodeKeyNames = ['node', 'log', 'cosigner', 'analyser', 'detector'] as const

export type EachNodeKey<Key> = Readonly<Record<(typeof nodeKeyNames)[number], Key>>
export type PublicHalf = Pick<Signer, 'keyId' | 'publicKeySpki'>

export interface NodeRequest {
  readonly place: NodeEndpoints
  /** The address that the node binds, if it differs from its host. */
  readonly listen?: string
  readonly keys: EachNodeKey<PublicHalf> & { readonly incarnation: string }
  /** The P-256 public key as SPKI DER. */
  readonly tlsKey: Uint8Array
}

/** A node of a new cluster. Without a request, its keys are made where the command runs. */
export interface PlannedNode extends NodeEndpoints {
  readonly request?: NodeRequest
  /** The name of the request file, as the user typed it. */
  readonly file?: string
}

export function eachNodeKey<Key>(
  make: (name: (typeof nodeKeyNames)[number]) => Key,
): EachNodeKey<Key> {
  return Object.fromEntries(nodeKeyNames.map((name) => [name, make(name)])) as EachNodeKey<Key>
}

export function signNodeRequest(
  request: NodeRequest,
  signers: EachNodeKey<Signer>,
  tlsKey: KeyObject,
): JsonObject {
  const body = bodyOf(request)
  const signed = signedBytes(body)
  const proofs = {
    ...eachNodeKey((name) => toBase64(signers[name].sign(signed))),
    tls: toBase64(sign('sha256', signed, tlsKey)),
  }
  return { ...body, proofs }
}

function bodyOf({ place, listen, keys, tlsKey }: NodeRequest): JsonObject {
  return {
    format: 1,
    node: endpointsText(place),
    ...(listen !== undefined && { listen }),
    incarnation: keys.incarnation,
    keys: { ...eachNodeKey((name) => toBase64(keys[name].publicKeySpki)), tls: toBase64(tlsKey) },
  }
}

/** The payload type prevents a proof from being used as any other signature of these keys. */
function signedBytes(body: JsonObject): Uint8Array {
  return pae('application/vnd.countersign.node-request', encodeCanonical(body))
}

/** Throws INPUT_INVALID unless every key in the request has signed it. */
export async function readNodeRequest(file: string): Promise<NodeRequest> {
  return decodeNodeRequest(await readDocument(file), file)
}

export function decodeNodeRequest(document: Json, file: string): NodeRequest {
  const bad = (why: string): Error =>
    badInput(
      `${file} ${why}.`,
      "Use the file that `countersign key new --node` wrote on the node's machine, unchanged.",
    )
  const fields = new DocumentFields(document, file)
  if (fields.any('format') !== 1 || !fields.has('proofs')) throw bad('is not the request of a node')
  const keys = new DocumentFields(fields.any('keys'), `${file}.keys`)
  const proofs = new DocumentFields(fields.any('proofs'), `${file}.proofs`)
  const bytesIn = (from: DocumentFields, name: string): Uint8Array => {
    const bytes = fromBase64(from.text(name))
    if (bytes === null) throw bad(`has a damaged ${name} key or proof`)
    return bytes
  }
  const listen = fields.textOrNone('listen')
  const incarnation = fields.text('incarnation')
  if (listen !== undefined && !isHost(listen)) throw bad('has no valid address to listen on')
  if (fromHex(incarnation)?.length !== 16) throw bad('has no valid incarnation')
  const halves = eachNodeKey((name): PublicHalf => {
    const publicKeySpki = bytesIn(keys, name)
    return { keyId: computeKeyId(publicKeySpki), publicKeySpki }
  })
  const request: NodeRequest = {
    place: parseNodeEndpoints(fields.text('node')),
    ...(listen !== undefined && { listen }),
    keys: { ...halves, incarnation },
    tlsKey: bytesIn(keys, 'tls'),
  }
  // The host goes into the certificate, where `<id>.node` would let the holder impersonate node <id>.
  if (/\.node$/i.test(request.place.host)) throw bad('has a host that ends in .node')
  const signed = signedBytes(bodyOf(request))
  for (const name of nodeKeyNames) {
    const key = decodePublicKey(keys.text(name))
    if (key.kind === 'refused' || !verifyStrict(key.publicKey, signed, bytesIn(proofs, name))) {
      throw bad(`is not signed by its ${name} key`)
    }
  }
  if (!isSignedByP256(request.tlsKey, signed, bytesIn(proofs, 'tls'))) {
    throw bad('is not signed by its tls key')
  }
  for (const each of [fields, keys, proofs]) each.end()
  return request
}

function isSignedByP256(spki: Uint8Array, signed: Uint8Array, signature: Uint8Array): boolean {
  try {
    const key = createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' })
    const isP256 = key.asymmetricKeyDetails?.namedCurve === 'prime256v1'
    return isP256 && verify('sha256', signed, key, signature)
  } catch {
    return false
  }
}

export function requestCode({ place, keys }: NodeRequest): string {
  return nodeCode({
    id: place.id,
    incarnation: keys.incarnation,
    nodeKey: toBase64(keys.node.publicKeySpki),
    logKey: toBase64(keys.log.publicKeySpki),
    cosignerKey: toBase64(keys.cosigner.publicKeySpki),
  })
}

/** Shows everything that the CA is asked to certify, with a short code to compare. */
export function requestLine(request: NodeRequest): string {
  const { place, listen } = request
  const binds = listen === undefined ? '' : `, listens on ${listen}`
  return `${endpointsText(place)}${binds}  fingerprint ${requestCode(request)}`
}

export function isRequestFile(text: string): boolean {
  return text.endsWith('.json')
}

/** Each text is `ID=HOST[:PEER:CLIENT:STATUS]` or the name of a request file. */
export async function planNodes(
  texts: readonly string[],
  resolve: (file: string) => string,
): Promise<PlannedNode[]> {
  const nodes: PlannedNode[] = []
  for (const text of texts) {
    const request = isRequestFile(text) ? await readNodeRequest(resolve(text)) : undefined
    nodes.push(
      request === undefined ? parseNodeEndpoints(text) : { ...request.place, request, file: text },
    )
  }
  checkNodeEndpoints(nodes)
  return nodes
}
