import { escapeLine } from '../../client/review/index.js'
import { canonicalText } from '../../signing/index.js'
import type { WrittenPath } from '../../state-machine/index.js'

const date = new Intl.DateTimeFormat([], { dateStyle: 'medium', timeStyle: 'medium' })

/** A moment in a sentence, by the clock of the reader. */
export const momentText = (ms: number): string => date.format(ms)

type Content =
  | Pick<Extract<WrittenPath['content'], { readonly value: unknown }>, 'kind' | 'value'>
  | { readonly kind: 'sealed' | 'deleted' }

/** The value at a path, in one line. */
export function contentText(content: Content): string {
  return 'value' in content ? escapeLine(canonicalText(content.value)) : `(${content.kind})`
}
