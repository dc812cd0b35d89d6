/**
 * Runs `work` with a signal that aborts when `signal` does, or with a TimeoutError after `ms`.
 *
 * `AbortSignal.any` holds its sources weakly. An `AbortSignal.timeout` among them can be collected, and then never
 * fires. The timer here holds its signal until the work ends.
 */
export async function withTimeout<T>(
  ms: number,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = new AbortController()
  const timer = setTimeout(() => {
    late.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'))
  }, ms)
  try {
    return await work(AbortSignal.any([signal, late.signal]))
  } finally {
    clearTimeout(timer)
  }
}
