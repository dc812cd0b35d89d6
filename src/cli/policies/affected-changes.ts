import { shortId } from '../../base/short-id.js'
import type { ChangesQuery } from '../../client/api/index.js'
import { WhatIf } from '../../client/changes/index.js'
import { plainWords } from '../../domain/wording/review/index.js'
import type { ChangeView, GovernanceSnapshot, Outlook } from '../../domain/queries/index.js'
import type { Session } from '../session.js'
import { cut, table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'

export interface AffectedChange extends Outlook {
  readonly change: ChangeView
}

export async function openWhatIf(
  session: Session,
  before: GovernanceSnapshot,
  after: GovernanceSnapshot,
): Promise<WhatIf> {
  const { clusterId } = await session.cluster()
  const nowMs = session.environment.wallMs()
  return new WhatIf(await session.client(), { clusterId, nowMs, before, after })
}

export async function predictChanges(
  session: Session,
  whatIf: WhatIf,
  query: ChangesQuery,
): Promise<AffectedChange[]> {
  const client = await session.client()
  const { value: listed } = await client.listChanges(query)
  const predicted: AffectedChange[] = []
  // Read one change at a time, to keep the load on the cluster low.
  for (const { changeId } of listed) {
    session.output.progress(`read ${predicted.length} of ${listed.length} changes`)
    const { value: change } = await client.getChange(changeId)
    // It may have been closed since it was listed.
    if (change.closed === undefined) predicted.push({ change, ...(await whatIf.predict(change)) })
  }
  return predicted
}

export function affectedJson({ change, why, ...outlook }: AffectedChange): object {
  const { changeId, title, author, state, openedAt } = change
  return { changeId, title, author, state, openedAt, why: why ?? null, ...outlook }
}

const effectWords: Readonly<Record<AffectedChange['effect'], string>> = {
  voided: 'VOIDED',
  rejected: 'REJECTED',
  reopened: 'OPEN again',
  'approvals-lost': 'loses approvals',
  'not-passed': 'would not pass',
  'not-passed-today': 'would not pass',
  blocked: 'blocked',
  none: 'unknown',
}

export function affectedRows(
  affected: readonly AffectedChange[],
  columns: number,
): readonly string[] {
  return table(
    ['CHANGE', 'NOW', 'THEN', 'TITLE', 'WHY'],
    affected.map(({ change, ...outlook }) => [
      shortId(change.changeId),
      change.state,
      effectWords[outlook.effect],
      cut(escapeLine(change.title), Math.max(20, Math.floor(columns / 4))),
      escapeLine(reasonsText(outlook)),
    ]),
    { indent: 2 },
  )
}

function reasonsText({ why, obstacles, lost, notEvaluated }: Outlook): string {
  const reasons = [...new Set([why ?? [], obstacles].flat())].map(({ message }) =>
    plainWords(message),
  )
  if (why === undefined && lost.length > 0)
    reasons.unshift(`Loses the approval of ${lost.join(', ')}.`)
  if (notEvaluated.length > 0) reasons.push(`Not evaluated: ${notEvaluated.join(', ')}.`)
  return reasons.join(' ')
}
