/** Words a length of time for people. */

const unitsInWords = [
  ['days', 86_400_000],
  ['hours', 3_600_000],
  ['minutes', 60_000],
] as const

/** Formats a duration such as `7 minutes`, in the largest unit that fits at least twice. The sign is ignored. */
export function lengthInWords(ms: number): string {
  const length = Math.abs(ms)
  for (const [unit, size] of unitsInWords) {
    if (length >= 2 * size) return `${Math.round(length / size)} ${unit}`
  }
  const seconds = Math.round(length / 1_000)
  return seconds === 1 ? '1 second' : `${seconds} seconds`
}
