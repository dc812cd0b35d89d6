/** Runs code that throws, such as the client's, and hands its outcome to a view as data. */
import { useEffect, useState } from 'preact/hooks'
import type { ErrorCode } from '../base/error-table.js'
import { CountersignError } from '../base/errors.js'
import { failureOf, type Answer, type Failure, type Settled } from './http.js'
import { useSigner } from './keys/signer.js'
import { useLive } from './store.js'

/** Carries a failed answer through code that expects errors to be thrown. */
class Failed extends CountersignError {
  readonly failure: Failure

  constructor(failure: Failure) {
    const { code, message, details = {} } = failure
    super(code.startsWith('HTTP_') ? 'UNREACHABLE' : (code as ErrorCode), message, { details })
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
