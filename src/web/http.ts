/** HTTP requests to the node. Failures are returned as data, not thrown. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { CountersignError } from '../base/errors.js'
import { addressOf } from './addresses.js'
import { useHidings } from './store.js'
import { createState } from './state.js'
import { currentRevision } from './store.js'

export interface Failure {
  /** A code from docs/reference/errors.md, `UNREACHABLE`, or a proxy's status such as `HTTP_401`. */
  readonly code: string
  readonly message: string
  readonly retryable: boolean
  /** The paths at which the page has found a secret in plain text. */
  readonly secretPaths?: readonly string[]
  /** Set if a group would have both people and programs, and must not. */
  readonly isMixedGroup?: true
  /** Set if the page has found a secret in a text. It takes the author's word that this is none. */
  readonly overrule?: (isFalseAlarm: boolean) => void
  /** `why` says why the key that was used does not count. */
  readonly details?: {
    readonly isPrivate?: boolean
    readonly isRedacted?: boolean
    readonly isRejected?: boolean
    readonly why?: string
  }
}

export type Answer<T> =
  | { readonly kind: 'waiting' }
  | { readonly kind: 'ready'; readonly value: T }
  | { readonly kind: 'failed'; readonly failure: Failure }

export type Settled<T> = Exclude<Answer<T>, { readonly kind: 'waiting' }>

const unreachable: Failure = {
  code: 'UNREACHABLE',
  message: 'This node does not answer. Try another node.',
  retryable: true,
}

export function failureOf(thrown: unknown): Failure {
  const { code, message, details } = CountersignError.from(thrown)
  const secretPaths = details['paths'] as readonly string[]
  return {
    code,
    message,
    retryable: false,
    ...(code === 'SECRET_NOT_SEALED' && { secretPaths }),
    ...(details['isMixed'] === true && { isMixedGroup: true }),
  }
}

const refusals = createState(0)

/** Counts the requests that were refused because the cluster is private. */
export const usePrivateRefusals = (): number => refusals.use((count) => count)

let readToken = (): Promise<string | null> => Promise.resolve(null)

/** Sets where later requests get the token that lets this user read restricted values. */
export function readWith(token: typeof readToken): void {
  readToken = token
}

export function fetchJson<T>(path: string, init: RequestInit = {}): Promise<Settled<T>> {
  return request(path, init, (response) => response.json() as Promise<T>)
}

export function fetchBytes(path: string): Promise<Settled<ArrayBuffer>> {
  return request(path, {}, (response) => response.arrayBuffer())
}

async function request<T>(
  path: string,
  init: RequestInit,
  read: (response: Response) => Promise<T>,
): Promise<Settled<T>> {
  try {
    const headers = new Headers(init.headers)
    const token = await readToken()
    if (token !== null) headers.set('countersign-token', token)
    // Behind a shared address, the node that answers may not be the one that announced the latest change.
    headers.set('countersign-index', String(currentRevision()))
    const response = await fetch(addressOf(path), { ...init, headers })
    if (response.ok) return { kind: 'ready', value: await read(response) }
    return { kind: 'failed', failure: await failureIn(response, init.method === undefined) }
  } catch {
    return { kind: 'failed', failure: unreachable }
  }
}

/** A refusal may come from a proxy in front of the node. */
async function failureIn(response: Response, isRead: boolean): Promise<Failure> {
  const body = (await response.json().catch(() => null)) as { readonly error?: Failure } | null
  if (typeof body?.error?.code === 'string') {
    const { error } = body
    if (error.details?.isPrivate === true) refusals.set(refusals.get() + 1)
    // A refused invitation has the same code.
    return isRead && error.code === 'TOKEN_REFUSED' ? { ...error, message: foreignToken } : error
  }
  const { status } = response
  if (status >= 500) return unreachable
  const next = status === 401 || status === 403 ? ' Reload the page to sign in again.' : ''
  const message = `A proxy in front of this node refused the request with status ${status}.${next}`
  return { code: `HTTP_${status}`, message, retryable: false }
}

/** The page sends its token in another header, so a refused Authorization header comes from a proxy's login. */
const foreignToken =
  'A proxy passes its own Authorization header on to this node. Have the proxy remove it. In nginx: proxy_set_header Authorization "";'

/** The pause before retrying a node that does not answer. */
const againAfterMs = 2000

/**
 * Fetches `path`, and again whenever `version` changes. The previous answer stays until a new one arrives, so that
 * nothing flickers or disappears while the user reads or types. A null path sends no request.
 */
export function useAnswer<T>(path: string | null, version: number | string = 0): Answer<T> {
  const [kept, keep] = useState<{ readonly path: string; readonly answer: Answer<T> }>()
  const refresh = useRef<(() => void) | null>(null)
  useEffect(() => {
    if (path === null) return
    const gone = new AbortController()
    let again: number | undefined
    // Do not abort a running request for a newer one: on a busy cluster none would ever finish.
    const loading = { isUnderWay: false, isOutdated: false }
    const load = async (): Promise<void> => {
      clearTimeout(again)
      Object.assign(loading, { isUnderWay: true, isOutdated: false })
      const answer = await fetchJson<T>(path, { signal: gone.signal })
      loading.isUnderWay = false
      if (gone.signal.aborted) return
      const isSilent = answer.kind === 'failed' && answer.failure === unreachable
      keep((before) => (isSilent && before?.path === path ? before : { path, answer }))
      if (loading.isOutdated) void load()
      else if (isSilent) again = window.setTimeout(() => void load(), againAfterMs)
    }
    refresh.current = () => {
      if (loading.isUnderWay) loading.isOutdated = true
      else void load()
    }
    return () => {
      refresh.current = null
      gone.abort()
      clearTimeout(again)
    }
  }, [path])
  const hidings = useHidings()
  useEffect(() => {
    refresh.current?.()
  }, [path, version, hidings])
  return kept?.path === path ? kept.answer : { kind: 'waiting' }
}

export function postJson<T>(path: string, body: object): Promise<Settled<T>> {
  const headers = { 'content-type': 'application/json' }
  return fetchJson<T>(path, { method: 'POST', headers, body: JSON.stringify(body) })
}
