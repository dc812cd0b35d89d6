import type { ChangedText, Differences, DifferencePlace } from '../changes/differences.js'

export interface RewrittenText
  extends DifferencePlace, Partial<Pick<ChangedText, 'format' | 'isTooLong'>> {
  readonly before: string | undefined
  readonly after: string
}

/** Returns each text that the change writes once, as a whole, whether it was opened or not. */
export function rewrittenTexts({ texts, leaves }: Differences): readonly RewrittenText[] {
  const keyOf = ({ path, inside }: DifferencePlace): string => `${path} ${inside}`
  const opened = new Set(texts.map(keyOf))
  return [...texts, ...leaves.filter((leaf) => !opened.has(keyOf(leaf)))].filter(
    (text): text is typeof text & RewrittenText =>
      typeof text.after === 'string' &&
      (text.before === undefined || typeof text.before === 'string'),
  )
}
