/** What a job does for one pull request that was pushed to, queued, merged or closed. */
import { setTimeout as delay } from 'node:timers/promises'
import { isOpen } from '../../core/approval/index.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { cancelled, failure, ignoring } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import type { AuthorAccess } from '../../client/changes/index.js'
import type { Forge, PullRequest } from './forge/index.js'
import {
  changeOfPullRequest,
  earlierChanges,
  holds,
  planImport,
  retryingConflicts,
  type EarlierChange,
  type ImportPlan,
  type PipelineOrigin,
  type PullRequestOrigin,
  type ImportTask,
} from '../file-sync/index.js'
import { waitsFor } from '../../domain/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { JobDialog } from './dialog.js'
import type { PullRequestStatus } from './status.js'
import {
  followFiles,
  ownDifferences,
  signAction,
  standsFor,
  taskOfPullRequest,
  ticketOf,
} from './steps.js'

export interface JobRequest {
  readonly forge: Forge
  /** The prefix that the files go under. */
  readonly below: string
  /** Names the files, as `sourceOf` does. */
  readonly source: PipelineOrigin['source']
  /** By default, a change has the title of its pull request. */
  readonly title?: string | undefined
  /** How long to wait for approvals. If it is set, a change that stays open fails the job. */
  readonly waitMs?: number | undefined
  /** Reads the files. If they may be proposed, it is told for which pull request, and the default ticket. */
  readonly readTask: (
    pull?: PullRequest,
    defaults?: { readonly ticket?: string },
  ) => Promise<ImportTask>
}

export interface Pipeline extends JobRequest {
  readonly access: AuthorAccess
  readonly dialog: JobDialog
  readonly origin: PipelineOrigin
  /** When `--wait` ends, by `performance.now()`. All pull requests of a job share it. */
  readonly endMs: number
}

export interface PullRequestJob extends Pipeline {
  readonly pull: PullRequest
  readonly origin: PullRequestOrigin
  readonly status: PullRequestStatus
}

export interface JobOutcome {
  readonly change?: ChangeView
  readonly text?: string
}

const late: JobOutcome = {
  text: 'nothing to do: the pull request has moved on since this job began',
}

export async function pushed(job: PullRequestJob): Promise<JobOutcome> {
  const { status, waitMs } = job
  const found = await follow(job, false)
  if (found.change === undefined) return found
  const change = await approvalOf(job, found.change)
  if (change.contentDigest !== found.change.contentDigest) return late
  const isWaitedOut = change.state === 'OPEN' && waitMs !== undefined
  if (isWaitedOut || !(isOpen(change) || change.state === 'ACTIVE'))
    throw status.shown(notApproved(change))
  return { change }
}

export async function readPlan({ access, readTask }: Pipeline): Promise<ImportPlan> {
  const { request } = await readTask()
  return planImport(await access.client(), { ...request, isOfPullRequest: true })
}

/** The queue's files hold other pull requests too, and may never be merged. So this job signs nothing. */
export async function queued(job: PullRequestJob): Promise<JobOutcome> {
  const { access, origin, pull, status } = job
  const client = await access.client()
  const { latest } = await changeOfPullRequest(client, origin)
  const open = await earlierChanges(client, origin)
  const plan = await readPlan(job)
  const { differences } = plan
  if (
    latest !== undefined &&
    standsFor({ latest, pull }, ownDifferences({ latest, pull }, differences, open))
  ) {
    const change = await approvalOf(job, await status.show(latest.change.changeId))
    const isReady = change.state === 'APPROVED' && change.explanation.blocked.length === 0
    // The status fails too, because a pending one would hold up the whole queue.
    if (!isReady && change.state !== 'ACTIVE') throw notApproved(change)
    if (change.contentDigest === latest.change.contentDigest) return { change }
  }
  const isOfOthers = differences.every((item) => open.some((other) => holds(other, item)))
  if (!isOfOthers || (latest !== undefined && isOpen(latest.change))) {
    const message = `No open change has what the queue would merge for pull request ${pull.number}.`
    const next = 'Update its branch, have its change approved, and add it to the queue again.'
    throw failure('NOT_APPROVED', message, next)
  }
  await status.unchanged()
  return { text: 'nothing to approve: the pull request proposes no value' }
}

/** The files must include the merge, because they are proposed if the change has other content. */
export async function merged(
  job: PullRequestJob,
  alsoMerged: readonly EarlierChange[] = [],
): Promise<JobOutcome> {
  const found = await follow(job, true, alsoMerged)
  return found.change === undefined ? found : activate(job, found.change)
}

