/** What a person or a node hands in to the founder of a cluster. */
import { isId } from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import { DocumentFields } from '../../../domain/formats/index.js'
import { shortCode, type Json } from '../../../core/signing/index.js'
import { decodeKeyRequest, type KeyRequest } from '../key-request.js'
import { decodeNodeRequest, requestCode, type NodeRequest } from '../node-request.js'

/** The document is the one that `key new` writes into a file. */
export type FounderKeys = { readonly person: Json } | { readonly node: Json }

export type Arrival = {
  readonly id: string
  /** The short code that the owner of the keys sees too. */
  readonly code: string
  readonly handedIn: FounderKeys
} & (
  | { readonly kind: 'person'; readonly request: KeyRequest }
  | { readonly kind: 'node'; readonly request: NodeRequest }
)

export const accountsOf = (arrival: Arrival): readonly string[] =>
  arrival.kind === 'person' ? (arrival.request.accounts ?? []) : []

/** `request` is answered at once, and `wait` when there is news. `done` says that the files are on the joiner's disk. */
export const steps = ['request', 'wait', 'done'] as const
export type ArrivalStep = (typeof steps)[number]

/** Throws unless the keys of the request have signed it. */
export function decodeArrival(document: Json): Arrival {
  const fields = new DocumentFields(document, '')
  const node = fields.any('node')
  if (node !== undefined) {
    fields.end()
    const request = decodeNodeRequest(node, 'the request')
    const { id } = request.place
    return { kind: 'node', id, code: requestCode(request), request, handedIn: { node } }
  }
  const person = fields.any('person') ?? null
  fields.end()
  const request = decodeKeyRequest(person, 'the request')
  const id = request.person
  if (!isId(id)) throw badInput('The request names no valid id.')
  return { kind: 'person', id, code: shortCode(request.keyId), request, handedIn: { person } }
}
