/** Withdraws a change of an earlier import that no longer matches the files. */
import { isOpen } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { composeAction, signAsync, type CountersignClient } from '../../client/index.js'
import { isDrillFolder, refuseProductionChange } from '../../client/changes/index.js'
import type { Session } from '../session.js'
import { isUntouched, type EarlierChange } from '../../client/import/index.js'

export async function withdrawOutdated(
  session: Session,
  client: CountersignClient,
  { change, opened }: EarlierChange,
): Promise<void> {
  const { value: now } = await client.getChange(change.changeId)
  if (isOpen(now) && !isUntouched(now)) {
    throw new CountersignError(
      'WRONG_REVISION',
      `Change ${shortId(change.changeId)} has approvals now.`,
    )
  }
  if (isDrillFolder(await session.cluster())) refuseProductionChange(opened.body)
  const { signer } = await session.signer()
  const message = composeAction({
    ...(await session.author()),
    notAfter: await client.notAfter(),
    action: 'withdraw',
    change,
    contentDigest: opened.contentDigest,
    comment: 'The imported files have changed since.',
  })
  await client.withdraw(await signAsync(message, signer))
}
