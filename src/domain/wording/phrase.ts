/** Wording as data. The terminal prints a phrase with colours, and the page with links and running times. */
import { shortId } from '../../base/short-id.js'
import { distanceText, timeText } from '../../base/time-text.js'

/** One line. All of its text is safe to print. */
export type Phrase = string | Mark | readonly Phrase[]

/** A mark only adds to its text, so a reader who gets the text alone misses nothing. */
export type Mark =
  /** `name` is text that a user chose, which may run from right to left. */
  | { readonly as: 'code' | 'name' | 'ticket' | 'warning'; readonly text: string }
  /** `title` is set if the text has the title beside the id. It is not escaped. */
  | { readonly as: 'change'; readonly text: string; readonly id: string; readonly title?: string }
  | { readonly as: 'time' | 'age'; readonly text: string; readonly ms: number }

export interface Fact {
  readonly name: string
  /** One line, safe to print. */
  readonly text: string
}

/** Writes a moment as its reader is used to. */
export type TimeText = (ms: number) => string

/** Builds a phrase from a template literal. */
export function phrase(words: TemplateStringsArray, ...parts: readonly Phrase[]): Phrase {
  return words.map((word, at) => [word, parts[at] ?? ''])
}

export function joinPhrases(phrases: readonly Phrase[]): Phrase {
  return phrases.map((one, at) => (at === 0 ? one : [', ', one]))
}

export function changeMark(id: string, text: string = shortId(id)): Mark {
  return { as: 'change', text, id }
}

export function timeMark(ms: number): Mark {
  return { as: 'time', text: timeText(ms), ms }
}

export function ageMark(ms: number, nowMs: number): Mark {
  return { as: 'age', text: distanceText(ms, nowMs), ms }
}

/** Renders each part with `render`, and returns the parts in reading order. */
export function renderPhrase<T>(whole: Phrase, render: (mark: Mark) => T): (T | string)[] {
  if (typeof whole === 'string') return [whole]
  return 'as' in whole ? [render(whole)] : whole.flatMap((part) => renderPhrase(part, render))
}

export function plainText(whole: Phrase): string {
  return renderPhrase(whole, ({ text }) => text).join('')
}
