/** Parses a JSON number. Returns undefined if the text is not one, or if a digit would be lost to rounding. */
export function numberIn(text: string): number | undefined {
  if (!/^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$/.test(text)) return undefined
  const value = Number(text)
  const isKept =
    Math.abs(value) <= Number.MAX_SAFE_INTEGER && digitsOf(text) === digitsOf(String(value))
  return isKept ? value : undefined
}

/** Returns the significant digits: 25 for 0.0250e3. */
function digitsOf(text: string): string {
  const digits = text.replace(/[eE].*$/, '').replace(/[-.]/g, '')
  const first = digits.search(/[1-9]/)
  if (first === -1) return ''
  let end = digits.length
  while (digits[end - 1] === '0') end--
  return digits.slice(first, end)
}

/** Returns the middle value, or the greater of the two middle ones. The result is always one of the values. */
export function upperMedianOf(values: readonly number[]): number | undefined {
  return values.toSorted((a, b) => a - b)[values.length >> 1]
}
