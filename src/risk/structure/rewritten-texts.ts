import type { ChangedLeaf, Differences, Place } from '../changes/differences.js'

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

/** Returns a leaf for each word that is replaced in a line, or undefined if the value is no line. */
export function changedWords(leaf: ChangedLeaf): readonly ChangedLeaf[] | undefined {
  const { before, after } = leaf
  if (typeof before !== 'string' || typeof after !== 'string' || !/[\s<]/.test(after.trim()))
    return undefined
  const [old = [], now = []] = [before, after].map((line) =>
    line.slice(0, 2000).split(/[\s<>"',;=]+/),
  )
  if (old.length !== now.length) return []
  const changed = [...now.keys()].filter((at) => now[at] !== old[at])
  return changed.slice(0, wordsMax).map((at) => ({ ...leaf, before: old[at], after: now[at] }))
}

const wordsMax = 6
