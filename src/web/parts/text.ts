import { escapeJson } from '../../client/review/index.js'
import { canonicalText } from '../../signing/index.js'
import type { WrittenPath } from '../../state-machine/index.js'

export { momentText } from './moments.js'

type Content =
  | Pick<Extract<WrittenPath['content'], { readonly value: unknown }>, 'kind' | 'value'>
  | { readonly kind: 'sealed' | 'deleted' }

/** Formats the value at a path as one line. */
export function contentText(content: Content): string {
  return 'value' in content ? escapeJson(canonicalText(content.value)) : `(${content.kind})`
}
