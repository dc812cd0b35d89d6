/**
 * A function of a text, without asking it twice: the same names and values come up with every change that is
 * analysed. What it gives must depend on the text alone, and nobody may alter it.
 */
export function remembered<Result>(compute: (text: string) => Result): (text: string) => Result {
  const known = new Map<string, Result>()
  return (text) => {
    // Long texts are rare, and would fill the memory.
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
/** More than one subject has; after that it starts again. */
const knownMax = 50_000
