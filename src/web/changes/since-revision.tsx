import { useMemo } from 'preact/hooks'
import { isOpen } from '../../core/approval/index.js'
import {
  earlierDecision,
  isSameContent,
  type RevisionDifference,
  type TermDifference,
  type WriteDifference,
} from '../../domain/review/index.js'
import { useSigner } from '../keys/signer.js'
import { ValueDiff } from '../parts/value-diff.js'
import { useSentences } from './use-sentences.js'
import { betweenRevisions, type OpenedChange } from './open-answer.js'

/** Starts expanded for a person who decided on an earlier revision and may have to decide again. */
export function SinceRevision({ shown }: { readonly shown: OpenedChange }) {
  const person = useSigner()?.person
  const { change } = shown
  const own = person === undefined || !isOpen(change) ? undefined : earlierDecision(change, person)
  const before = own?.revision ?? change.revision - 1
  const difference = useMemo(
    () => (before === 0 ? null : betweenRevisions(shown, before, change.revision)),
    [shown.opened.contentDigest, before],
  )
  if (before === 0) return null
  const word = own?.decision === 'approve' ? 'approved' : 'rejected'
  return (
    <details class="panel since" open={own !== undefined} key={`${before} ${change.revision}`}>
      <summary>
        {`Changed since revision ${before}${own === undefined ? '' : `, which you ${word}`}`}
      </summary>
      {difference === null ? (
        <p>This node did not send that revision as it was signed. Read the whole change.</p>
      ) : (
        <>
          {isSameContent(difference) && (
            <p>The content is the same. It is only based on newer values.</p>
          )}
          <RevisionChanges difference={difference} />
        </>
      )}
    </details>
  )
}

export function RevisionChanges({ difference }: { readonly difference: RevisionDifference }) {
  return (
    <>
      <Writes writes={difference.writes} />
      {difference.rollbackWrites.length > 0 && <p>In its rollback:</p>}
      <Writes writes={difference.rollbackWrites} />
      <Terms terms={difference.terms} />
    </>
  )
}

function Terms({ terms }: { readonly terms: readonly TermDifference[] }) {
  return terms.map(({ name, before, after }) => (
    <div key={name} class="diff one-row">
      <p class="diff-place">{name}</p>
      <p class="diff-values">
        {before === undefined ? 'none' : <del dir="auto">{before}</del>}
        {' → '}
        {after === undefined ? 'none' : <ins dir="auto">{after}</ins>}
      </p>
    </div>
  ))
}

function Writes({ writes }: { readonly writes: readonly WriteDifference[] }) {
  // A side is absent if that revision does not write the path, which says nothing about the document.
  const sentences = useSentences(writes.filter(({ before, after }) => before && after))
  return writes.map((write) => (
    <ValueDiff
      key={write.path}
      {...write}
      sentences={sentences.get(write.path)}
      note={noteOn(write)}
    />
  ))
}

function noteOn({ before, after }: WriteDifference): string | undefined {
  if (after === undefined) return 'removed from the change'
  if (after.kind === 'deleted') return 'now deleted'
  if (before === undefined) return 'added to the change'
  return before.kind === 'deleted' ? 'no longer deleted' : undefined
}
