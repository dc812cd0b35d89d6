/** Proposes the differences as new changes, and withdraws the import's outdated ones. */
import { isOfDrill, isOpen, restoreId } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { failure, ignoring, withAdvice } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { isDrillFolder, refuseProductionChange } from '../../changes/index.js'
import {
  findLeftDrift,
  isUntouched,
  planImport,
  saveImport,
  type EarlierChange,
  type ImportPlan,
  type ImportRequest,
} from '../../sync/index.js'
import { composeAction, signAsync, type CountersignClient } from '../../client/index.js'
import { shortCode } from '../../signing/index.js'
import type { Awaited } from '../changes/wait.js'
import { explain } from '../failure-text.js'
import { namesOf } from '../present/diff.js'
import { decisionQuestion, proposalQuestion } from '../present/review.js'
import { signingLines } from '../present/signing.js'
import type { Session } from '../session.js'
import { quotaNext, quotaUsedUp, resumeNext } from './import-quota.js'
import {
  approvalLines,
  doneLines,
  idleText,
  planLines,
  reportOf,
  type ImportProgress,
  type ProposedChange,
} from './import-report.js'
import type { ImportTask } from './import-task.js'
import type { PreparedChange } from './prepare-changes.js'
import { prepareImport } from './prepare-import.js'
import { warnOfStoredSecrets } from './stored-secrets.js'
import { addTrials } from './import-trials.js'

export async function proposeImport(
  session: Session,
  client: CountersignClient,
  task: ImportTask,
  done: ImportProgress,
): Promise<ImportPlan> {
  const { output } = session
  const { request, options } = task
  const ready = await prepareImport(session, client, task)
  const { plan, prepared, quota, needed } = ready
  const { overtaken } = plan
  const { result, sheet } = await reportOf(session, request, ready, done)
  const nothing = `nothing to propose: ${idleText(plan, request)}`

  output.note(planLines(plan, output.detail))
  await warnOfStoredSecrets(session, plan.entries, request)
  const hasWork = prepared.length + overtaken.length > 0
  if (options.dryRun === true || !hasWork) {
    if (options.dryRun !== true) await saveImport(request.copy, plan, [])
    refuseLeftDrift(session, task, plan, done)
    output.result(result(), () => [
      ...(prepared.length > 0 ? sheet(output.style) : done.changes.length > 0 ? [] : [nothing]),
      ...doneLines(done),
    ])
    return plan
  }
  const [first] = prepared
  if (first !== undefined) {
    // Only the first change's signer line is shown. If that one is for a restore drill, all others must be too.
    if (isOfDrill(first.message.body))
      for (const { message } of prepared) refuseProductionChange(message.body)
    output.note(sheet(output.remarkStyle))
    output.note(await signingLines(session, first.message.body))
  }
  const titles = overtaken.map(({ change: { title } }) => ({ title }))
  await session.confirm(
    prepared.length > 0 ? proposalQuestion(prepared) : decisionQuestion('withdraw', titles),
  )
  // This comes first, because a proposal may arrive although its answer is lost.
  await saveImport(
    request.copy,
    plan,
    prepared.map(({ message, written }) => ({ changeId: message.body.changeId, writes: written })),
  )
  for (const each of overtaken) {
    await withdrawOutdated(session, client, each)
    done.withdrawn.push(each)
  }
  await proposeAll(session, client, prepared, done.changes)
  if (session.options.yes === true && prepared.length > 0) {
    await withdrawOlderRuns(session, client, request, done)
  }
  if (prepared.length < needed) {
    output.note(doneLines(done))
    throw quotaUsedUp(quota, needed)
  }
  refuseLeftDrift(session, task, plan, done)
  const trials = await addTrials(output, client, prepared, done.changes)
  output.result(result(), () => [done.changes.length === 0 && nothing, doneLines(done)])
  output.note(trials, approvalLines(done))
  return plan
}

/** Nobody reads the log of a job that succeeds, so one that prunes fails on drift that it cannot propose. */
function refuseLeftDrift(
  { output }: Session,
  { request, options }: ImportTask,
  plan: ImportPlan,
  done: ImportProgress,
): void {
  if (!request.prune || request.isUnattended !== true || options.dryRun === true) return
  const { values, layouts } = findLeftDrift(request, plan)
  const paths = [...values, ...layouts]
  if (paths.length === 0) return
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
  output.note(doneLines(done), approvalLines(done))
  throw failure(
    'DRIFTED',
    `The cluster still differs from the files at ${namesOf(paths)}, which this import cannot propose.${rest}`,
    next.filter(Boolean).join(' '),
    { paths, changes },
  )
}

/** A second run proposes nothing, so it waits for the open changes of the first, or else for the latest write. */
export async function awaitedOf(
  client: CountersignClient,
  { waitingIn, entries }: ImportPlan,
  done: ImportProgress,
): Promise<readonly Awaited[]> {
  const open = new Set([...waitingIn, ...done.changes].map(({ changeId }) => changeId))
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

/** Withdraws outdated changes that a concurrent run proposed from older files. The later proposal wins. */
async function withdrawOlderRuns(
  session: Session,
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
    await withdrawOutdated(session, client, each)
    done.withdrawn.push(each)
  }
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
  for (const { message, written } of prepared) {
    output.progress(`proposed ${changes.length - before} of ${prepared.length}`)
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
