/** What the node answers over HTTP. A failure is data: code, sentence, and whether to try again. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { addressOf } from './addresses.js'

export interface Failure {
  /** Of docs/errors.md, or `UNREACHABLE`, or `HTTP_401` and the like from a proxy. */
  readonly code: string
  readonly message: string
  readonly retryable: boolean
}

export type Answer<T> =
  | { readonly kind: 'waiting' }
  | { readonly kind: 'ready'; readonly value: T }
  | { readonly kind: 'failed'; readonly failure: Failure }

/** What has been asked for is there, or will not come. */
export type Settled<T> = Exclude<Answer<T>, { readonly kind: 'waiting' }>

const unreachable: Failure = {
  code: 'UNREACHABLE',
  message: 'This node does not answer. Try another node.',
  retryable: true,
}

let readToken = (): Promise<string | null> => Promise.resolve(null)

/** From now on requests say who reads, so that restricted values reach their readers. */
export function readWith(token: typeof readToken): void {
  readToken = token
}

export function ask<T>(path: string, init: RequestInit = {}): Promise<Settled<T>> {
  return request(path, init, (response) => response.json() as Promise<T>)
}

export function askBytes(path: string): Promise<Settled<ArrayBuffer>> {
  return request(path, {}, (response) => response.arrayBuffer())
}

async function request<T>(
  path: string,
  init: RequestInit,
  read: (response: Response) => Promise<T>,
): Promise<Settled<T>> {
  try {
    const [headers, token] = [new Headers(init.headers), await readToken()]
    if (token !== null) headers.set('countersign-token', token)
    const response = await fetch(addressOf(path), { ...init, headers })
    if (response.ok) return { kind: 'ready', value: await read(response) }
    return { kind: 'failed', failure: await failureIn(response) }
  } catch {
    return { kind: 'failed', failure: unreachable }
  }
}

/** Not every refusal is the node's: a proxy in front of it has its own. */
async function failureIn(response: Response): Promise<Failure> {
  const body = (await response.json().catch(() => null)) as { readonly error?: Failure } | null
  if (typeof body?.error?.code === 'string') {
    const { error } = body
    return error.code === 'TOKEN_REFUSED' ? { ...error, message: foreignToken } : error
  }
  const { status } = response
  if (status >= 500) return unreachable
  const next = status === 401 || status === 403 ? ' Reload the page to sign in again.' : ''
  const message = `A proxy in front of this node refused the request with status ${status}.${next}`
  return { code: `HTTP_${status}`, message, retryable: false }
}

/** The page's own token has another header, so this one is that of a proxy's login. */
const foreignToken =
  'A proxy passes its own Authorization header on to this node. Have the proxy remove it. In nginx: proxy_set_header Authorization "";'

/** Until a node that does not answer is asked again. */
const againAfterMs = 2000

/**
 * The answer to GET `path`, asked again when `version` changes, such as the revision of the store. What
 * was there stays until the node answers again, so that nothing flickers and nothing is taken away from
 * somebody who reads or writes. Null asks for nothing.
 */
export function useAnswer<T>(path: string | null, version: number | string = 0): Answer<T> {
  const [held, hold] = useState<{ readonly path: string; readonly answer: Answer<T> }>()
  const refresh = useRef<(() => void) | null>(null)
  useEffect(() => {
    if (path === null) return
    const gone = new AbortController()
    let again: number | undefined
    // A request under way is not given up for a newer one: on a busy cluster none would ever end.
    const loading = { isUnderWay: false, isOutdated: false }
    const load = async (): Promise<void> => {
      clearTimeout(again)
      Object.assign(loading, { isUnderWay: true, isOutdated: false })
      const answer = await ask<T>(path, { signal: gone.signal })
      loading.isUnderWay = false
      if (gone.signal.aborted) return
      const isSilent = answer.kind === 'failed' && answer.failure === unreachable
      hold((before) => (isSilent && before?.path === path ? before : { path, answer }))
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
  useEffect(() => {
    refresh.current?.()
  }, [path, version])
  return held?.path === path ? held.answer : { kind: 'waiting' }
}
