/** Returns a function that reads once for the same arguments, and then repeats that answer. */
export function once<Given extends readonly unknown[], Result>(
  read: (...given: Given) => Promise<Result>,
): (...given: Given) => Promise<Result> {
  const known = new Map<string, Promise<Result>>()
  return (...given) => {
    const key = JSON.stringify(given)
    const answer = known.get(key) ?? read(...given)
    known.set(key, answer)
    return answer
  }
}