/** Activates the revision that was compared with the merged files, once it is approved. */
export async function activate(job: PullRequestJob, compared: ChangeView): Promise<JobOutcome> {
  const { access, dialog, status } = job
  const change = await approvalOf(job, compared)
  if (change.contentDigest !== compared.contentDigest) {
    throw failure(
      'WRONG_REVISION',
      `Change ${shortId(change.changeId)} was revised while this job waited.`,
      'Run this job again.',
    )
  }
  if (change.state === 'ACTIVE') return { change }
  if (change.state !== 'APPROVED') throw status.shown(notApproved(change))
  // Any other job on the branch may activate the change first.
  await signAction(access, dialog, 'activate', change).catch(ignoring('NOT_OPEN'))
  const after = await status.show(change.changeId)
  if (after.state !== 'ACTIVE') throw status.shown(notApproved(after))
  return { change: after }
}

/** Closing needs no files, because the branch may be gone. */
export async function closed({
  access,
  dialog,
  origin,
  status,
}: PullRequestJob): Promise<JobOutcome> {
  const client = await access.client()
  return retryingConflicts(dialog, async () => {
    const { latest } = await changeOfPullRequest(client, origin)
    if (await status.hasMovedOn('closed')) return late
    if (latest === undefined) return { text: 'nothing to withdraw' }
    const { change } = latest
    if (isOpen(change))
      await signAction(access, dialog, 'withdraw', change, 'The pull request was closed.')
    if (change.state === 'ACTIVE') {
      status.note(
        `The pull request was closed without a merge, but its change is active. To undo it: countersign rollback ${shortId(change.changeId)}`,
      )
    }
    return { change: await status.show(change.changeId) }
  })
}

async function follow(
  { access, dialog, readTask, title, pull, origin, status }: PullRequestJob,
  isMerged: boolean,
  alsoMerged: readonly EarlierChange[] = [],
): Promise<JobOutcome> {
  const isLate = async (): Promise<boolean> => !isMerged && (await status.hasMovedOn('open'))
  // The files of a late job may be broken, which must not replace the comment on the newer ones.
  if (await isLate()) return late
  const task = taskOfPullRequest(await readTask(pull, ticketOf(pull)), pull, title)
  status.noteSettings(task.request.settings)
  const found = await retryingConflicts(
    dialog,
    () => followFiles(access, dialog, { task, origin, pull, isMerged, alsoMerged, isLate, status }),
    task.asked,
  )
  if (found === 'late') return late
  if ('changeId' in found) return { change: await status.showTried(found.changeId) }
  await status.unchanged()
  return { text: `nothing to propose: ${found.whyNone}` }
}

const pauseMs = { first: 50, most: 2000 }

/** With `--wait`, follows the revision until it is approved, closed or superseded, and keeps the status current. */
async function approvalOf(
  { access, dialog, endMs, status }: PullRequestJob,
  first: ChangeView,
): Promise<ChangeView> {
  const client = await access.client()
  const { signal, seen, done } = dialog.beginWait()
  let change = first
  try {
    for (
      let pause = pauseMs.first;
      change.state === 'OPEN';
      pause = Math.min(2 * pause, pauseMs.most)
    ) {
      const leftMs = endMs - performance.now()
      if (leftMs <= 0) break
      seen(change)
      await delay(Math.min(pause, leftMs), undefined, { signal }).catch(() => undefined)
      if (signal.aborted)
        throw status.shown(cancelled(`Interrupted. Change ${shortId(first.changeId)} stays open.`))
      try {
        change = (await client.getChange(first.changeId)).value
        // The job of the newer push has the comment from here on.
        if (change.contentDigest !== first.contentDigest) break
        if (!status.isCurrent(change)) await status.show(change.changeId)
      } catch (thrown) {
        if (!errorTable[CountersignError.from(thrown).code].retryable) throw thrown
      }
    }
  } finally {
    done()
  }
  return change
}

export function notApproved(change: ChangeView): CountersignError {
  const { changeId, state } = change
  const id = shortId(changeId)
  const [why, next] =
    state === 'APPROVED'
      ? [`is blocked. ${waitsFor(change)}`, 'Run this job again when that is over.']
      : isOpen(change)
        ? [
            `is not approved. ${waitsFor(change)}`,
            `Have it approved (countersign approve ${id}), then run this job again.`,
          ]
        : state === 'REJECTED'
          ? ['was rejected.', `See why (countersign show ${id}), and change the files.`]
          : [`is ${state.toLowerCase()}.`, 'Run this job again to propose the files again.']
  return failure('NOT_APPROVED', `Change ${id} ${why}`, next, { changeId, state })
}
