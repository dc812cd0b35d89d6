import { distance } from 'fastest-levenshtein'

/** Returns the known name closest to a misspelt one; null if none is close. */
export function nearest(name: string, known: readonly string[]): string | null {
  let best: string | null = null
  // With more than a third of the letters wrong, it is a different word, not a typo.
  let bestDistance = Math.floor(name.length / 3) + 1
  for (const candidate of known) {
    const edits = distance(name.toLowerCase(), candidate.toLowerCase())
    if (edits < bestDistance) {
      best = candidate
      bestDistance = edits
    }
  }
  return best
}
