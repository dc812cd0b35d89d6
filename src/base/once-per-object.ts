/** Remembers the result for each object for as long as it lives. The objects must not change. */
export function oncePerObject<Input extends object, Result>(
  compute: (input: Input) => Result,
): (input: Input) => Result {
  const results = new WeakMap<Input, Result>()
  return (input) => {
    if (!results.has(input)) results.set(input, compute(input))
    return results.get(input) as Result
  }
}
