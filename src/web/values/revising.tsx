/** What a revision adds to the proposal form: its place after the current revision, and what it costs in approvals. */
import { isOpen } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { Proposal } from '../../client/api/in-browser.js'
import { compareRevisions, isSameContent } from '../../domain/review/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { readOpened, type OpenedChange } from '../changes/open-answer.js'
import { RevisionChanges } from '../changes/since-revision.js'
import { Notice, Panel } from '../parts/layout.js'
import { momentText } from '../parts/moments.js'
import { valueIn } from '../settled.js'

export function refuseClosed({ state }: ChangeView): void {
  if (isOpen(state)) return
  const word = state.toLowerCase().replaceAll('_', ' ')
  throw new CountersignError(
    'NOT_OPEN',
    `This change is ${word}. Only an open change can be revised. Propose a new one.`,
  )
}

/** Reads the change again, because it may have been approved, revised or closed while its author was typing. */
export async function stillCurrent({ opened }: OpenedChange): Promise<OpenedChange> {
  const now = valueIn(await readOpened(opened.body, undefined))
  refuseClosed(now.change)
  if (now.opened.contentDigest === opened.contentDigest) return now
  const { person, revision } = now.opened.body
  throw new CountersignError(
    'INPUT_INVALID',
    `${escapeLine(person)} proposed revision ${revision} while you were editing. Open the change, and revise that one.`,
  )
}

export function ApprovalsRestart({ change }: { readonly change: ChangeView }) {
  const { by } = change.explanation.floor
  return (
    <Notice tone={by.length > 0 ? 'warn' : undefined}>
      Approvals start again with a revision.
      {by.length > 0 &&
        ` The ${by.length === 1 ? 'approval' : 'approvals'} of ${by.map(escapeLine).join(', ')} will no longer count.`}
    </Notice>
  )
}

/** Compares the bytes to be signed with the revision that they replace, as its approvers will. */
export function SinceReplaced({
  replaced: { opened },
  prepared: { message, values, rationale },
}: {
  readonly replaced: OpenedChange
  readonly prepared: Proposal & { readonly rationale: string }
}) {
  const next = { body: message.body, values, ...(rationale !== '' && { rationale }) }
  const difference = compareRevisions(opened, next, momentText)
  return (
    <Panel title={`Changed since revision ${opened.body.revision}`}>
      {isSameContent(difference) ? (
        <Notice tone="warn">You have changed nothing.</Notice>
      ) : (
        <RevisionChanges difference={difference} />
      )}
    </Panel>
  )
}
