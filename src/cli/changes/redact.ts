/** `countersign redact` (docs/operating/redaction.md). */
import { randomBytes } from 'node:crypto'
import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { badInput, failure, usage } from '../../base/failures.js'
import { covers } from '../../base/prefixes.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import {
  checkRedactable,
  composeChange,
  copyText,
  findChangeId,
  searchCopies,
  findKept,
  findStoppedBackups,
  onBaseOf,
  previewMessage,
  remainsText,
  requestOfRedaction,
  type ChangeRequest,
  type RedactedCopies,
} from '../../client/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import {
  partsOfRedaction,
  placesToRewrite,
  planRewriteOfPaths,
  refuseHeldBack,
} from '../../tasks/file-sync/index.js'
import type { OpenSession } from '../command-module.js'
import { mayAsk, type Session } from '../session.js'
import { gather, ticketOption, type TextOptions } from '../shared-options.js'
import { approveAllLine } from '../standing/renew.js'
import { escapeLine } from '../terminal-text.js'
import { readRequest, type ChangeOptions } from './change-options.js'
import { composeRewrite, proposeEach } from './propose-several.js'
import { ratingAuthor } from './rating-author.js'
import { thenWait, waitOption, type Awaited, type WaitOptions } from './wait.js'
import { requireLevel } from '../../client/api/internal.js'

const pathsShownMax = 10

type Options = Pick<TextOptions, 'ticket' | 'notSecret'> &
  Pick<ChangeOptions, 'seal' | 'for' | 'set' | 'delete'> &
  WaitOptions & { readonly reason: string }

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'change id or a prefix of it')
    .requiredOption('--reason <text>', 'why it is redacted; everybody can read that')
    .option(
      '--seal <path[=file]>',
      'first replace a value by a new secret; from a file, stdin (-) or a hidden prompt',
      gather,
    )
    .option(
      '--for <service>',
      'with --seal, a service that can read it (default: that of the path); repeatable',
      gather,
    )
    .option('--set <path=value>', 'first replace a value by a plain one', gather)
    .option('--delete <path>', 'first delete a value', gather)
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
        session.output.warn(remainsText)
        warnOfCopies(session, await searchCopies(client, changeId))
        await warnOfBackups(session)
        const request = {
          ...requestOfRedaction(changeId),
          ...definedFields(options, ['reason', 'ticket']),
        }
        return proposeParts(session, change, request, options)
      })
    })
}

async function proposeParts(
  session: Session,
  change: ChangeView,
  redaction: ChangeRequest,
  options: Options,
): Promise<readonly Awaited[]> {
  const client = await session.client()
  const { clusterId } = await session.cluster()
  const author = await ratingAuthor(session)
  const needed = await findNeeded(session, redaction)
  const replacement = await readReplacement(session, change, options)
  const replaced = new Set(replacement?.ops.map(({ path }) => path))
  const staying = needed.filter((path) => !replaced.has(path))
  const plan = await planRewriteOfPaths(client, clusterId, staying)
  await confirmKept(session, findKept(change, clusterId, plan.entries), options.notSecret ?? [])
  await refuseHeldBack(client, plan)
  for (const remark of plan.remarks) session.output.warn(escapeLine(remark))
  // A value that is written meanwhile must make its rewrite stale, and not be undone by it.
  const base = onBaseOf(plan.entries, null, client)
  const parts = partsOfRedaction(redaction, replacement, plan, randomBytes(8).toString('hex'))
  const proposed = await proposeEach(
    session,
    parts,
    async ({ kind, request }) =>
      kind === 'rewrite'
        ? { ...(await composeRewrite(session, base, request)), isRewrite: true }
        : composeChange(client, request, author),
    ({ request }) => request.dependsOn.length > 0,
  )
  const ids = proposed.map(({ changeId }) => changeId)
  if (ids.length > 1) session.output.note(approveAllLine(session, ids))
  return proposed
}

/** Returns the paths at which readers still need the change. Any other refusal comes now, before a first part is signed. */
async function findNeeded(session: Session, redaction: ChangeRequest): Promise<readonly string[]> {
  const client = await session.client()
  const { signer } = await session.signer()
  const { message } = await composeChange(client, redaction, await ratingAuthor(session))
  const { result } = await previewMessage(client, message, signer)
  if (result.kind !== 'refused') return []
  const paths = placesToRewrite(result.refusal)
  if (paths.length === 0) throw CountersignError.fromRefusal(result.refusal)
  return paths
}

async function readReplacement(
  session: Session,
  change: ChangeView,
  options: Options,
): Promise<ChangeRequest | undefined> {
  const given = definedFields(options, ['seal', 'for', 'set', 'delete'])
  if (Object.keys(given).length === 0) return undefined
  const notSecret = (options.notSecret ?? []).filter((path) =>
    options.set?.some((text) => text.startsWith(`${path}=`)),
  )
  const request = await readRequest({ ...given, notSecret }, session)
  if (request.lasts !== undefined || request.ops.length === 0)
    throw usage('Here --for names a service that can read the secret of --seal.')
  const entries = request.ops.flatMap((op) =>
    'value' in op ? { path: op.path, content: { kind: 'value', value: op.value } as const } : [],
  )
  const same = findKept(change, (await session.cluster()).clusterId, entries)
  if (same.length > 0) {
    throw badInput(
      `The new value of ${firstFew(same, pathsShownMax)} is the one that is to be hidden.`,
      'Give another value. Nothing was proposed.',
    )
  }
  return request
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
    'Replace the value that you want to hide: add --seal PATH, --set PATH=VALUE or --delete PATH. For the others, add --not-secret with their path, or a prefix that ends with "/".',
    { paths: unclear },
  )
}

function warnOfCopies({ output }: Session, { found, gap }: RedactedCopies): void {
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
  // The services that make backups are no auditors, so a new group needs a human too.
  const names = [...(hasGroup ? [] : ['PERSON']), ...people].join(' ')
  const add = `countersign person groups ${names} --${hasGroup ? 'join' : 'create'} ${group}`
  output.warn(escapeLine(`${text} First run: ${add}`))
}

const remarks = `
Once it is approved, nobody but the group auditors can read the values, title,
reason and comments of the change. Who approved it stays visible. Values of the
change that are still in use, and that you do not replace, are proposed again and
stay readable. You are asked about them, and --yes does not answer that. All is
approved in one round, and the redaction takes effect last.`
