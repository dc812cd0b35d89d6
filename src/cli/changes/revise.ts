import type { Command } from 'commander'
import { isOpen, replacedBy } from '../../core/approval/index.js'
import { nextRevisionOf, requestOf } from '../../client/api/index.js'
import { addChangeOptions, readRequest, type ChangeOptions } from './change-options.js'
import {
  composeChange,
  composeRoutine,
  earlierTierOf,
  findChangeId,
  isReplaceable,
  mergeRequests,
  readChange,
  withLocalSecrets,
  type ChangeRequest,
  type ComposedChange,
} from '../../client/changes/index.js'
import { ratingAuthor } from './rating-author.js'
import type { OpenSession } from '../command-module.js'
import { failure } from '../../base/failures.js'
import { checkCodes, codeOption } from './fingerprints.js'
import { proposeChange } from './propose-change.js'
import { offeringToSeal } from '../sealing/offer-to-seal.js'
import { proposeAgainText } from '../present/state.js'

type Options = ChangeOptions & { readonly auto?: true; readonly code?: readonly string[] }

export function define(command: Command, open: OpenSession): void {
  addChangeOptions(command.argument('<change>', 'change id or a prefix of it'))
    .option('--auto', 'activate automatically after approval; undoes --manual')
    .addOption(codeOption())
    .addHelpText('after', remarks)
    .action(async (text: string, options: Options) => {
      const session = open()
      const author = await ratingAuthor(session)
      const { clusterId, person } = author
      const client = await session.client()
      const changeId = await findChangeId(client, text)
      const given = await readRequest({ ...options, like: changeId }, session)

      async function compose(requested: ChangeRequest): Promise<ComposedChange> {
        const found = await readChange(session, client, changeId, {
          asker: person,
          showsDiff: false,
        })
        const { change, opened } = found
        if (!isOpen(change)) {
          throw failure(
            'NOT_OPEN',
            `The change is ${change.state}. Only an open change can be revised.`,
            proposeAgainText(change),
            { changeId },
          )
        }
        checkCodes([found], options.code ?? [])
        const replaces = replacedBy(opened.body)
        const imported = withLocalSecrets(change, opened, requested.ops)
        const merged = {
          ...(replaces !== undefined && (await isReplaceable(client, replaces)) && { replaces }),
          ...mergeRequests(requestOf(opened, requested.ops.length > 0 && !imported), requested),
          ...imported,
          ...earlierTierOf(change),
          ...(change.kind === 'emergency' && { emergency: true as const }),
        }
        const composed = await (imported ? composeChange : composeRoutine)(
          client,
          options.auto === true ? { ...merged, activate: 'auto' } : merged,
          author,
          nextRevisionOf(change, { clusterId }),
        )
        return { ...composed, previous: opened }
      }

      await offeringToSeal(session, given, (settled) =>
        proposeChange(session, () => compose(settled)),
      )
    })
}

const remarks = `
--set, --delete and --file replace all operations of the change. Without them,
the operations stay and are based on the current values. Title, reason, ticket
and the rest stay unless you give new ones. Stages are extended to what the rules
require for the change's risk. --for ever removes the end of a temporary change.
Only the change's authors can revise it. Others use \`countersign propose --like\`.
If a change from another cluster waits for a secret, anybody who may propose it
can add that with --seal. Its other operations stay.
Approvals do not carry over: everybody must approve the new revision.
--fingerprint makes sure that you revise the revision that you have read.`
