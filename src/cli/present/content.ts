/** Renders values as text. Values are untrusted, so everything is escaped. */
import { epochStartIndex } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { contentLine, valueLines } from '../../domain/differences/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { EntryContent } from '../../core/state-machine/index.js'
import type { Detail } from '../output.js'
import { escapeLine } from '../terminal-text.js'

export type PresentedContent = EntryContent | { readonly kind: 'deleted' }

export { contentLine }

export function contentLines(content: PresentedContent): string[] {
  return content.kind === 'value' || content.kind === 'detached'
    ? valueLines(content.value)
    : [contentLine(content)]
}

export function writerText({
  changeId,
  modRevision,
}: Pick<EntryView, 'changeId' | 'modRevision'>): string {
  if (changeId === '') return 'genesis'
  return modRevision === epochStartIndex(modRevision)
    ? 'the restore'
    : `change ${shortId(changeId)}`
}

/** A file has many remarks of one kind, so a brief output counts those after the first few. */
export function limitRemarks(
  remarks: readonly string[],
  detail: Detail,
  most: number,
): readonly string[] {
  const shown = (detail === 'whole' ? remarks : remarks.slice(0, most)).map(escapeLine)
  const more = remarks.length - shown.length
  return more === 0 ? shown : shown.with(-1, `${shown.at(-1) ?? ''} (--verbose adds ${more} more)`)
}
