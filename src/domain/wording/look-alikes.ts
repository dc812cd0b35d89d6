/**
 * Finds characters that pass for others, such as a Cyrillic letter in a Latin host name. Ordinary text in any one
 * script has none. The rules follow the mixed-script and whole-script checks of Unicode TS 39, with a short table.
 */

/** For each Latin letter or digit, the letters of other scripts that look like it. */
const twinsOf: Readonly<Record<string, string>> = {
  a: '\u0430',
  b: '\u042c',
  c: '\u0441\u03f2',
  d: '\u0501',
  e: '\u0435',
  g: '\u0581',
  h: '\u04bb\u0570',
  i: '\u0456',
  j: '\u0458\u03f3',
  l: '\u04cf',
  n: '\u0578',
  o: '\u043e\u03bf\u0585',
  p: '\u0440\u03c1',
  q: '\u051b\u0566',
  s: '\u0455',
  u: '\u057d',
  v: '\u0475\u03bd',
  w: '\u051d\u0461',
  x: '\u0445',
  y: '\u0443\u04af',
  A: '\u0410\u0391',
  B: '\u0412\u0392',
  C: '\u0421\u03f9',
  E: '\u0415\u0395',
  F: '\u03dc',
  G: '\u050c',
  H: '\u041d\u0397',
  I: '\u0406\u04c0\u0399',
  J: '\u0408\u037f',
  K: '\u041a\u039a',
  M: '\u041c\u039c',
  N: '\u039d',
  O: '\u041e\u039f\u0555',
  P: '\u0420\u03a1',
  Q: '\u051a',
  S: '\u0405\u054f',
  T: '\u0422\u03a4',
  U: '\u054d',
  V: '\u0474',
  W: '\u051c',
  X: '\u0425\u03a7',
  Y: '\u0423\u04ae\u03a5',
  Z: '\u0396',
  3: '\u0417',
}

const latinOf: ReadonlyMap<string, string> = new Map(
  Object.entries(twinsOf).flatMap(([latin, twins]) =>
    Array.from(twins, (twin) => [twin, latin] as const),
  ),
)

/** No language stacks more marks on a letter, and normalizing a longer run takes quadratic time. */
const tooManyMarks = /\p{M}{30}/u

/** Maps a text to its skeleton (Unicode TS 39). Two texts with the same skeleton are hard to tell apart. */
export function skeletonOf(text: string): string {
  if (tooManyMarks.test(text)) return text
  return text
    .normalize('NFKD')
    .replace(/\p{Default_Ignorable_Code_Point}/gu, '')
    .replace(/[^\0-\x7f]/gu, (character) => latinOf.get(character) ?? character)
    .replace(/\p{Pd}/gu, '-')
    .replace(/[\u2018-\u201b\u2032\u02bc]/gu, "'")
    .replace(/[\u201c-\u201f]/gu, '"')
}

