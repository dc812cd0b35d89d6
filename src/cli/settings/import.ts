import type { Command } from 'commander'
import { isOfDrill, isOpen, limits, restoreId } from '../../approval/index.js'
import {
  recipientsOf,
  signAsync,
  composeAction,
  type CountersignClient,
} from '../../client/index.js'
import { CountersignError, type ErrorCode } from '../../base/errors.js'
import { shortCode } from '../../signing/index.js'
import type { DiffView } from '../../state-machine/index.js'
import {
  explainUnsatisfiable,
  lookUpRequesters,
  requestedByOption,
  requestersOf,
} from '../changes/requesters.js'
import { thenWait, waitOption, type Awaited, type WaitOptions } from '../changes/wait.js'
import type { OpenSession } from '../command-module.js'
import { usage } from '../../base/failures.js'
import { explain } from '../failure-text.js'
import { countOption, gather } from '../shared-options.js'
import { refuseProductionChange, verifiedDiff, isDrillFolder } from '../../client/changes/index.js'
import { diffLines, namesOf } from '../present/diff.js'
import { plainJson } from '../present/plain-json.js'
import { decisionQuestion, proposalQuestion, signatoryLines } from '../present/review.js'
import type { Session } from '../session.js'
import {
  leftOutLines,
  maskSecrets,
  pathsWithSecrets,
  planImport,
  readSettings,
  secretLines,
  sourceOf,
  isUntouched,
  type EarlierChange,
  type ImportPlan,
  type ImportRequest,
  type LeftOut,
  type Placing,
} from '../../client/import/index.js'
import {
  quotaLines,
  quotaNext,
  quotaUsedUp,
  readQuota,
  resumeNext,
  type Quota,
} from './import-quota.js'
import { addPlacingOptions, placingOf } from './placing-options.js'
import {
  onBaseOf,
  prepareChanges,
  splitDifferences,
  type PreparedChange,
} from './prepare-changes.js'
import { escapeLine } from '../terminal-text.js'
import { shortId } from '../../base/short-id.js'
import { limitRemarks } from '../present/content.js'

interface Options extends Placing, WaitOptions {
  readonly prune?: true
  readonly sealSecrets?: readonly string[]
  readonly perChange: number
  readonly title?: string
  readonly reason?: string
  readonly model?: string
  readonly requestedBy?: readonly string[]
  readonly dryRun?: true
}

export function define(command: Command, open: OpenSession): void {
  addPlacingOptions(command)
    .option('--prune', 'also delete paths under the prefix that are in no file')
    .option(
      '--seal-secrets <service>',
      'seal the secrets in the files, so that only this service can read them; repeatable',
      gather,
    )
    .option(
      '--per-change <n>',
      'maximum number of paths in one change, up to 256',
      countOption,
      100,
    )
    .option('--title <text>', 'title of the changes (default: "Import <place>")')
    .option('--reason <text>', 'why the changes are needed; stored with each')
    .option('--model <name>', 'for agents: what wrote the files, e.g. "terraform 1.9"')
    .option(...requestedByOption)
    .option('--dry-run', 'only show what would be proposed')
    .option(...waitOption('all reporting units run the values'))
    .addHelpText('after', remarks)
    .action(async (place: string, options: Options) => {
      const session = open()
      const { output } = session
      if (options.perChange > limits.opsMax) {
        throw usage(`--per-change is at most ${limits.opsMax}.`)
      }
      if (options.dryRun === true && options.wait !== undefined) {
        throw usage('--dry-run proposes nothing to wait for.', 'Leave out --wait or --dry-run.')
      }
      const placing = placingOf(options)
      const requesters = requestersOf(session, options.requestedBy)
      output.progress('reading the files and the active values ...')
      const resolved = session.resolve(place)
      const leftOut: LeftOut[] = []
      const settings = await readSettings(resolved, placing, leftOut)
      output.note(...leftOutLines(leftOut))
      const author = await session.author()
      const client = await session.client()
      const services = [...new Set(options.sealSecrets)]
      const request: ImportRequest = {
        settings,
        leftOut,
        author,
        prune: options.prune === true,
        origin: { below: placing.below, source: sourceOf(place, resolved) },
        sealFor: services.length === 0 ? [] : await recipientsOf(client, services),
      }
      const done: ImportProgress = { changes: [], withdrawn: [] }
      const asked = await lookUpRequesters(session, client, requesters)
      output.note(...asked.caveats.map(escapeLine))
      const reason = [options.reason ?? [], asked.caveats].flat().join('\n')
      const named = {
        ...options,
        title: options.title ?? `Import ${place}`,
        requestedBy: asked.requestedBy,
        ...(reason !== '' && { reason }),
      }
      await thenWait(session, options, async (signing) => {
        for (let round = 1; ; round += 1) {
          try {
            const plan = await importOnce(signing, client, { request, options: named, done })
            return options.wait === undefined ? [] : await awaitedOf(client, plan, done)
          } catch (thrown) {
            const error = explainUnsatisfiable(thrown, asked)
            if (!conflictCodes.has(error.code) || round === roundsMax) throw error
            const why = escapeLine(explain(error).message)
            output.note('', `Something changed in the meantime: ${why}`, 'Comparing again.', '')
          }
        }
      })
    })
}

