/** Adapts the node's HTTP routes to the client's `get` and `history`, so that the page can reuse client code. */
import { useEffect, useState } from 'preact/hooks'
import { CountersignError } from '../../base/errors.js'
import type { VersionSource } from '../../client/api/in-browser.js'
import type { CountersignClient, Read } from '../../client/api/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type {
  ChangesView,
  CurrentAnswer,
  EntriesAnswer,
  HistoryAnswer,
  ValuesAnswer,
} from '../../server/api/admin/index.js'
import { failureOf, fetchJson, type Answer, type Failure, type Settled } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { routeWith } from '../routes.js'
import { useLive } from '../store.js'

export const nodeValues: Pick<CountersignClient, 'get' | 'history'> = {
  async get(path) {
    const { entry, revision } = valueIn(
      await fetchJson<CurrentAnswer>(routeWith('/values/current', { path })),
    )
    if (entry !== null) return { value: entry, revision }
    throw new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`)
  },
  async history(path, { limit, before } = {}) {
    const route = routeWith('/values/history', { path, limit, before })
    const { writes, revision } = valueIn(await fetchJson<HistoryAnswer>(route))
    return { value: writes, revision }
  },
}

export async function listChanges({
  prefix,
  limit,
  states,
}: Parameters<VersionSource['listChanges']>[0]): Promise<{
  readonly value: ChangesView['changes']
}> {
  const route = routeWith('/changes', { prefix, limit, state: states?.join().toLowerCase() })
  return { value: valueIn(await fetchJson<ChangesView>(route)).changes }
}

/** Lists a small folder without its subfolders. The listing shortens values, so each one is read by itself. */
export async function listFolder(
  prefix: string,
  after?: string,
): Promise<Read<readonly EntryView[]>> {
  const { values, next, revision } = valueIn(
    await fetchJson<ValuesAnswer>(routeWith('/values', { prefix, after, limit: 16 })),
  )
  const read = await Promise.all(values.map(({ path }) => nodeValues.get(path)))
  const rest = next === null ? [] : (await listFolder(prefix, next)).value
  return { value: [...read.map(({ value }) => value), ...rest], revision }
}

const entriesInPage = 200

/** Returns the first `count` values under a prefix. */
export async function firstEntries(
  prefix: string,
  count: number,
  after?: string,
): Promise<readonly EntryView[]> {
  const route = routeWith('/values/entries', {
    prefix,
    after,
    limit: Math.min(count, entriesInPage),
  })
  const { items, next } = valueIn(await fetchJson<EntriesAnswer>(route))
  if (next === null || items.length === 0 || items.length >= count) return items
  return [...items, ...(await firstEntries(prefix, count - items.length, next))]
}

/** Carries a failed answer through code that expects errors to be thrown. */
class Failed extends Error {
  readonly failure: Failure

  constructor(failure: Failure) {
    super(failure.message)
    this.failure = failure
  }
}

/** Returns the value, or throws an error that `settle` turns back into the failure. */
export function valueIn<T>(answer: Settled<T>): T {
  if (answer.kind === 'failed') throw new Failed(answer.failure)
  return answer.value
}

export async function settle<T>(work: () => Promise<T>): Promise<Settled<T>> {
  try {
    return { kind: 'ready', value: await work() }
  } catch (thrown) {
    return {
      kind: 'failed',
      failure: thrown instanceof Failed ? thrown.failure : failureOf(thrown),
    }
  }
}

/** Runs `work`, and again whenever `version` changes. The previous result stays until the new one arrives. */
export function useSettled<T>(work: () => Promise<T>, version: string): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({ kind: 'waiting' })
  useEffect(() => {
    let isWanted = true
    void settle(work).then((settled) => {
      if (isWanted) setAnswer(settled)
    })
    return () => {
      isWanted = false
    }
  }, [version])
  return answer
}

/** Like `useSettled`, but lets each run finish before the next, because on a busy cluster none would otherwise count. */
export function useRefreshed<T>(work: () => Promise<T>, version: string): Answer<T> {
  const [running, setRunning] = useState(version)
  const last = useSettled(async () => ({ of: running, answer: await settle(work) }), running)
  const isIdle = last.kind === 'ready' && last.value.of === running
  useEffect(() => {
    if (isIdle) setRunning(version)
  }, [isIdle, version])
  return last.kind === 'ready' ? last.value.answer : last
}

/** Runs work when the user asks for it, and keeps the failure of the last attempt. */
export function useAttempt(): {
  readonly attempt: (work: () => Promise<unknown>) => void
  readonly isBusy: boolean
  readonly failure: Failure | null
} {
  const [last, setLast] = useState<Answer<unknown>>()
  const attempt = (work: () => Promise<unknown>): void => {
    setLast({ kind: 'waiting' })
    void settle(work).then(setLast)
  }
  return {
    attempt,
    isBusy: last?.kind === 'waiting',
    failure: last?.kind === 'failed' ? last.failure : null,
  }
}

/** Returns a version for `useAnswer` that changes when a value may have changed or another key is opened. */
export function useValuesVersion(): string {
  // The live stream is silent about restricted changes, but its revision counts them.
  const version = useLive(
    ({ nodeState }) => `${String(nodeState?.revision)} ${String(nodeState?.version)}`,
  )
  return `${version} ${useSigner()?.keyId ?? ''}`
}
