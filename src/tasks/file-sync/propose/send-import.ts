/** Proposes the differences as new changes, and withdraws the import's outdated ones. */
import { isOpen } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { failure, ignoring, withAdvice } from '../../../base/failures.js'
import { shortId } from '../../../base/short-id.js'
import {
  isDrillFolder,
  refuseProductionChange,
  type AuthorAccess,
} from '../../../client/changes/index.js'
import { namesOf } from '../../../client/changes/path-names.js'
import { signAsync, composeAction, type CountersignClient } from '../../../client/api/index.js'
import type { ShownTrial } from '../../../domain/trials/index.js'
import { shortCode } from '../../../core/signing/index.js'
import { isUntouched, type EarlierChange } from '../plan/earlier-imports.js'
import { findLeftDrift } from '../plan/left-drift.js'
import { saveImport, planImport, type ImportPlan, type ImportRequest } from '../plan/plan-import.js'
import { quotaNext, resumeNext } from './quota.js'
import type { PreparedChange } from './prepare-changes.js'
import type { PreparedImport } from './prepare-import.js'
import type { ImportReporter, ImportTask } from './task.js'

export interface ProposedChange {
  readonly changeId: string
  readonly state: string
  readonly paths: number
  readonly contentDigest: string
  readonly shortCode: string
  readonly trials?: readonly ShownTrial[]
}

/** The work done so far, accumulated across retries. */
export interface ImportProgress {
  readonly changes: ProposedChange[]
  readonly withdrawn: EarlierChange[]
}

/** Call it once the author has agreed. It adds each step to `done`, which so stays true if a later one fails. */
export async function sendImport(
  access: AuthorAccess,
  reporter: ImportReporter,
  { request, terms }: ImportTask,
  { plan, prepared }: PreparedImport,
  done: ImportProgress,
): Promise<void> {
  const client = await access.client()
  // This comes first, because a proposal may arrive although its answer is lost.
  await saveImport(
    request.copy,
    plan,
    prepared.map(({ message, written }) => ({ changeId: message.body.changeId, writes: written })),
  )
  for (const each of plan.overtaken) {
    await withdrawOutdated(access, client, each)
    done.withdrawn.push(each)
  }
  await proposeAll(access, reporter, client, prepared, done.changes)
  if (terms.isAgreed === true && prepared.length > 0) {
    await withdrawOlderRuns(access, client, request, done)
  }
}

/** Nobody reads the log of a job that succeeds, so one that prunes fails on drift that it cannot propose. */
export function leftDriftFailure(
  { request, terms }: ImportTask,
  plan: ImportPlan,
  done: ImportProgress,
): CountersignError | undefined {
  if (!request.prune || request.isUnattended !== true || terms.isDryRun === true) return undefined
  const { values, layouts } = findLeftDrift(request, plan)
  const paths = [...values, ...layouts]
  if (paths.length === 0) return undefined
  const kept = new Set(plan.kept)
  const next = [
    values.some((path) => kept.has(path)) &&
      'A file that was left out may have these settings: import it on its own, or take it out of the folder.',
    values.some((path) => !kept.has(path)) &&
      "Update the files, or add --use-file NAME to propose the file's value.",
    values.length > 0 && 'To accept a difference, add --use-cluster NAME.',
    layouts.length > 0 &&
      'Add the layout to the paths of the rules for its values, or add --no-keep-order to accept the order and spelling of the cluster.',
  ]
  const { changes } = done
  const rest = changes.length + plan.waiting > 0 ? ' Its other differences are proposed.' : ''
  return failure(
    'DRIFTED',
    `The cluster still differs from the files at ${namesOf(paths)}, which this import cannot propose.${rest}`,
    next.filter(Boolean).join(' '),
    { paths, changes },
  )
}

/** Withdraws outdated changes that a concurrent run proposed from older files. The later proposal wins. */
async function withdrawOlderRuns(
  access: AuthorAccess,
  client: CountersignClient,
  request: ImportRequest,
  done: ImportProgress,
): Promise<void> {
  const [first] = done.changes
  if (first === undefined) return
  const { openedIndex } = (await client.getChange(first.changeId)).value
  // The proposals are made, so a conflict that has come up since is not this run's failure.
  const plan = await planImport(client, request).catch(ignoring('EDIT_CONFLICT'))
  for (const each of plan?.overtaken ?? []) {
    if (each.change.openedIndex >= openedIndex) continue
    await withdrawOutdated(access, client, each)
    done.withdrawn.push(each)
  }
}

async function proposeAll(
  access: AuthorAccess,
  { onProgress, explain }: ImportReporter,
  client: CountersignClient,
  prepared: readonly PreparedChange[],
  changes: ProposedChange[],
): Promise<void> {
  const { signer } = await access.signer()
  const before = changes.length
  for (const { message, written } of prepared) {
    onProgress(`proposed ${changes.length - before} of ${prepared.length}`)
    const { changeId = '', state = 'OPEN' } = await client
      .propose(await signAsync(message, signer))
      .catch(stopped)
    const { digest } = message
    changes.push({
      changeId,
      state,
      paths: written.length,
      contentDigest: digest,
      shortCode: shortCode(digest),
    })
  }

  function stopped(thrown: unknown): never {
    const error = CountersignError.from(thrown)
    const sent = `${changes.length - before} of ${prepared.length} changes are proposed`
    const { message, next: first } = explain(error)
    const next = `${error.code === 'QUOTA_EXCEEDED' && error.details['quota'] !== 'perDay' ? quotaNext : first} ${resumeNext}`
    throw withAdvice(error, next, `${message} (${sent})`)
  }
}

async function withdrawOutdated(
  access: AuthorAccess,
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
  if (isDrillFolder(await access.cluster())) refuseProductionChange(opened.body)
  const { signer } = await access.signer()
  const message = composeAction({
    ...(await access.author()),
    notAfter: await client.notAfter(),
    action: 'withdraw',
    change,
    contentDigest: opened.contentDigest,
    comment: 'The imported files have changed since.',
  })
  await client.withdraw(await signAsync(message, signer))
}
