/** `countersign redact` (docs/operating/redaction.md). */
import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { failure } from '../../base/failures.js'
import { covers } from '../../base/prefixes.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import {
  checkRedactable,
  copyText,
  findChangeId,
  findCopies,
  findKept,
  findStoppedBackups,
  remainsText,
  requestOfRedaction,
  type Copies,
} from '../../client/changes/index.js'
import { planRewriteOfPaths } from '../../tasks/file-sync/index.js'
import type { OpenSession } from '../command-module.js'
import { mayAsk, type Session } from '../session.js'
import { gather, ticketOption, type TextOptions } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { proposeAfterRewrites } from './propose-several.js'
import { thenWait, waitOption, type WaitOptions } from './wait.js'
import { requireLevel } from '../../client/api/internal.js'

const pathsShownMax = 10

type Options = Pick<TextOptions, 'ticket' | 'notSecret'> & WaitOptions & { readonly reason: string }

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'change id or a prefix of it')
    .requiredOption('--reason <text>', 'why it is redacted; everybody can read that')
    .option(...ticketOption)
    .option(
      '--not-secret <path>',
      'this value of the change is still in use, and may stay readable; also takes a prefix, and the word reason; repeatable',
      gather,
    )
    .option(...waitOption())
    .addHelpText('after', remarks)
    .action(async (text: string, options: Options) => {
      await thenWait(open(), options, async (session) => {
        const client = await session.client()
        await requireLevel(client)
        const changeId = await findChangeId(client, text)
        // This fails if the change is redacted already, and says by whom.
        const { value: change } = await client.getChange(changeId)
        checkRedactable(change)
        const { clusterId } = await session.cluster()
        session.output.warn(remainsText)
        warnOfCopies(session, await findCopies(client, change, clusterId))
        await warnOfBackups(session)
        const request = {
          ...requestOfRedaction(changeId),
          ...definedFields(options, ['reason', 'ticket']),
        }
        return proposeAfterRewrites(session, request, async (paths) => {
          const plan = await planRewriteOfPaths(client, clusterId, paths)
          const kept = findKept(change, clusterId, plan.entries)
          await confirmKept(session, kept, options.notSecret ?? [])
          return plan
        })
      })
    })
}

/** `--yes` does not cover this, because a secret that is written again needs a further redaction. */
async function confirmKept(
  session: Session,
  kept: readonly string[],
  notSecret: readonly string[],
): Promise<void> {
  const unclear = kept.filter((path) => !covers(notSecret, path))
  if (unclear.length === 0) return
  const text = `The change's values at ${firstFew(unclear, pathsShownMax)} are still in use. They would be copied into a new change, and stay readable.`
  if (mayAsk(session)) {
    session.output.note(escapeLine(text))
    const answer = await session.environment.ask('May all of them stay readable? [y/N] ')
    if (/^y(es)?$/i.test(answer?.trim() ?? '')) return
  }
  throw failure(
    'SPLITS_CHANGE',
    `${text} Nothing was proposed.`,
    'First replace the value that you want to hide. For the others, add --not-secret with their path, or a prefix that ends with "/".',
    { paths: unclear },
  )
}

function warnOfCopies({ output }: Session, { found, gap }: Copies): void {
  for (const copy of found) {
    const id = shortId(copy.changeId)
    output.warn(
      `change ${id} ${escapeLine(copyText(copy))}. If that is what you want to hide, redact it too: countersign redact ${id}`,
    )
  }
  if (gap !== undefined) output.warn(gap)
}

async function warnOfBackups({ client, output }: Session): Promise<void> {
  const { maintenance } = await (await client()).status()
  const stopped = await findStoppedBackups(await client(), maintenance?.backups ?? [])
  if (stopped === undefined) return
  const { text, group, hasGroup, people } = stopped
  const names = people.length === 0 ? 'NAME' : people.join(' ')
  const add = `countersign person groups ${names} --${hasGroup ? 'join' : 'create'} ${group}`
  output.warn(escapeLine(`${text} First run: ${add}`))
}

const remarks = `
Once it is approved, nobody but the group auditors can read the values, title,
reason and comments of the change. Who approved it stays visible. Values of the
change that are still in use are proposed again first, and stay readable. You are
asked about them, and --yes does not answer that.`
