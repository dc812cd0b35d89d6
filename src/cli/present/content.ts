/** Renders values as text. Values are untrusted, so everything is escaped. */
import { epochStartIndex } from '../../approval/index.js'
import { shortId } from '../../base/short-id.js'
import { contentLine, valueLines } from '../../client/review/index.js'
import type { EntryContent } from '../../state-machine/index.js'
import { escapeLine } from '../terminal-text.js'

export type Content = EntryContent | { readonly kind: 'deleted' }

export { contentLine }

export function contentLines(content: Content): string[] {
  return content.kind === 'value' || content.kind === 'detached'
    ? valueLines(content.value)
    : [contentLine(content)]
}

export function writerText({
  changeId,
  modRevision,
}: {
  readonly changeId: string
  readonly modRevision: number
}): string {
  if (changeId === '') return 'genesis'
  return modRevision === epochStartIndex(modRevision)
    ? 'the restore'
    : `change ${shortId(changeId)}`
}

export function limitRemarks(remarks: readonly string[]): readonly string[] {
  const more = remarks.length - remarksMax
  const shown = remarks.slice(0, remarksMax).map(escapeLine)
  return more > 0 ? [...shown, `${more} more strings look like numbers or booleans.`] : shown
}

const remarksMax = 5
