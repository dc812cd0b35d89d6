import { Option, type Command } from 'commander'
import { requestOf } from '../../client/index.js'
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
  Reasons,
  rebaseLayouts,
} from '../../client/changes/index.js'
import { proposeChange } from './propose-change.js'
import { thenWait, waitOption, type WaitOptions } from './wait.js'
import { ratingAuthor } from './rating-author.js'
import type { OpenSession } from '../command-module.js'
import { shortId } from '../../base/short-id.js'
import { escapeLine, objectionIn, withReason } from '../../client/review/index.js'
import type { ChangeView } from '../../queries/index.js'
import type { Session } from '../session.js'
import { gather } from '../shared-options.js'
import { proposeByReaders, proposeRewrite } from './propose-several.js'

interface ProposeOptions extends ChangeOptions, WaitOptions {
  readonly like?: string
  readonly then?: string
  readonly rewrite?: readonly string[]
}

export function define(command: Command, open: OpenSession): void {
  addChangeOptions(command)
    .addOption(emergencyOption)
    .option('--like <change>', 'copy an earlier change, based on the current values')
    .option(
      '--rewrite <prefix>',
      'write the current values again, one change for each set of readers; repeatable',
      gather,
    )
    .addOption(
      new Option(
        '--then <prefix>',
        'also propose the values under this prefix, where they follow once they have stood',
      ).conflicts(['extend', 'rewrite', 'promote']),
    )
    .option(...waitOption())
    .action(async (options: ProposeOptions) => {
      const session = open()
      const author = await ratingAuthor(session)
      const client = await session.client()
      const requested = await readRequest(options, session)
      let request = requested
      if (options.like !== undefined) {
        const { change, opened } = await readChange(session, client, options.like, {
          showsDiff: false,
        })
        await warnOfObjection(session, change)
        // Operations that are given replace those of the earlier change.
        const copy = requestOf(opened, requested.ops.length > 0)
        const ops = await rebaseLayouts(client, opened.body, copy.ops)
        request = mergeRequests({ ...copy, ops }, requested)
      }
      await thenWait(session, options, async (signing) => {
        if (options.then !== undefined) {
          // Imported lazily, because it loads the gate.
          const { proposeLinked } = await import('./propose-linked.js')
          return proposeLinked(signing, request, options.then)
        }
        if (options.rewrite !== undefined) return proposeRewrite(signing, request, options.rewrite)
        if (options.promote !== undefined) return proposeByReaders(signing, request, options.title)
        return proposeChange(signing, () => composeChange(client, request, author))
      })
    })
}

/** The copy gets the reason for a change, so its author should also see the reason against it. */
async function warnOfObjection(
  { client, cluster, output }: Session,
  change: ChangeView,
): Promise<void> {
  const objection = objectionIn(change)
  if (objection?.kind === 'rejected') output.warn(escapeLine(objection.text))
  if (change.state !== 'ROLLED_BACK') return
  const reasons = new Reasons(await client(), (await cluster()).clusterId)
  const { rollbackReason } = await reasons.ofChange(change.changeId)
  output.warn(
    escapeLine(withReason(`Change ${shortId(change.changeId)} was rolled back.`, rollbackReason)),
  )
}
