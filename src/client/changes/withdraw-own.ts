/** Withdraws a change of the author that has become pointless. */
import { isOpen } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { composeAction, signAsync, type CountersignClient } from '../api/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { AuthorAccess } from './author-access.js'

interface Withdrawal {
  readonly comment: string
  /** Rejects if the author wants to keep the change. */
  readonly confirm?: () => Promise<void>
  readonly onLeftOpen: (changeId: string, error: CountersignError) => void
}

/** Returns false if it has not withdrawn the change. That must not fail the job, whose own proposal stands. */
export async function withdrawOwn(
  access: AuthorAccess,
  client: CountersignClient,
  { changeId, author, sponsor }: ChangeView,
  { comment, confirm, onLeftOpen }: Withdrawal,
): Promise<boolean> {
  try {
    const own = await access.author()
    if (own.person !== author) return false
    // Only an agent has a sponsor, and it is never prompted.
    if (sponsor === undefined) await confirm?.()
    const { value: change } = await client.getChange(changeId, { asker: author })
    // Withdrawing a temporary change that has become active would end it.
    if (!isOpen(change)) return false
    const notAfter = await client.notAfter()
    const message = composeAction({ ...own, notAfter, change, comment, action: 'withdraw' })
    await client.withdraw(await signAsync(message, (await access.signer()).signer))
    return true
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
    if (thrown.code === 'NOT_OPEN') return false
    onLeftOpen(changeId, thrown)
    return false
  }
}
