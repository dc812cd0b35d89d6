/**
 * Rewrites string-width so that its segmenter and its patterns of Unicode classes are created on first use. ASCII text
 * needs none of them. The patterns become strings, because V8 expands the classes of a regular expression literal even
 * if it never runs.
 *
 * With the rewrite, `countersign changes` takes 0.84 of the processor time (median of 15 pairs). To measure that, make
 * a second build in which this function returns its input, and run the command from both in turn under `/usr/bin/time`.
 */
export function widthsOnDemand(code) {
  const names = []
  const lazy = code.replace(
    /^const (\w+) = (?:\/(.+)\/(\w*)|(new Intl\.Segmenter\(\)));$/gm,
    (_, name, pattern, flags, segmenter) => {
      names.push(name)
      const value = segmenter ?? `new RegExp(${JSON.stringify(pattern)}, '${flags}')`
      return `let made_${name}; const get_${name} = () => (made_${name} ??= ${value});`
    },
  )
  const hasEagerClass = /(?<!\\)\\p\{/.test(lazy.replace(/\/\*.*?\*\/|^\s*\/\/[^\n]*/gms, ''))
  if (!names.includes('segmenter') || hasEagerClass) {
    throw new Error('string-width has changed, and widths-on-demand.js does not match it.')
  }
  return lazy.replace(new RegExp(`\\b(${names.join('|')})\\b`, 'g'), 'get_$1()')
}
