/** Remembers the result for each object for as long as it lives. The objects must not change. */
export function oncePerObject<Input extends object, Result>(
  compute: (input: Input) => Result,
): (input: Input) => Result {
  const results = new WeakMap<Input, Result>()
  return (input) => {
    const known = results.get(input)
    if (known !== undefined || results.has(input)) return known as Result
    const result = compute(input)
    results.set(input, result)
    return result
  }
}
