/** Whose key this browser signs with. The private key is one that no script can read. */
import { CountersignError } from '../../base/errors.js'
import type { Composed } from '../../client/in-browser.js'
import type { PreviewAnswer } from '../../server/admin/index.js'
import { envelopeToJson, pae, previewBytes, toBase64, type Json } from '../../signing/index.js'
import { ask, type Failure, type Settled } from '../http.js'
import { createState } from '../state.js'
import { signWithPasskey, type Passkey } from './passkey.js'

export type Signer = Holder & (BrowserKey | AuthenticatorKey)

interface BrowserKey {
  readonly publicKeySpki: Uint8Array
  readonly privateKey: CryptoKey
  readonly passkey?: undefined
}

/** Each signature costs a touch. */
interface AuthenticatorKey {
  readonly passkey: Passkey
  readonly privateKey?: undefined
}

interface Holder {
  readonly person: string
  readonly keyId: string
  /** It signs for this cluster only, whatever a node says later. */
  readonly clusterId: string
  /** There may be no other copy of it. */
  readonly isMadeHere?: boolean
  /** For an export: its key file, which was encrypted when the key was made. */
  readonly sealedFile?: string
}

const state = createState<Signer | null>(null)

export const useSigner = (): Signer | null => state.use((signer) => signer)

export const currentSigner = state.get

/** For this page only; `keepSigner` for the next one too. */
export function takeSigner(signer: Signer): void {
  state.set(signer)
}

/** The browser keeps the key as an object: what is in it never becomes text. */
export async function keepSigner(signer: Signer): Promise<void> {
  await inStore('readwrite', (store) => store.put(signer, 'signer'))
}

export async function recallSigner(): Promise<void> {
  const found = await inStore<Signer | undefined>('readonly', (store) => store.get('signer'))
  if (found !== undefined) state.set(found)
}

export async function forgetSigner(): Promise<void> {
  state.set(null)
  await inStore('readwrite', (store) => store.delete('signer'))
}

async function inStore<T>(
  mode: IDBTransactionMode,
  run: (store: IDBObjectStore) => IDBRequest,
): Promise<T> {
  const opening = indexedDB.open('countersign', 1)
  opening.onupgradeneeded = () => {
    opening.result.createObjectStore('keys')
  }
  const database = (await settled(opening)) as IDBDatabase
  try {
    return (await settled(run(database.transaction('keys', mode).objectStore('keys')))) as T
  } finally {
    database.close()
  }
}

function settled(request: IDBRequest): Promise<unknown> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => {
      resolve(request.result)
    }
    request.onerror = () => {
      reject(request.error ?? new Error('This browser cannot store keys.'))
    }
  })
}

/** What the cluster made of a message. */
export interface Submitted {
  readonly changeId?: string
  readonly state?: string
  readonly index: number
  readonly activatedAt?: number
}

/** `coveredBy`: what is signed in place of the message. Rejects when a passkey is not touched. */
export async function signed(
  { type, bytes }: Pick<Composed<object>, 'type' | 'bytes'>,
  { privateKey, passkey, keyId }: Signer,
  coveredBy = (message: Uint8Array): Uint8Array => message,
): Promise<Json> {
  const covered = coveredBy(pae(type, bytes))
  const signature =
    passkey === undefined
      ? new Uint8Array(await crypto.subtle.sign('Ed25519', privateKey, covered as BufferSource))
      : await signWithPasskey(passkey, covered)
  return envelopeToJson({ type, body: bytes, signature, keyId })
}

/** Signs what was composed and hands it to the node: the private key stays where it is. */
export async function send(message: Composed<object>, signer: Signer): Promise<Settled<Submitted>> {
  return post('/messages', signed(message, signer), message)
}

/** The person has not agreed yet, so the signature is one that no node takes for anything but a preview. */
export async function preview(
  message: Composed<object>,
  signer: Signer,
): Promise<Settled<PreviewAnswer>> {
  return post('/previews', signed(message, signer, previewBytes), message)
}

async function post<T>(
  route: string,
  signing: Promise<Json>,
  { detached }: Composed<object>,
): Promise<Settled<T>> {
  let envelope: Json
  try {
    envelope = await signing
  } catch (thrown) {
    return { kind: 'failed', failure: failureOf(thrown) }
  }
  return ask<T>(route, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ envelope, detached: detached.map(toBase64) }),
  })
}

/** Of what {@link signed} rejects with. */
export function failureOf(thrown: unknown): Failure {
  const { code, message } = CountersignError.from(thrown)
  return { code, message, retryable: false }
}
