/** Withdraws a change that a newer proposal, or the end of its first change, has made pointless. */
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { composeAction, signAsync, type CountersignClient } from '../../client/index.js'
import { plainWords } from '../../review/index.js'
import type { ChangeView } from '../../queries/index.js'
import { createLog } from '../output.js'
import { decisionQuestion } from '../present/review.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { isOpen } from '../../approval/index.js'

/** Returns false if it has not withdrawn the change. That must not fail the job, whose own proposal stands. */
export async function withdrawOutdated(
  session: Session,
  client: CountersignClient,
  { changeId, author, sponsor, title }: ChangeView,
  comment: string,
): Promise<boolean> {
  try {
    const own = await session.author()
    if (own.person !== author) return false
    // Only an agent has a sponsor, and it is never prompted.
    if (sponsor === undefined) await session.confirm(decisionQuestion('withdraw', [{ title }]))
    const { value: change } = await client.getChange(changeId, { asker: author })
    // Withdrawing a temporary change that has become active would end it.
    if (!isOpen(change)) return false
    const notAfter = await client.notAfter()
    const message = composeAction({ ...own, notAfter, change, comment, action: 'withdraw' })
    await client.withdraw(await signAsync(message, (await session.signer()).signer))
    return true
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
    if (thrown.code === 'NOT_OPEN') return false
    const id = shortId(changeId)
    createLog(session.environment).note(
      `Change ${id} is out of date, and still open. ${escapeLine(plainWords(thrown.message))} To close it: countersign withdraw ${id}`,
    )
    return false
  }
}
