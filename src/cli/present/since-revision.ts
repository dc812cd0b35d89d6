/** What has changed since the revision that a person last decided or commented on. */
import { isOpen } from '../../core/approval/index.js'
import { timeText } from '../../base/time-text.js'
import type { OpenChange } from '../../client/changes/index.js'
import { openRevision } from '../../client/api/index.js'
import {
  compareRevisions,
  earlierDecision,
  isSameContent,
  type RevisionDifference,
} from '../../domain/review/index.js'
import type { Style } from '../terminal-text.js'
import { revisionDifferenceLines } from './diff.js'

type Found = Pick<OpenChange, 'change' | 'opened'>

interface Since {
  readonly revision: number
  readonly difference: RevisionDifference
}

/** Returns undefined if the person has not decided, or decided on the current revision. */
export function sinceDecision(
  found: Found,
  person: string | undefined,
): ({ readonly decision: 'approve' | 'reject' } & Since) | undefined {
  const earlier = person === undefined ? undefined : earlierDecision(found.change, person)
  const since = earlier && sinceRevision(found, earlier.revision)
  return since && { decision: earlier.decision === 'reject' ? 'reject' : 'approve', ...since }
}

/** Authors and people who have decided are left out, because their own revision or decision says what they have read. */
function sinceComment(found: Found, person: string | undefined): Since | undefined {
  const { comments = [], decisions, revisions } = found.change
  if (decisions.some((one) => one.person === person)) return undefined
  if (revisions.some(({ author }) => author === person)) return undefined
  const last = comments.findLast((one) => one.person === person)
  return last && sinceRevision(found, last.revision)
}

function sinceRevision({ change, opened }: Found, revision: number): Since | undefined {
  const isKept = change.revisions.some((kept) => kept.revision === revision)
  if (!isOpen(change) || !isKept || revision === change.revision) return undefined
  const earlier = openRevision(change, { clusterId: opened.body.clusterId, revision })
  return { revision, difference: compareRevisions(earlier, opened, timeText) }
}

const words = { approve: 'approved', reject: 'rejected' } as const

export function sinceLines(found: Found, person: string | undefined, style: Style): string[] {
  const decided = sinceDecision(found, person)
  const since = decided ?? sinceComment(found, person)
  if (since === undefined) return []
  const intro = `You ${decided ? words[decided.decision] : 'commented on'} revision ${since.revision}.`
  return isSameContent(since.difference)
    ? [style.bold(`${intro} This revision has the same content, based on newer values.`)]
    : [style.bold(`${intro} Since then:`), ...revisionDifferenceLines(since.difference, style)]
}
