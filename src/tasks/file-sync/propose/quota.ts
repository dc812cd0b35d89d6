/** An import that needs more changes than its author may have open is proposed in several runs. */
import { openStates } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { AuthorAccess } from '../../../client/changes/index.js'
import type { CountersignClient } from '../../../client/api/index.js'

export interface Quota {
  /** Open changes that one person may have. */
  readonly most: number
  /** How many more the author may open. */
  readonly room: number
}

/** `withdrawing` counts the author's open changes that the import withdraws first. */
export async function readQuota(
  access: AuthorAccess,
  client: CountersignClient,
  withdrawing: number,
): Promise<Quota> {
  const { genesis } = await access.cluster()
  const { person } = await access.author()
  const { value: open } = await client.listChanges({ author: person, states: openStates })
  const most = genesis.limits.openChangesPerPerson
  return { most, room: Math.max(0, most - open.length + withdrawing) }
}

export const quotaNext =
  'Have your open changes approved: `countersign changes --open` lists them, and `countersign approve` takes many at once.'

export const resumeNext = 'Then run the import again: it continues where it stopped.'

export function quotaUsedUp({ most, room }: Quota, changes: number): CountersignError {
  return new CountersignError(
    'QUOTA_EXCEEDED',
    `The import is not complete: you may have ${most} open changes. (${room} of ${changes} changes are proposed)`,
    { details: { next: `${quotaNext} ${resumeNext}` } },
  )
}
