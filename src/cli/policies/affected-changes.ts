import type { Refusal } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import type { ChangesQuery, CountersignClient } from '../../client/index.js'
import { plainWords, type Outlook } from '../../client/review/index.js'
import type { ChangeView } from '../../queries/index.js'
import type { Session } from '../session.js'
import { cut, table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'

export interface AffectedChange {
  readonly change: ChangeView
  readonly effect: Outlook['effect'] | 'not-passed'
  readonly why?: Refusal
  readonly lost: readonly string[]
}

export async function readChanges(
  { output }: Session,
  client: CountersignClient,
  query: ChangesQuery,
): Promise<ChangeView[]> {
  const { value: listed } = await client.listChanges(query)
  const changes: ChangeView[] = []
  // Read one change at a time, to keep the load on the cluster low.
  for (const { changeId } of listed) {
    output.progress(`read ${changes.length} of ${listed.length} changes`)
    changes.push((await client.getChange(changeId)).value)
  }
  return changes
}

export function affectedJson({ change, effect, why, lost }: AffectedChange): object {
  const { changeId, title, author, state, openedAt } = change
  return { changeId, title, author, state, openedAt, effect, why: why ?? null, lost }
}

const effectWords: Readonly<Record<AffectedChange['effect'], string>> = {
  voided: 'VOIDED',
  rejected: 'REJECTED',
  reopened: 'OPEN again',
  'approvals-lost': 'loses approvals',
  'not-passed': 'would not pass',
  none: 'unchanged',
}

export function affectedRows(
  affected: readonly AffectedChange[],
  columns: number,
): readonly string[] {
  return table(
    ['CHANGE', 'NOW', 'THEN', 'TITLE', 'WHY'],
    affected.map(({ change, effect, why, lost }) => [
      shortId(change.changeId),
      change.state,
      effectWords[effect],
      cut(escapeLine(change.title), Math.max(20, Math.floor(columns / 4))),
      escapeLine(plainWords(why?.message ?? `Loses the approval of ${lost.join(', ')}.`)),
    ]),
    { indent: 2 },
  )
}
