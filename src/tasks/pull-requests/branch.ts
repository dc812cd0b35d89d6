/**
 * The job on a base branch. A push can bring several merges, and forges cancel jobs. So each job activates every change
 * that is merged by now, and fails if one is left.
 */
import { isOpen } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { failure, usage } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { BranchEvent, PullRequest } from './forge/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import {
  activate,
  merged,
  notApproved,
  type PullRequestJob,
  type JobOutcome,
  type Pipeline,
} from './job.js'
import { Merges, type Merge } from './merges.js'
import { PullRequestStatus } from './status.js'

/** Returns the changes that are active now. That of the job's own pull request comes first. */
export async function activateMerged(
  pipeline: Pipeline,
  event: BranchEvent,
): Promise<readonly ChangeView[]> {
  const { pull: own, branch, commit } = event
  const merges = new Merges(pipeline, event)
  const results = new Results(pipeline, own)
  const found = await merges.list()
  if (own !== undefined || found.length > 0) await refuseOtherBase(pipeline, event, merges)
  const others = found.filter(({ pull }) => pull !== own)

  // What is ready goes first, so that it does not wait for the approvals of the rest.
  for (const { pull, latest } of others.length === 0 ? [] : readyAmong(found)) {
    await results.settle(pull, (job) => activate(job, latest.change))
  }
  const waiting = others.filter(({ pull }) => !results.active.has(pull.number))
  if (own !== undefined) {
    await results.settle(own, (job) =>
      merged(
        job,
        waiting.map(({ latest }) => latest),
      ),
    )
  }

  // The activations may have made the others stale, or have written their values.
  const rest = waiting.length === 0 ? [] : (await merges.list()).filter(({ pull }) => pull !== own)
  for (const { pull } of waiting) results.left.delete(pull.number)
  for (const { pull, latest } of rest.filter(({ isInFiles }) => isInFiles)) {
    await results.settle(pull, (job) => activate(job, latest.change))
  }
  for (const { pull, latest } of rest.filter(({ isInFiles }) => !isInFiles)) {
    await results.settle(pull, async (job) => {
      const { change } = latest
      if (change.state === 'REJECTED') throw job.status.shown(notApproved(change))
      // A proposal holds every difference, so one is enough. Older files may lack the merge, and would void approvals.
      if (results.left.size === 0 && (await pipeline.forge.headOf(branch)) === commit)
        return merged(job)
      const { value: now } = await (await job.access.client()).getChange(change.changeId)
      if (now.state === 'ACTIVE') return { change: now }
      throw job.status.shown(needsNewestFiles(now, branch))
    })
  }
  return results.conclude(merges.unknown)
}

/** A change that was proposed while an earlier merge waited includes it, and would go stale if that went first. */
function readyAmong(merges: readonly Merge[]): readonly Merge[] {
  const ready = merges.filter(
    ({ isInFiles, latest: { change } }) => isInFiles && change.state === 'APPROVED',
  )
  return ready.filter(({ latest: { change } }, at) =>
    ready
      .slice(at + 1)
      .every(({ latest: later }) => change.paths.some((path) => !later.written.has(path))),
  )
}

/** A stacked pull request merges into the branch of another one, which the prefix does not follow. */
async function refuseOtherBase(
  { origin, dialog }: Pipeline,
  { branch, defaultBranch, isOfClosing }: BranchEvent,
  merges: Merges,
): Promise<void> {
  if (defaultBranch === '' || branch === defaultBranch) return
  const followed = (await merges.lastBase()) ?? (isOfClosing ? defaultBranch : undefined)
  const [unanswered] = merges.unknown.values()
  if (followed === branch) return
  if (unanswered !== undefined) throw unanswered
  if (followed === undefined) {
    dialog.logWarning(
      escapeLine(`${origin.below} now follows ${branch}, which is not the default branch.`),
    )
    return
  }
  throw usage(
    `${origin.below} follows ${followed}, so a merge into ${branch} activates nothing.`,
    `Run the job only for ${followed}. To follow ${branch} instead, activate its newest change with \`countersign activate\`.`,
  )
}

function needsNewestFiles(change: ChangeView, branch: string): CountersignError {
  const { changeId, state } = change
  const why = isOpen(change)
    ? "has other content than this job's files"
    : `is ${state.toLowerCase()}`
  const next = `Run the job on the newest commit of ${branch}. It activates what is approved, and proposes the rest.`
  return failure('NOT_APPROVED', `Change ${shortId(changeId)} ${why}.`, next, { changeId, state })
}

/** What became of each pull request, by its number. The failure of one does not stop the others. */
class Results {
  readonly active = new Map<number, ChangeView>()
  readonly left = new Map<number, CountersignError>()
  readonly #pipeline: Pipeline
  readonly #own: number | undefined

  constructor(pipeline: Pipeline, own: PullRequest | undefined) {
    this.#pipeline = pipeline
    this.#own = own?.number
  }

  async settle(
    pull: PullRequest,
    step: (job: PullRequestJob) => Promise<JobOutcome>,
  ): Promise<void> {
    const { access, dialog, forge, origin } = this.#pipeline
    const { number } = pull
    const status = new PullRequestStatus(access, dialog, forge, pull, origin.below)
    const job = { ...this.#pipeline, origin: { ...origin, number }, pull, status }
    try {
      const { change } = await status.reporting(() => step(job))
      if (change !== undefined) this.active.set(number, change)
      this.left.delete(number)
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      if (error.code === 'CANCELLED') throw error
      this.left.set(number, error)
    }
  }

  /** Throws if a change is left. The error has the code of the first, and names them all. */
  conclude(unknown: ReadonlyMap<number, CountersignError>): readonly ChangeView[] {
    const active = this.#ownFirst([...this.active]).map(([, change]) => change)
    const failures = this.#ownFirst([...this.left, ...unknown])
    const first = failures[0]?.[1]
    if (first === undefined) return active
    const { log, explain } = this.#pipeline.dialog
    for (const { changeId } of active) log(`Change ${shortId(changeId)} is active.`)
    for (const [number, { code }] of failures) log(`Pull request ${number} is left (${code}).`)
    const message = failures
      .map(([number, error]) => `Pull request ${number}: ${explain(error).message}`)
      .join(' ')
    const next = [...new Set(failures.map(([, error]) => explain(error).next))].join(' ')
    const left = failures.map(([pullRequest, { code }]) => ({ pullRequest, code }))
    throw failure(first.code, message, next, { ...first.details, left })
  }

  #ownFirst<Item>(items: [number, Item][]): readonly [number, Item][] {
    return items.sort(([a], [b]) => Number(b === this.#own) - Number(a === this.#own))
  }
}
