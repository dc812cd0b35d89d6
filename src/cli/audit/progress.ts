import type { Session } from '../session.js'
import { progressMs } from '../../tasks/verify-log/index.js'

interface Fetched {
  readonly entries: string
  readonly size: string
}

/** Returns a throttled progress callback. Commands that stream JSON events pass `onFetched` too. */
export function progressLine(
  { output, environment }: Session,
  onFetched?: (fetched: Fetched) => void,
): (entries: bigint | number, size: bigint) => void {
  let lastMs = environment.wallMs()
  return (entries, size) => {
    if (environment.wallMs() - lastMs < progressMs) return
    lastMs = environment.wallMs()
    const fetched = { entries: String(entries), size: String(size) }
    output.progress(`${fetched.entries} of ${fetched.size} entries`)
    onFetched?.(fetched)
  }
}