const remarks = `
Only differences are proposed. Values that already wait for approval are skipped, so you can run an interrupted
import again.
If the files have changed since an earlier import, its outdated changes are withdrawn, unless they have approvals.
Sealed values are never changed, not even with --prune.`

/** Errors that mean a concurrent write, decision or proposal between the comparison and the signature. */
const conflictCodes: ReadonlySet<ErrorCode> = new Set([
  'STALE_BASE',
  'ASSERT_FAILED',
  'WRONG_REVISION',
  'CONTENT_MISMATCH',
  'NOT_OPEN',
])
const roundsMax = 5

/** The work done so far, accumulated across retries. */
interface ImportProgress {
  readonly changes: ProposedChange[]
  readonly withdrawn: EarlierChange[]
}

interface Task {
  readonly request: ImportRequest
  readonly options: Options & { readonly title: string }
  readonly done: ImportProgress
}

async function importOnce(
  session: Session,
  client: CountersignClient,
  task: Task,
): Promise<ImportPlan> {
  const { output } = session
  const { request, options, done } = task
  const { plan, prepared, differences, secrets, quota, needed } = await prepare(
    session,
    client,
    task,
  )
  const { overtaken } = plan
  const writers = new Map(plan.entries.map(({ path, changeId }) => [path, changeId]))
  const verified = await verifiedDiff(session, { diff: differences, base: differences, writers })
  const shown = maskSecrets(verified, secrets)
  const result = (): object => ({
    below: request.origin.below,
    same: plan.same,
    waiting: plan.waiting,
    differences: plainJson(shown),
    changes: done.changes,
    leftOut: request.leftOut.map(({ file, why }) => ({ file, why })),
    kept: plan.kept,
    sealed: plan.sealed,
    sealedWaiting: plan.sealedWaiting,
    secrets: [...secrets],
    overtaken: [...new Set([...done.withdrawn, ...overtaken])].map(titled),
    rivals: plan.rivals.map(titled),
  })
  const sheet = (style: typeof output.style): string[] => [
    ...diffLines(shown, style),
    '',
    ...prepared.flatMap((each) => each.remarks),
    ...secretLines(secrets),
    ...quotaLines(quota, needed),
  ]
  const nothing =
    plan.waiting === 0
      ? `nothing to propose: ${plan.same} paths already match the files`
      : `nothing to propose: ${plan.waiting} paths wait for approval already`

  output.note(...planLines(plan))
  const hasWork = prepared.length + overtaken.length > 0
  if (options.dryRun === true || !hasWork) {
    output.result(result(), () => [
      ...(prepared.length > 0 ? sheet(output.style) : done.changes.length > 0 ? [] : [nothing]),
      ...doneLines(done),
    ])
    return plan
  }
  const [first] = prepared
  if (first !== undefined) {
    const { name } = await session.cluster()
    // Only the first change's signer line is shown. If that one is for a restore drill, all others must be too.
    if (isOfDrill(first.message.body))
      for (const { message } of prepared) refuseProductionChange(message.body)
    output.note(...sheet(output.remarkStyle), '', ...signatoryLines(first.message.body, name), '')
  }
  const titles = overtaken.map(({ change: { title } }) => ({ title }))
  await session.confirm(
    prepared.length > 0 ? proposalQuestion(prepared) : decisionQuestion('withdraw', titles),
  )
  for (const each of overtaken) {
    await withdrawOutdated(session, client, each)
    done.withdrawn.push(each)
  }
  await proposeAll(session, client, prepared, done.changes)
  if (session.options.yes === true && prepared.length > 0) {
    await withdrawOlderRuns(session, client, { request, done })
  }
  if (prepared.length < needed) {
    output.note(...doneLines(done))
    throw quotaUsedUp(quota, needed)
  }
  output.result(result(), () => [...(done.changes.length > 0 ? [] : [nothing]), ...doneLines(done)])
  return plan
}

