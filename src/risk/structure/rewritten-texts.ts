import type { Differences, Place } from '../changes/differences.js'

export interface RewrittenText extends Place {
  readonly before: string | undefined
  readonly after: string
}

const known = new WeakMap<Differences, readonly RewrittenText[]>()

/** Returns each text that the change writes once, as a whole, whether it was opened or not. */
export function rewrittenTexts(differences: Differences): readonly RewrittenText[] {
  const earlier = known.get(differences)
  if (earlier !== undefined) return earlier
  const keyOf = ({ path, inside }: Place): string => `${path} ${inside}`
  const opened = new Set(differences.texts.map(keyOf))
  const texts = [
    ...differences.texts,
    ...differences.leaves.filter((leaf) => opened.size === 0 || !opened.has(keyOf(leaf))),
  ].filter(
    (text): text is typeof text & RewrittenText =>
      typeof text.after === 'string' &&
      (text.before === undefined || typeof text.before === 'string'),
  )
  known.set(differences, texts)
  return texts
}
