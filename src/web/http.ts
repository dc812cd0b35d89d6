/** What the node answers over HTTP. A failure is data: code, sentence, and whether to try again. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { addressOf } from './addresses.js'

export interface Failure {
  /** Of docs/errors.md, or `UNREACHABLE`. */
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

export async function ask<T>(path: string, init: RequestInit = {}): Promise<Settled<T>> {
  try {
    const response = await fetch(addressOf(path), init)
    const body = (await response.json()) as T | { readonly error: Failure }
    if (response.ok) return { kind: 'ready', value: body as T }
    return { kind: 'failed', failure: (body as { readonly error: Failure }).error }
  } catch {
    return { kind: 'failed', failure: unreachable }
  }
}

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
