/** The key that this browser signs with. No script can read the private key. */
import { CountersignError } from '../../base/errors.js'
import type { Composed } from '../../client/api/in-browser.js'
import { envelopeToJson, pae, toBase64, type Json } from '../../core/signing/index.js'
import { failureOf, type Settled } from '../http.js'
import { createState } from '../state.js'
import { forgetDrafts } from '../values/kept-drafts.js'
import { deliver, type Submitted } from './deliver.js'
import { signWithPasskey, type Passkey } from './passkey.js'

export type PageSigner = Holder & (BrowserKey | AuthenticatorKey)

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

const state = createState<PageSigner | null>(null)

export const useSigner = (): PageSigner | null => state.use((signer) => signer)

export const currentSigner = state.get

/** Uses a signer until the page is closed. `keepSigner` stores it for later visits. */
export function takeSigner(signer: PageSigner): void {
  state.set(signer)
}

/** Stores the signer in IndexedDB. The key is stored as an object and never becomes text. */
export async function keepSigner(signer: PageSigner): Promise<void> {
  await write('store', (store) => store.put(signer, 'signer'))
}

export async function recallSigner(): Promise<void> {
  const found = await storedSigner()
  if (found !== undefined) state.set(found)
}

/** The key stays on view until it is deleted, so that nobody leaves a computer that still holds it. */
export async function forgetSigner(): Promise<void> {
  const signer = state.get()
  const stored = await storedSigner().catch(() => undefined)
  // Another stored key, as beside a person of the example, may be the only copy.
  const isStored =
    stored !== undefined && stored.keyId === signer?.keyId && signer.isExample !== true
  if (isStored) await write('remove', (store) => store.delete('signer'))
  forgetDrafts()
  state.set(isStored ? null : (stored ?? null))
}

function storedSigner(): Promise<PageSigner | undefined> {
  return inStore('readonly', (store) => store.get('signer'))
}

async function write(
  verb: 'store' | 'remove',
  run: (store: IDBObjectStore) => IDBRequest,
): Promise<void> {
  try {
    await inStore('readwrite', run)
  } catch (cause) {
    const advice = 'Check that its disk has room and that this site may store data, then try again.'
    throw new CountersignError('KEY_FILE', `This browser could not ${verb} the key. ${advice}`, {
      cause,
    })
  }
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
    const transaction = database.transaction('keys', mode, { durability: 'strict' })
    const request = run(transaction.objectStore('keys'))
    await committed(transaction)
    return request.result as T
  } finally {
    database.close()
  }
}

/** A request that has succeeded is still undone if the disk is full, or if the page is left before the commit. */
function committed(transaction: IDBTransaction): Promise<unknown> {
  return new Promise((resolve, reject) => {
    transaction.oncomplete = resolve
    transaction.onabort = () => {
      reject(transaction.error ?? new Error('The transaction was aborted.'))
    }
  })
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

export type { Submitted }

/** Signs a message. `coveredBy` transforms the bytes before signing. Rejects if a passkey is not touched. */
export async function signed(
  { type, bytes }: Pick<Composed<object>, 'type' | 'bytes'>,
  signer: PageSigner,
  coveredBy = (message: Uint8Array): Uint8Array => message,
): Promise<Json> {
  const signature = await signatureOf(coveredBy(pae(type, bytes)), signer)
  return envelopeToJson({ type, body: bytes, signature, keyId: signer.keyId })
}

export async function signatureOf(
  bytes: Uint8Array,
  { privateKey, passkey }: PageSigner,
): Promise<Uint8Array> {
  return passkey === undefined
    ? new Uint8Array(await crypto.subtle.sign('Ed25519', privateKey, bytes as BufferSource))
    : signWithPasskey(passkey, bytes)
}

/** Every message that the page signs for the log goes through here. */
export function send(message: Composed<object>, signer: PageSigner): Promise<Settled<Submitted>> {
  return withSigned(signed(message, signer), message, (body) => deliver(message, body))
}

/** Calls `post` with the body of a request, once the message is signed. */
export async function withSigned<T>(
  signing: Promise<Json>,
  { detached }: Composed<object>,
  post: (body: object) => Promise<Settled<T>>,
): Promise<Settled<T>> {
  let envelope: Json
  try {
    envelope = await signing
  } catch (thrown) {
    return { kind: 'failed', failure: failureOf(thrown) }
  }
  return post({ envelope, detached: detached.map(toBase64) })
}
