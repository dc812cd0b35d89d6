import type { Command } from 'commander'
import { requestOf, type CountersignClient } from '../../client/index.js'
import {
  addChangeOptions,
  emergencyOption,
  readRequest,
  type ChangeOptions,
} from './change-options.js'
import {
  composeChange,
  mergeRequests,
  readChange,
  type ChangeRequest,
} from '../../client/changes/index.js'
import { proposeChange } from './propose-change.js'
import { thenWait, waitOption, type WaitOptions } from './wait.js'
import type { Session } from '../session.js'
import { ratingAuthor } from './rating-author.js'
import type { OpenSession } from '../command-module.js'

export function define(command: Command, open: OpenSession): void {
  addChangeOptions(command)
    .addOption(emergencyOption)
    .option('--like <change>', 'copy an earlier change, based on the current values')
    .option(...waitOption())
    .action(async (options: ChangeOptions & WaitOptions & { readonly like?: string }) => {
      const session = open()
      const author = await ratingAuthor(session)
      const client = await session.client()
      const requested = await readRequest(options, session)
      const request =
        options.like === undefined
          ? requested
          : mergeRequests(await requestLike(session, client, options.like, requested), requested)
      await thenWait(session, options, (signing) =>
        proposeChange(signing, () => composeChange(client, request, author)),
      )
    })
}

/** Returns the request of an earlier change, without its operations if `requested` has its own. */
async function requestLike(
  session: Session,
  client: CountersignClient,
  text: string,
  requested: ChangeRequest,
): Promise<ChangeRequest> {
  const { opened } = await readChange(session, client, text, { showsDiff: false })
  return requestOf(opened, requested.ops.length > 0)
}
