/** The function must be pure, and callers must not modify its results. */
export function memoized<Result>(compute: (text: string) => Result): (text: string) => Result {
  const known = new Map<string, Result>()
  return (text) => {
    // Long strings are rare and would fill the memory.
    if (text.length > lengthMax) return compute(text)
    const before = known.get(text)
    if (before !== undefined || known.has(text)) return before as Result
    if (known.size >= knownMax) known.clear()
    const result = compute(text)
    known.set(text, result)
    return result
  }
}

const lengthMax = 200
/** More strings than one analysis needs. At this size the cache is cleared. */
const knownMax = 50_000