/** A second run proposes nothing, so it waits for the open changes of the first, or else for the latest write. */
async function awaitedOf(
  client: CountersignClient,
  { waitingIn, entries }: ImportPlan,
  done: ImportProgress,
): Promise<readonly Awaited[]> {
  const open = new Set([...waitingIn, ...done.changes.map(({ changeId }) => changeId)])
  if (open.size > 0) return [...open].map((changeId) => ({ changeId, of: 'change' }))
  const [latest] = entries
    .filter(({ changeId }) => changeId !== '' && changeId !== restoreId)
    .sort((a, b) => b.modRevision - a.modRevision)
  if (latest === undefined) return []
  const { changeId, modRevision } = latest
  const { state, activation } = (await client.getChange(changeId)).value
  // Only a rollback that wrote the compared values is awaited. A later one takes them away.
  const isRestored = state === 'ROLLED_BACK' && modRevision !== activation?.index
  return [{ changeId, of: isRestored ? 'rollback' : 'change' }]
}

const titled = ({ change: { changeId, title } }: EarlierChange): object => ({ changeId, title })

/** Withdraws outdated changes that a concurrent run proposed from older files. The later proposal wins. */
async function withdrawOlderRuns(
  session: Session,
  client: CountersignClient,
  { request, done }: Pick<Task, 'request' | 'done'>,
): Promise<void> {
  const [first] = done.changes
  if (first === undefined) return
  const { openedIndex } = (await client.getChange(first.changeId)).value
  const { overtaken } = await planImport(client, request)
  for (const each of overtaken) {
    if (each.change.openedIndex > openedIndex) continue
    await withdrawOutdated(session, client, each)
    done.withdrawn.push(each)
  }
}

function doneLines({ changes, withdrawn }: ImportProgress): readonly string[] {
  return [
    ...withdrawn.map(({ change }) => `change ${change.changeId}  WITHDRAWN`),
    ...changes.map(
      ({ changeId, state, paths, shortCode: code }) =>
        `change ${changeId}  ${state}  ${paths} paths  ${code}`,
    ),
  ]
}

interface PreparedImport {
  readonly plan: ImportPlan
  readonly prepared: readonly PreparedChange[]
  readonly differences: readonly DiffView[]
  /** The number of changes in the whole import. Those beyond the quota are not prepared. */
  readonly needed: number
  readonly quota: Quota
  /** Paths whose secrets would be stored in plain text. */
  readonly secrets: ReadonlySet<string>
}

