/** Shows a prepared import, asks its author, and prints what was proposed. */
import { isOfDrill, restoreId } from '../../core/approval/index.js'
import { refuseProductionChange } from '../../client/changes/index.js'
import {
  saveImport,
  idleText,
  quotaUsedUp,
  prepareImport,
  sendImport,
  leftDriftFailure,
  type ImportPlan,
  type ImportProgress,
  type ImportTask,
} from '../../tasks/file-sync/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { accessOf } from '../access.js'
import type { Awaited } from '../changes/wait.js'
import { decisionQuestion, proposalQuestion } from '../present/review.js'
import { signingLines } from '../present/signing.js'
import type { Session } from '../session.js'
import {
  approvalLines,
  doneLines,
  planLines,
  reportOf,
  importReporter,
  promptedOf,
} from './import-report.js'
import { warnOfStoredSecrets } from './stored-secrets.js'
import { addTrials } from './import-trials.js'

export async function proposeImport(
  session: Session,
  client: CountersignClient,
  task: ImportTask,
  done: ImportProgress,
): Promise<ImportPlan> {
  const { output } = session
  const { request, terms } = task
  const access = accessOf(session)
  const reporter = importReporter(session)
  const ready = await prepareImport(access, reporter, task)
  const { plan, prepared, quota, needed } = ready
  const { overtaken } = plan
  const { result, sheet } = await reportOf(session, task, ready, done)
  const nothing = `nothing to propose: ${idleText(plan, request)}`

  output.note(planLines(plan, output.detail))
  await warnOfStoredSecrets(session, plan.entries, request)
  const hasWork = prepared.length + overtaken.length > 0
  if (terms.isDryRun === true || !hasWork) {
    if (terms.isDryRun !== true) await saveImport(request.copy, plan, [])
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
    // `--json` prints no notes, and this one takes long to make.
    if (!output.json) output.note(sheet(output.remarkStyle))
    output.note(await signingLines(session, first.message.body))
  }
  const titles = overtaken.map(({ change: { title } }) => ({ title }))
  await session.confirm(
    prepared.length > 0
      ? proposalQuestion(prepared.map(promptedOf))
      : decisionQuestion('withdraw', titles),
  )
  await sendImport(access, reporter, task, ready, done)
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

function refuseLeftDrift(
  { output }: Session,
  task: ImportTask,
  plan: ImportPlan,
  done: ImportProgress,
): void {
  const error = leftDriftFailure(task, plan, done)
  if (error === undefined) return
  output.note(doneLines(done), approvalLines(done))
  throw error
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
