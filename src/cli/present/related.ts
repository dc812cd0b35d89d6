/** What has become of a change or a value, and what waits for it. */
import type { RelatedChange } from '../../domain/queries/index.js'
import { plainText } from '../../domain/wording/index.js'
import { relatedLines } from '../../domain/review/index.js'
import type { Style } from '../terminal-text.js'

export function relatedChangeLines(
  related: readonly RelatedChange[],
  { style, nowMs }: { readonly style: Style; readonly nowMs: number },
): string[] {
  return relatedLines(related, nowMs).map(
    ({ words, isWarning }) =>
      `${isWarning ? `${style.yellow('warning')}: ` : ''}${plainText(words)}`,
  )
}
