import { shortId } from '../../base/short-id.js'
import { WhatIf, type AffectedChange } from '../../client/changes/index.js'
import { outlookText } from '../../domain/changes/index.js'
import type { GovernanceSnapshot } from '../../domain/queries/index.js'
import type { Session } from '../session.js'
import { cut, table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'

export async function openWhatIf(
  session: Session,
  before: GovernanceSnapshot,
  after: GovernanceSnapshot,
): Promise<WhatIf> {
  const { clusterId } = await session.cluster()
  const nowMs = session.environment.wallMs()
  return new WhatIf(await session.client(), { clusterId, nowMs, before, after })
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
      escapeLine(outlookText(outlook)),
    ]),
    { indent: 2 },
  )
}
