/** An option has only lower-case letters and dashes, or a single letter. */
const pieceWithDash = /^(?!-[a-zA-Z]$|--[a-z-]*$)-[\w-]+\W*$/

/**
 * Rejoins an invitation that was wrapped before a dash and pasted without quotes. The parser would take that piece for
 * an unknown option, and repeat it in the error although it is secret.
 */
export function rejoinInvitation(words: readonly string[]): string[] {
  const joined: string[] = []
  let isInside = false
  for (const word of words) {
    if (isInside && pieceWithDash.test(word)) {
      joined.push(`${joined.pop() ?? ''}${word}`)
    } else {
      isInside = !word.startsWith('-') && (isInside || word.includes('cs1'))
      joined.push(word)
    }
  }
  return joined
}
