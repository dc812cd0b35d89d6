/** Measures text in terminal columns, and splits it into words. */
import { stripVTControlCharacters as withoutColours } from 'node:util'

export { withoutColours }
export { default as widthOf } from '../string-width.cjs'

/** A part of a line, with the number of blanks before it. */
export interface Piece {
  readonly gap: number
  readonly text: string
}

/** Splits a line into words. A colour code between spaces is attached to the next word. */
export function wordsOf(line: string): Piece[] {
  const words: Piece[] = []
  let gap = 0
  let codes = ''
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
