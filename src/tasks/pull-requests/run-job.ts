/** Decides from the pipeline's event what happens to the change of a pull request, and tells the forge. */
import type { AuthorAccess } from '../../client/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { activateMerged } from './branch.js'
import type { JobDialog } from './dialog.js'
import { pushed, queued, closed, type JobRequest, type Pipeline } from './job.js'
import { PullRequestStatus } from './status.js'

export interface JobResult {
  readonly event: 'pushed' | 'queued' | 'closed' | 'merged' | 'other'
  readonly changes: readonly ChangeView[]
  /** Says why, if there is no change. */
  readonly text: string
}

export async function runPullRequestJob(
  access: AuthorAccess,
  dialog: JobDialog,
  request: JobRequest,
): Promise<JobResult> {
  const { forge, below, source, waitMs = 0 } = request
  const event = await forge.event()
  if (event.kind === 'other') {
    return {
      event: 'other',
      changes: [],
      text: 'nothing to do: this job belongs to no pull request',
    }
  }
  const readPipeline = async (): Promise<Pipeline> => {
    const origin = { ...(await access.author()), below, source, repository: forge.repository }
    const endMs = performance.now() + waitMs
    return { ...request, access, dialog, origin, endMs }
  }
  if (event.kind === 'branch') {
    const changes = await activateMerged(await readPipeline(), event)
    const kind = event.pull === undefined && changes.length === 0 ? 'other' : 'merged'
    return { event: kind, changes, text: 'nothing to do: no merged change waits' }
  }
  const { kind, pull } = event
  const head = event.kind === 'queued' ? event.commit : pull.head
  const status = new PullRequestStatus(access, dialog, forge, { ...pull, head }, below)
  const { change, text = '' } = await status.reporting(async () => {
    const pipeline = await readPipeline()
    const origin = { ...pipeline.origin, number: pull.number }
    return { pushed, queued, closed }[kind]({ ...pipeline, origin, pull, status })
  })
  return { event: kind, changes: change === undefined ? [] : [change], text }
}
