import type { Command } from 'commander'
import { requestOf } from '../../client/index.js'
import {
  addChangeOptions,
  emergencyOption,
  readRequest,
  type ChangeOptions,
} from './change-options.js'
import { composeChange, mergeRequests, readChange } from '../../client/changes/index.js'
import { proposeChange } from './propose-change.js'
import { thenWait, waitOption, type WaitOptions } from './wait.js'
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
      let request = requested
      if (options.like !== undefined) {
        const { opened } = await readChange(session, client, options.like, { showsDiff: false })
        // Operations that are given replace those of the earlier change.
        request = mergeRequests(requestOf(opened, requested.ops.length > 0), requested)
      }
      await thenWait(session, options, (signing) =>
        proposeChange(signing, () => composeChange(client, request, author)),
      )
    })
}
