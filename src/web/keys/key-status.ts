/** What the cluster knows about the open key. It is fetched once for the whole page, and follows the log. */
import { useEffect } from 'preact/hooks'
import type { Person, PersonKey } from '../../core/approval/index.js'
import type { ListedChangeRow, CurrentAnswer } from '../../server/api/status-port/index.js'
import type { KeyStanding } from '../../domain/queries/index.js'
import { fetchJson, type Failure } from '../http.js'
import { createState } from '../state.js'
import { useLive } from '../store.js'
import { useSigner, type PageSigner } from './signer.js'

export type KeyStatus =
  | { readonly kind: 'checking' }
  | { readonly kind: 'unreadable'; readonly failure: Failure }
  /** `changeId` is an open change that would register the key. */
  | { readonly kind: 'unregistered'; readonly changeId?: string }
  | RegisteredKey

export interface RegisteredKey {
  readonly kind: 'registered'
  readonly key: Pick<PersonKey, 'person' | 'uses' | 'authenticator'>
  readonly standing: KeyStanding
  readonly person: Pick<Person, 'kind' | 'status'> | undefined
}

const checking: KeyStatus = { kind: 'checking' }
const known = createState<{ readonly keyId: string; readonly status: KeyStatus } | null>(null)

export function useKeyStatus(): KeyStatus {
  const keyId = useSigner()?.keyId
  return known.use((last) => (last !== null && last.keyId === keyId ? last.status : checking))
}

/** Reports whether a private cluster has refused to be read with this key. */
export function isShutOut(status: KeyStatus): boolean {
  if (status.kind === 'unreadable') return status.failure.details?.isPrivate === true
  if (status.kind !== 'registered') return false
  return status.standing.state === 'revoked' && status.person === undefined
}

/** Keeps `useKeyStatus` current. The shell renders it once. */
export function FollowKey(): null {
  const signer = useSigner()
  const status = useKeyStatus()
  // Only a change can alter an active key. An acknowledgement and the end of a cool-off are other log entries.
  const isSettled =
    status.kind === 'unregistered' ||
    (status.kind === 'registered' && ['active', 'revoked'].includes(status.standing.state))
  const version = useLive(
    ({ nodeState }) => nodeState && `${nodeState.version} ${isSettled ? '' : nodeState.revision}`,
  )
  useEffect(() => {
    if (signer !== null && version !== null) void refreshKeyStatus(signer)
  }, [signer, version])
  return null
}

let next: PageSigner | null = null
let isFetching = false

/** Runs one fetch at a time, so that a busy cluster neither floods the node nor lets an old answer win. */
export async function refreshKeyStatus(signer: PageSigner): Promise<void> {
  next = signer
  if (isFetching) return
  isFetching = true
  while (next !== null) {
    const { keyId, person } = next
    next = null
    const status = await fetchKeyStatus(keyId, person)
    const isKept =
      status.kind === 'unreadable' && !isShutOut(status) && known.get()?.keyId === keyId
    if (!isKept) known.set({ keyId, status })
  }
  isFetching = false
}

async function fetchKeyStatus(keyId: string, person: string): Promise<KeyStatus> {
  const [ofKey, ofPerson] = await Promise.all([
    fetchJson<CurrentAnswer>(`/values/current?path=/sys/keys/${keyId}`),
    fetchJson<CurrentAnswer>(`/values/current?path=/sys/people/${person}`),
  ])
  if (ofKey.kind === 'failed') return { kind: 'unreadable', failure: ofKey.failure }
  const key = documentIn(ofKey.value) as PersonKey | undefined
  const standing = ofKey.value.entry?.key
  if (key === undefined || standing === undefined) {
    const changeId = await registrationOf(keyId)
    return { kind: 'unregistered', ...(changeId !== undefined && { changeId }) }
  }
  if (ofPerson.kind === 'failed' && !isExpected(ofPerson.failure, standing))
    return { kind: 'unreadable', failure: ofPerson.failure }
  return {
    kind: 'registered',
    key,
    standing,
    person:
      ofPerson.kind === 'ready' ? (documentIn(ofPerson.value) as Person | undefined) : undefined,
  }
}

/** A private cluster shows a key to everybody, but not its owner. A pending or revoked key cannot read, nor a passkey before a touch. */
function isExpected({ details }: Failure, { state }: KeyStanding): boolean {
  if (details?.isPrivate !== true) return false
  return state === 'pending' || state === 'revoked' || details.why === undefined
}

/** Returns the id of an open change that writes the key's document. */
export async function registrationOf(keyId: string): Promise<string | undefined> {
  const open = await fetchJson<{ readonly changes: readonly ListedChangeRow[] }>(
    `/changes?prefix=/sys/keys/${keyId}&state=open,approved&limit=1`,
  )
  return open.kind === 'ready' ? open.value.changes[0]?.changeId : undefined
}

function documentIn({ entry }: CurrentAnswer): unknown {
  return entry?.content.kind === 'value' ? entry.content.value : undefined
}
