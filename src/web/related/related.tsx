/** Shows what has become of a change or a value, and what waits for it. */
import type { RelatedChange, RelatedTo } from '../../domain/queries/index.js'
import { relatedLines, type RelatedLine } from '../../domain/review/index.js'
import { Notice } from '../parts/layout.js'
import { Words } from '../parts/phrases.js'
import { useRelated } from './use-related.js'

export function Related({ to }: { readonly to: RelatedTo }) {
  return <RelatedNotices of={useRelated(to) ?? []} />
}

export function RelatedNotices({ of }: { readonly of: readonly RelatedChange[] }) {
  const lines = relatedLines(of, Date.now())
  const warnings = lines.filter(({ isWarning }) => isWarning)
  const others = lines.filter(({ isWarning }) => !isWarning)
  return (
    <>
      {warnings.length > 0 && <Notice tone="warn">{warnings.map(paragraphOf)}</Notice>}
      {others.length > 0 && <Notice>{others.map(paragraphOf)}</Notice>}
    </>
  )
}

/** For a place that is a notice already. */
export function RelatedParagraphs({ of }: { readonly of: readonly RelatedChange[] }) {
  return relatedLines(of, Date.now()).map(paragraphOf)
}

function paragraphOf({ related, words }: RelatedLine) {
  return (
    <p key={related.changeId} class="related">
      <Words of={words} />
    </p>
  )
}
