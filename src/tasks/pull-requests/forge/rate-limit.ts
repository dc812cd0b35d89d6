/** Reads how long a forge wants no calls (GitHub, "Best practices for using the REST API"). */

/** GitHub asks for a minute if it names no time. */
const unnamedPauseMs = 60_000

/** Returns undefined if no limit is reached. A successful answer can use up the limit too. */
export function askedPauseMs({ status, headers }: Response, text: string): number | undefined {
  // The runner's clock may differ from the forge's.
  const nowMs = Date.parse(headers.get('date') ?? '') || Date.now()
  const after = headers.get('retry-after') ?? ''
  // GitLab's headers have no prefix.
  const limit = (name: string): string =>
    headers.get(`x-ratelimit-${name}`) ?? headers.get(`ratelimit-${name}`) ?? ''
  const isUsedUp = limit('remaining') === '0'
  const named = [
    /^\d+$/.test(after) ? Number(after) * 1000 : Date.parse(after) - nowMs,
    isUsedUp ? Number.parseInt(limit('reset'), 10) * 1000 - nowMs : Number.NaN,
  ].find((ms) => ms >= 0)
  const isLimited = status === 429 || (status === 403 && (isUsedUp || /rate limit/i.test(text)))
  return named ?? (isLimited ? unnamedPauseMs : undefined)
}
