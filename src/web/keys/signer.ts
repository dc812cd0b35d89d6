/** The key that this browser signs with. No script can read the private key. */
import { featureLevelMax } from '../../approval/index.js'
import type { Composed } from '../../client/in-browser.js'
import type { PreviewAnswer } from '../../server/admin/index.js'
import { envelopeToJson, pae, previewBytes, toBase64, type Json } from '../../signing/index.js'
import { failureOf, fetchJson, type Settled } from '../http.js'
import { createState } from '../state.js'
import { currentFeatureLevel } from '../store.js'
import { signWithPasskey, type Passkey } from './passkey.js'

export type Signer = Holder & (BrowserKey | AuthenticatorKey)

interface BrowserKey {
  readonly publicKeySpki: Uint8Array
  readonly privateKey: CryptoKey
  readonly passkey?: undefined
}

/** A passkey. Each signature needs a touch. */
interface AuthenticatorKey {
  readonly passkey: Passkey
  readonly privateKey?: undefined
}

interface Holder {
  readonly person: string
  readonly keyId: string
  /** The key signs for this cluster only, whatever a node claims later. */
  readonly clusterId: string
  /** True if the key was created in this browser, so there may be no other copy. */
  readonly isMadeHere?: boolean
  /** True for a person of an example cluster. Such a key is never stored. */
  readonly isExample?: boolean
  /** The key file for export, encrypted when the key was created. */
  readonly sealedFile?: string
}

const state = createState<Signer | null>(null)

export const useSigner = (): Signer | null => state.use((signer) => signer)

export const currentSigner = state.get

/** Uses a signer until the page is closed. `keepSigner` stores it for later visits. */
export function takeSigner(signer: Signer): void {
  state.set(signer)
}

/** Stores the signer in IndexedDB. The key is stored as an object and never becomes text. */
export async function keepSigner(signer: Signer): Promise<void> {
  await inStore('readwrite', (store) => store.put(signer, 'signer'))
}

export async function recallSigner(): Promise<void> {
  const found = await inStore<Signer | undefined>('readonly', (store) => store.get('signer'))
  if (found !== undefined) state.set(found)
}

export async function forgetSigner(): Promise<void> {
  const isExample = state.get()?.isExample === true
  state.set(null)
  // The stored key is then another one, and may be the only copy.
  if (isExample) await recallSigner()
  else await inStore('readwrite', (store) => store.delete('signer'))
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

export interface Submitted {
  readonly changeId?: string
  readonly state?: string
  readonly index: number
  readonly activatedAt?: number
}

/** Signs a message. `coveredBy` transforms the bytes before signing. Rejects if a passkey is not touched. */
export async function signed(
  { type, bytes }: Pick<Composed<object>, 'type' | 'bytes'>,
  { privateKey, passkey, keyId }: Signer,
  coveredBy = (message: Uint8Array): Uint8Array => message,
): Promise<Json> {
  const covered = coveredBy(pae(type, bytes))
  const signature =
    passkey === undefined
      ? new Uint8Array(await crypto.subtle.sign('Ed25519', privateKey, covered as BufferSource))
      : await signWithPasskey(passkey, covered, currentFeatureLevel() ?? featureLevelMax)
  return envelopeToJson({ type, body: bytes, signature, keyId })
}

export async function send(message: Composed<object>, signer: Signer): Promise<Settled<Submitted>> {
  return post('/messages', signed(message, signer), message)
}

/** The person has not confirmed yet, so the signature is one that nodes accept only for a preview. */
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
  return fetchJson<T>(route, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ envelope, detached: detached.map(toBase64) }),
  })
}
