/** `countersign redact` (docs/operating/redaction.md). */
import { isDeepStrictEqual } from 'node:util'
import { readGovernance } from '../../client/changes/governed-documents.js'
import type { Command } from 'commander'
import { isMember, pathOfChange, type Hex16 } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { redactedText } from '../../base/redacted.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import { findChangeId, type ChangeRequest } from '../../client/changes/index.js'
import type { HistoryView } from '../../domain/queries/index.js'
import { planRewriteOfPaths, type RewritePlan } from '../../tasks/file-sync/index.js'
import type { OpenSession } from '../command-module.js'
import type { Session } from '../session.js'
import { notSecretTextOption, ticketOption, type TextOptions } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { proposeAfterRewrites } from './propose-several.js'
import { requireFeature } from './require-feature.js'
import { thenWait, waitOption, type WaitOptions } from './wait.js'

const auditorsGroup = 'auditors'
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
        session.output.warn(
          "the content stays on the nodes' disks and in backups, and people may have copies. If it has a secret, replace that secret wherever it works.",
        )
        await warnOfCopies(session, changeId, written)
        await warnOfBackups(session)
        const { clusterId } = await session.cluster()
        return proposeAfterRewrites(session, requestOf(changeId, options), async (paths) =>
          warnOfValues(session, await planRewriteOfPaths(client, clusterId, paths)),
        )
      })
    })
}

function requestOf(changeId: Hex16, options: Options): ChangeRequest {
  const value = { paths: [pathOfChange(changeId)], people: [], groups: [auditorsGroup] }
  return {
    ops: [{ action: 'put', path: `/sys/readers/redacted-${changeId}`, value }],
    title: `Redact change ${shortId(changeId)}`,
    ...definedFields(options, ['reason', 'ticket']),
    asserts: [],
    dependsOn: [],
  }
}

function warnOfValues({ output }: Session, plan: RewritePlan): RewritePlan {
  if (plan.entries.length === 0) return plan
  const paths = firstFew(plan.entries, pathsShownMax, ({ path }) => path)
  output.warn(
    `the current values of ${escapeLine(paths)} stay readable, and are first written again. If one of them is the secret, stop here and replace it.`,
  )
  return plan
}

/** A value stays readable until every change that wrote it again is redacted, and `propose --private` makes such changes unasked. */
async function warnOfCopies(
  session: Session,
  changeId: Hex16,
  paths: readonly string[],
): Promise<void> {
  const client = await session.client()
  const histories = await mapInGroups(paths, async (path) => (await client.history(path)).value)
  const copies = histories.flatMap((writes) => copiesIn(writes, changeId))
  for (const id of new Set(copies.map((copy) => copy.changeId))) {
    const own = copies.filter((copy) => copy.changeId === id)
    const named = firstFew(own, pathsShownMax, ({ path }) => path)
    session.output.warn(
      `change ${shortId(id)} wrote the same value at ${escapeLine(named)}, which stays readable until you redact that change too: countersign redact ${shortId(id)}`,
    )
  }
}

/** Returns the writes next to the change's own that have its value, unless that is still current. The newest comes first. */
function copiesIn(writes: readonly HistoryView[], changeId: Hex16): readonly HistoryView[] {
  // A rollback has no author.
  const at = writes.findIndex((write) => write.changeId === changeId && write.author !== '')
  const { content } = writes[at] ?? {}
  if (content === undefined || content.kind === 'deleted') return []
  const differs = (write: HistoryView): boolean => !isDeepStrictEqual(write.content, content)
  const replacedAt = writes.slice(0, at).findLastIndex(differs)
  if (replacedAt < 0) return []
  const beganAt = writes.findIndex((write, place) => place > at && differs(write))
  return writes
    .slice(replacedAt + 1, beganAt < 0 ? undefined : beganAt)
    .filter(
      (write) => write.changeId !== changeId && write.author !== '' && write.title !== redactedText,
    )
}

/** A backup copies the whole audit log, which only auditors can do after a redaction. */
async function warnOfBackups({ client, cluster, output }: Session): Promise<void> {
  const { governed } = await readGovernance(await client(), (await cluster()).genesis)
  const { maintenance } = await (await client()).status()
  const stopped = (maintenance?.backups ?? [])
    .filter(({ person, maxAgeMs }) => maxAgeMs > 0 && !isMember(governed, auditorsGroup, person))
    .map(({ person }) => person)
  const hasGroup = governed.group(auditorsGroup) !== undefined
  if (hasGroup && stopped.length === 0) return
  const names = stopped.length === 0 ? 'NAME' : stopped.join(' ')
  const who =
    stopped.length === 0 ? 'all backups and monitors' : `the backups of ${stopped.join(', ')}`
  const add = `countersign person groups ${names} --${hasGroup ? 'join' : 'create'} ${auditorsGroup}`
  output.warn(
    escapeLine(
      `only the group ${auditorsGroup} can then read the audit log, so ${who} would stop. First run: ${add}`,
    ),
  )
}

const remarks = `
Once it is approved, nobody but the group auditors can read the values, title,
reason and comments of the change. Who approved it stays visible. Values of the
change that are still in use are proposed again first, and stay readable.`
