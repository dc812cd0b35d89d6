/**
 * Measures text in terminal columns. Every command loads this file, so it avoids string-width, which slows startup. The
 * result can be off for rare characters, which only moves a line break.
 */

const colourCodes = /\u001b\[[0-9;]*m/g

export function withoutColours(text: string): string {
  return text.replace(colourCodes, '')
}

export function widthOf(text: string): number {
  const plain = withoutColours(text)
  if (/^[ -~]*$/.test(plain)) return plain.length
  let width = 0
  for (const character of plain) width += widthOfCharacter(character)
  return width
}

function widthOfCharacter(character: string): number {
  if (/[\p{Mn}\p{Me}\p{Cf}\p{Emoji_Modifier}\u1160-\u11ff]/u.test(character)) return 0
  // Two regional indicators form one flag of two columns.
  if (/\p{Regional_Indicator}/u.test(character)) return 1
  return wide.test(character) ? 2 : 1
}

/** Emoji, and the main blocks that are Wide or Fullwidth in Unicode's East Asian Width (UAX #11). */
const wide =
  /[\p{Emoji_Presentation}\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6\u{20000}-\u{3fffd}]/u

/** A part of a line, with the number of blanks before it. */
export interface Piece {
  readonly gap: number
  readonly text: string
}

/** Splits a line into words. A colour code between spaces is attached to the next word. */
export function wordsOf(line: string): Piece[] {
  const words: Piece[] = []
  let [gap, codes] = [0, '']
  for (const [, blanks = '', text = ''] of line.matchAll(/( *)([^ ]+|$)/g)) {
    gap += blanks.length
    codes += text
    if (withoutColours(text) === '') continue
    words.push({ gap, text: codes })
    gap = 0
    codes = ''
  }
  const last = words.pop()
  return last === undefined ? [] : [...words, { ...last, text: last.text + codes }]
}

export function joinWords(
  words: readonly Piece[],
  belongs: (word: Piece, before: string) => boolean,
): Piece[] {
  const pieces: { gap: number; text: string }[] = []
  for (const word of words) {
    const last = pieces.at(-1)
    if (last !== undefined && belongs(word, last.text)) last.text += blanks(word.gap) + word.text
    else pieces.push({ ...word })
  }
  return pieces
}

export function blanks(count: number): string {
  return ' '.repeat(count)
}
