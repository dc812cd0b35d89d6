/** Finds what bash accepts, and an interactive zsh with its default options reads differently. */

const prompted = /^ *[\w-]*\$ ((?:.*\\\n)*.*)/gm
const unprompted = /^ *((?:npm|npx|countersign|curl|kubectl|docker) (?:.*\\\n)*.*)/gm

/** Returns each shell block of a page, and the commands among the other lines of its console and text blocks. */
export function commandsOf(page: string): readonly string[] {
  const blocks = page.matchAll(/^ *```(\w*)\n([^]*?)^ *```/gm)
  return [...blocks].flatMap(([, language = '', block = '']) => {
    if (/^(sh|bash|zsh|shell)$/.test(language)) return block
    if (!/^(console|text|)$/.test(language)) return []
    const lines = block.matchAll(language === 'console' ? prompted : unprompted)
    return [...lines].map(([, command = '']) => command)
  })
}

type Rules = Readonly<Record<string, RegExp>>

const outsideSingleQuotes: Rules = {
  'history expansion': /(?<!\$)![^\s=(]/,
  'modifier or subscript': /\$\w+(:[aAcefghlPqQrstuwx&]|\[)/,
  'expansion of bash': /\$\{\w+(,|\^|\[0\])/,
}

const outsideQuotes: Rules = {
  comment: /(^|\s)#/,
  glob: /(?<!\$)[*?]|\[[^\s[]/,
  'word that begins with =': /\s=\S/,
  'reserved variable': /(^|[;&]|\bexport|\bfor) *(path|status)(=| in )/m,
  'word splitting': /(^|[;&|]|\bin) *\$\w+(?=[\s;]|$)/m,
}

export function zshFaultsIn(script: string): readonly string[] {
  const text = script.replace(/<<-? ?'?(\w+)'?(.*)\n[^]*?^\s*\1$/gm, '$2')
  // A comment is matched too, because an apostrophe in it opens no quotes.
  const quoted = /\\[^]|'[^']*'|"(?:\\[^]|[^"\\])*"|(?<!\S)#.*/g
  const keeping = (starts: string): string =>
    text.replace(quoted, (part) => (starts.includes(part.charAt(0)) ? part : '-'))
  const broken = (rules: Rules, rest: string): readonly string[] =>
    Object.entries(rules).flatMap(([name, rule]) => (rule.test(rest) ? name : []))
  const bare = keeping('#')
  const isSplit = [...text.matchAll(/\b(\w+)=(?:"[^"\n]* |'[^'\n]* )/g)].some(([, name = '']) =>
    new RegExp(`\\$\\{?${name}\\b`).test(bare),
  )
  return [
    ...broken(outsideSingleQuotes, keeping('"')),
    ...broken(outsideQuotes, bare),
    ...(isSplit ? ['word splitting'] : []),
  ]
}
