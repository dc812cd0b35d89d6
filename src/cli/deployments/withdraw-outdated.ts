/** Withdraws a change that a newer proposal, or the end of its first change, has made pointless. */
import type { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { withdrawOwn } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { plainWords } from '../../domain/wording/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { accessOf } from '../access.js'
import { createLog } from '../output.js'
import { decisionQuestion } from '../present/review.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

/** Asks first. Returns false if it has not withdrawn the change. */
export function withdrawOutdated(
  session: Session,
  client: CountersignClient,
  change: ChangeView,
  comment: string,
): Promise<boolean> {
  return withdrawOwn(accessOf(session), client, change, {
    comment,
    confirm: () => session.confirm(decisionQuestion('withdraw', [{ title: change.title }])),
    onLeftOpen: leftOpenNotice(session),
  })
}

export function leftOpenNotice(
  session: Session,
): (changeId: string, error: CountersignError) => void {
  return (changeId, { message }) => {
    const id = shortId(changeId)
    createLog(session).note(
      `Change ${id} is out of date, and still open. ${escapeLine(plainWords(message))} To close it: countersign withdraw ${id}`,
    )
  }
}
