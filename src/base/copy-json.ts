/**
 * Returns a deep copy of JSON data, for a caller that may change it. It shares the strings, so it is several times
 * faster than `structuredClone`, and fit for a call in every request.
 */
export function copyJson<Value>(value: Value): Value {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(copyJson) as Value
  // The spread makes a member named `__proto__` an own one, so assigning to it changes no prototype.
  const copy: Record<string, unknown> = { ...(value as object) }
  for (const name of Object.keys(copy)) copy[name] = copyJson(copy[name])
  return copy as Value
}
