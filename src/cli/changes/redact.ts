/** `countersign redact` (docs/operating/redaction.md). */
import type { Command } from 'commander'
import type { Hex16 } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import {
  findChangeId,
  findCopies,
  findStoppedBackups,
  remainsText,
  requestOfRedaction,
} from '../../client/changes/index.js'
import { planRewriteOfPaths, type RewritePlan } from '../../tasks/file-sync/index.js'
import type { OpenSession } from '../command-module.js'
import type { Session } from '../session.js'
import { notSecretTextOption, ticketOption, type TextOptions } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { proposeAfterRewrites } from './propose-several.js'
import { requireFeature } from './require-feature.js'
import { thenWait, waitOption, type WaitOptions } from './wait.js'

const pathsShownMax = 10

type Options = Pick<TextOptions, 'ticket'> & WaitOptions & { readonly reason: string }

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'change id or a prefix of it')
    .requiredOption('--reason <text>', 'why it is redacted; everybody can read that')
    .option(...ticketOption)
    .option(...notSecretTextOption)
    .option(...waitOption())
    .addHelpText('after', remarks)
    .action(async (text: string, options: Options) => {
      await thenWait(open(), options, async (session) => {
        const client = await session.client()
        await requireFeature(client, 'redactions', 'A redaction')
        const changeId = await findChangeId(client, text)
        // This fails if the change is redacted already, and says by whom.
        const { paths: written } = (await client.getChange(changeId)).value
        session.output.warn(remainsText)
        await warnOfCopies(session, changeId, written)
        await warnOfBackups(session)
        const { clusterId } = await session.cluster()
        const request = {
          ...requestOfRedaction(changeId),
          ...definedFields(options, ['reason', 'ticket']),
        }
        return proposeAfterRewrites(session, request, async (paths) =>
          warnOfValues(session, await planRewriteOfPaths(client, clusterId, paths)),
        )
      })
    })
}

function warnOfValues({ output }: Session, plan: RewritePlan): RewritePlan {
  if (plan.entries.length === 0) return plan
  const paths = firstFew(plan.entries, pathsShownMax, ({ path }) => path)
  output.warn(
    `the current values of ${escapeLine(paths)} stay readable, and are first written again. If one of them is the secret, stop here and replace it.`,
  )
  return plan
}

async function warnOfCopies(
  { client, output }: Session,
  changeId: Hex16,
  written: readonly string[],
): Promise<void> {
  for (const copy of await findCopies(await client(), changeId, written)) {
    const [id, named] = [shortId(copy.changeId), firstFew(copy.paths, pathsShownMax)]
    output.warn(
      `change ${id} wrote the same value at ${escapeLine(named)}, which stays readable until you redact that change too: countersign redact ${id}`,
    )
  }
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
change that are still in use are proposed again first, and stay readable.`