/** Returns the offsets of the characters in one line that pass for others. */
export function lookAlikesIn(line: string): ReadonlySet<number> {
  const found = new Set<number>()
  for (const { index } of line.matchAll(suspects)) found.add(index)
  for (const { 0: cluster, index } of line.matchAll(withMarks)) {
    const [base = '', ...marks] = cluster
    // Too many marks, a form that is not NFC, or a dot above an i or j.
    if (tooManyMarks.test(cluster) || cluster.normalize('NFC') !== cluster || isDotOnDot(cluster)) {
      let at = index + base.length
      for (const mark of marks) {
        found.add(at)
        at += mark.length
      }
    }
  }
  // Check each string of a JSON text separately, so that Russian in one does not excuse Cyrillic letters in another.
  for (const { 0: passage, index } of line.matchAll(/[^"]+/g)) {
    if (isAscii(passage)) continue
    const ofPassage = contextOf(passage)
    for (const { 0: chunk, index: inPassage } of passage.matchAll(/\S+/g)) {
      if (isAscii(chunk)) continue
      const isAddress = address.test(chunk)
      const context = isAddress ? contextOf(chunk, true) : ofPassage
      for (const { 1: word, index: inChunk } of chunk.matchAll(words)) {
        if (word === undefined || isAscii(word)) continue
        for (const at of lookAlikesInWord(word, context))
          found.add(index + inPassage + inChunk + at)
      }
    }
  }
  return found
}

const isAscii = (text: string): boolean => /^[\0-\x7f]*$/.test(text)

const eastAsian = String.raw`\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{scx=Hangul}\p{scx=Bopomofo}`
/** Non-ASCII hyphens, dots, slashes, colons, quotes and backslashes. */
const signs = String.raw`[\u01c3\u02ba\u02d0\u2010-\u2012\u2024\u2044\u2212\u2215\u2216\u2236\u29f5\u29f8\ua789\ufe52\ufe63\ufe68\uff02\uff0d-\uff0f\uff1a\uff20\uff3c\uff3f]`

const suspects = new RegExp(
  [
    // Duplicate forms of a character: Kelvin sign, Greek question mark, radicals and compatibility ideographs.
    String.raw`[\u037e\u1fef\u212a\u212b\u2e80-\u2fdf\uf900-\ufaff\u{2f800}-\u{2fa1f}]`,
    // Latin letters that are another shape of an ASCII one.
    String.raw`[\u0237\u01c0\u0251\u0261\u0269\u026a\u1d04\u1d0f\u1d1c\u1d20-\u1d22\ua731]`,
    String.raw`(?<=[!-~])${signs}(?=[!-~])`,
    // Unusual spaces. The ideographic space is allowed next to East Asian text.
    String.raw`[^\P{Zs} \u3000]|(?<![${eastAsian}\u3000])\u3000(?![${eastAsian}\u3000])`,
  ].join('|'),
  'gu',
)

/** Limited to these scripts, because others are commonly written with marks that are not normalized. */
const withMarks = /[\p{sc=Latin}\p{sc=Greek}\p{sc=Cyrillic}\p{sc=Hiragana}\p{sc=Katakana}]\p{Mn}+/gu

const isDotOnDot = (cluster: string): boolean => /^[ij\u0131]\u0307/u.test(cluster)

/** A host, a URL, a mail address or an assignment with ASCII letters in it. */
const address = /[a-z][.@/_=:]+[\p{L}\d]|[\p{L}\d][.@/_=:]+[a-z]/iu

/** The letter of an escape such as `\n` or of a placeholder such as `%s` is not part of the next word. */
const words = /\\u[0-9a-f]{4}|\\[a-z\\]|%[sd]|([\p{L}\p{M}\p{Nd}\p{Nl}]+)/gu

type Script = 'latin' | 'cyrillic' | 'greek' | 'armenian' | 'unspaced' | 'other' | 'none'

const scripts: readonly (readonly [Script, RegExp])[] = [
  ['latin', /\p{sc=Latin}/u],
  ['cyrillic', /\p{sc=Cyrillic}/u],
  ['greek', /\p{sc=Greek}/u],
  ['armenian', /\p{sc=Armenian}/u],
  // These scripts are written without spaces, so Latin words may touch them.
  ['unspaced', new RegExp(String.raw`[${eastAsian}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}]`, 'u')],
  ['none', /[\p{sc=Common}\p{sc=Inherited}]/u],
]

function scriptOf(character: string): Script {
  return scripts.find(([, form]) => form.test(character))?.[0] ?? 'other'
}

interface Context {
  /** The scripts from which the text has a letter that cannot be mistaken for a Latin one. */
  readonly scripts: ReadonlySet<Script>
  readonly isAddress: boolean
}

function contextOf(text: string, isAddress = false): Context {
  const letters = [...new Set(text.match(/\p{L}/gu))]
  const plain = letters.filter((letter) => !latinOf.has(letter))
  // In an address, letters of a script in one label do not justify look-alikes in another label.
  const kept = plain.map(scriptOf).filter((script) => !isAddress || script === 'unspaced')
  return { scripts: new Set(kept), isAddress }
}

interface Letter {
  readonly text: string
  readonly at: number
  readonly script: Script
}

/** Greek letters of replicas and formulas, which look like no Latin one. */
const symbols = /[\u0394\u03a3\u03a9\u2126\u03b4\u03b8\u03bb\u03bc\u03c0\u03c6\u03c8]/u

function lookAlikesInWord(word: string, context: Context): readonly number[] {
  const letters = Array.from(word.matchAll(/./gsu), ({ 0: text, index: at }) => {
    return { text, at, script: scriptOf(text) }
  })
  const isWideUsual = context.scripts.has('unspaced') && !context.isAddress
  const hasAsciiDigit = /\d/.test(word)
  const variants = letters.filter(({ text, at, script }) => {
    if (isAscii(text)) return false
    // The dotless i is an ordinary letter in Turkish prose.
    if (text === '\u0131') return context.isAddress
    if (script === 'other' && /\p{Nd}/u.test(text)) return hasAsciiDigit
    const beside = word.charAt(at - 1) + word.charAt(at + text.length)
    return (!isWideUsual || /[a-z\d]/i.test(beside)) && isStyled(text)
  })
  return [...variants, ...strangersIn(letters, context)].map(({ at }) => at)
}

/** Detects full-width, mathematical and ligature forms of ASCII. Ordinals and superscripts look different enough. */
function isStyled(letter: string): boolean {
  return /^[a-z\d]+$/i.test(letter.normalize('NFKC')) && !/[\p{Lm}\xaa\xba\u2139]/u.test(letter)
}

/** Returns the letters that do not belong to the script in which the word will be read. */
function strangersIn(all: readonly Letter[], context: Context): readonly Letter[] {
  const letters = all.filter(({ script }) => script !== 'none' && script !== 'unspaced')
  const foreign = letters.filter(({ script }) => script !== 'latin')
  const [first] = foreign
  if (first === undefined) return []
  const isMixed = letters.some(({ script }) => script !== first.script)
  if (foreign.every(({ text }) => latinOf.has(text))) {
    return isMixed || !context.scripts.has(first.script) ? foreign : []
  }
  // Cherokee and Lisu have so many look-alikes of Latin capitals that whole words pass for Latin.
  if (!isMixed) return letters.filter(({ text }) => /[\p{sc=Cherokee}\p{sc=Lisu}]/u.test(text))
  const counts = new Map<Script, number>([['latin', 0]])
  for (const { script } of letters) counts.set(script, (counts.get(script) ?? 0) + 1)
  const [main] = [...counts].reduce((most, each) => (each[1] > most[1] ? each : most))
  const telling = letters.filter(({ text }) => !symbols.test(text))
  if (telling.every(({ script }) => script === 'latin')) return []
  return letters.filter(({ script }) => script !== main)
}