async function prepare(
  session: Session,
  client: CountersignClient,
  { request, options }: Task,
  alsoSecret: ReadonlySet<string> = new Set(),
): Promise<PreparedImport> {
  const { origin, sealFor } = request
  const plan = await planImport(client, { ...request, alsoSecret })
  const { entries, overtaken } = plan
  const batches = splitDifferences(plan.differences, options.perChange)
  const needed = batches.length
  const quota = await readQuota(session, client, overtaken.length)
  if (needed > 0 && quota.room === 0) throw quotaUsedUp(quota, needed)
  const most = options.dryRun === true ? needed : quota.room
  const prepared = await prepareChanges(session, onBaseOf(entries, origin.below, client), batches, {
    ...options,
    most,
    origin,
    freesQuota: overtaken.length > 0,
  })
  const differences = batches.slice(0, most).flat()
  const reports = prepared.map(({ risk }) => risk)
  const secrets = pathsWithSecrets(differences, reports)
  // The nodes' risk reports detect more secrets than this client does. Plan again to seal those too.
  const isSealable = sealFor.length > 0 && [...secrets].some((path) => !alsoSecret.has(path))
  if (!isSealable) return { plan, prepared, differences, secrets, quota, needed }
  return prepare(
    session,
    client,
    { request, options, done: { changes: [], withdrawn: [] } },
    secrets,
  )
}

interface ProposedChange {
  readonly changeId: string
  readonly state: string
  readonly paths: number
  readonly contentDigest: string
  readonly shortCode: string
}

async function proposeAll(
  session: Session,
  client: CountersignClient,
  prepared: readonly PreparedChange[],
  changes: ProposedChange[],
): Promise<void> {
  const { output } = session
  const { signer } = await session.signer()
  const before = changes.length
  for (const { message, paths } of prepared) {
    output.progress(`proposed ${changes.length - before} of ${prepared.length}`)
    const { changeId = '', state = 'OPEN' } = await client
      .propose(await signAsync(message, signer))
      .catch(stopped)
    const { digest } = message
    changes.push({ changeId, state, paths, contentDigest: digest, shortCode: shortCode(digest) })
  }

  function stopped(thrown: unknown): never {
    const error = CountersignError.from(thrown)
    const sent = `${changes.length - before} of ${prepared.length} changes are proposed`
    const { message, next: first } = explain(error)
    const next = `${error.code === 'QUOTA_EXCEEDED' && error.details['quota'] !== 'perDay' ? quotaNext : first} ${resumeNext}`
    const details = { ...error.details, next }
    throw new CountersignError(error.code, `${message} (${sent})`, { details, cause: error })
  }
}

function planLines({
  overtaken,
  rivals,
  sealed,
  sealedWaiting,
  kept,
  remarks,
}: ImportPlan): readonly string[] {
  return [
    ...limitRemarks(remarks),
    ...overtaken.map((each) => `${nameOf(each)} will be withdrawn: the files have changed since`),
    ...rivals.map(
      (each) =>
        `${nameOf(each)} is also open and sets other values at the same paths. Withdraw the one you do not want.`,
    ),
    ...(sealed.length === 0
      ? []
      : [
          `already sealed, so not compared with the files: ${namesOf(sealed)}`,
          '  to change a secret: countersign propose --seal <path> --for <service>',
        ]),
    ...(sealedWaiting.length === 0
      ? []
      : [
          `sealed and waiting for approval, so not compared with the files: ${namesOf(sealedWaiting)}`,
          '  if a secret has changed since, withdraw the change and import again',
        ]),
    ...(kept.length === 0
      ? []
      : [`not deleted, because they may be in files that were left out: ${namesOf(kept)}`]),
  ]
}

function nameOf({ change: { changeId, title } }: EarlierChange): string {
  return `change ${shortId(changeId)} "${escapeLine(title)}"`
}

async function withdrawOutdated(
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
