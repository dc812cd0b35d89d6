/** Sentences that keep users' text apart from ours, so that each format can stop it from acting as markup. */

export interface UsersText {
  readonly text: string
  /** A format that cannot set the text off otherwise puts it in quotation marks. */
  readonly isQuoted: boolean
  readonly isTitle?: true
}

export type NotificationPhrase = readonly (string | UsersText)[]

/** A template tag. Strings and numbers count as our own words: only ids and names of a fixed form may be among them. */
export function say(
  words: TemplateStringsArray,
  ...values: readonly (string | number | NotificationPhrase)[]
): NotificationPhrase {
  return words.flatMap((word, at) => {
    const value = values[at] ?? []
    return [word, ...(typeof value === 'object' ? value : [String(value)])]
  })
}

export const quotedTitle = (text: string): NotificationPhrase => [
  { text, isQuoted: true, isTitle: true },
]
export const unquoted = (text: string): NotificationPhrase => [{ text, isQuoted: false }]

export function withUsersText(
  phrase: NotificationPhrase,
  change: (text: string) => string,
): NotificationPhrase {
  return phrase.map((part) =>
    typeof part === 'string' ? part : { ...part, text: change(part.text) },
  )
}

export function plainText(phrase: NotificationPhrase): string {
  const textOf = ({ text, isQuoted }: UsersText): string => (isQuoted ? `"${text}"` : text)
  return phrase.map((part) => (typeof part === 'string' ? part : textOf(part))).join('')
}

/** Shows a character as the command line shows an invisible one. */
export function spelled(character: string): string {
  return `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`
}
