/** Finds the changes whose pull requests are merged into a branch, and that are not active. */
import { isOpen } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { hasStatus, type BranchEvent, type PullRequest } from './forge/index.js'
import {
  earlierChanges,
  findPullNumber,
  lostChanges,
  openEarlier,
  type EarlierChange,
} from '../file-sync/index.js'
import type { DiffView } from '../../domain/queries/index.js'
import { readPlan, type Pipeline } from './job.js'
import { isMadeFrom, ownDifferences, standsFor, type PullWithChange } from './steps.js'

export interface Merge extends PullWithChange {
  /** True if the job's files show that the change's content is what was merged. */
  readonly isInFiles: boolean
}

/** The latest active changes that are searched for one of a pull request. */
const activeSearchedMax = 20

export class Merges {
  /** The pull requests about which the forge gave no answer. Each may be merged. */
  readonly unknown = new Map<number, CountersignError>()
  readonly #pipeline: Pipeline
  readonly #event: BranchEvent
  readonly #pulls = new Map<number, PullRequest>()
  #outage: CountersignError | undefined

  constructor(pipeline: Pipeline, event: BranchEvent) {
    this.#pipeline = pipeline
    this.#event = event
    if (event.pull !== undefined) this.#pulls.set(event.pull.number, event.pull)
  }

  /** Returns them in the order of their merges. */
  async list(): Promise<readonly Merge[]> {
    const { access, origin } = this.#pipeline
    const client = await access.client()
    let reading: Promise<readonly DiffView[]> | undefined
    const differences = (): Promise<readonly DiffView[]> =>
      (reading ??= readPlan(this.#pipeline).then((plan) => plan.differences))
    const open = await earlierChanges(client, origin)
    const found: PullWithChange[] = []
    for (const latest of [...open, ...(await lostChanges(client, origin, differences))]) {
      const pull = await this.#findPull(latest)
      if (pull?.state === 'merged' && pull.base === this.#event.branch) found.push({ latest, pull })
    }
    found.sort(
      ({ pull: a }, { pull: b }) => (a.mergedAt ?? 0) - (b.mergedAt ?? 0) || a.number - b.number,
    )
    const changes = found.map(({ latest }) => latest)
    const all = found.length === 0 ? [] : await differences()
    return found.map((merge) => {
      const { latest, pull } = merge
      // The files have later commits too. What those add is not held against a pull request that is as it was proposed.
      const own =
        pull !== this.#event.pull && isMadeFrom(latest, pull)
          ? all.filter(({ path }) => latest.written.has(path))
          : ownDifferences(merge, all, open, changes)
      return { ...merge, isInFiles: standsFor(merge, own) }
    })
  }

  /** Returns the branch that the pipeline's latest active change was merged into. */
  async lastBase(): Promise<string | undefined> {
    const { access, origin } = this.#pipeline
    const client = await access.client()
    const query = { author: origin.person, prefix: origin.below, limit: activeSearchedMax }
    for (const { changeId } of (await client.listChanges({ ...query, states: ['ACTIVE'] })).value) {
      const { value: change } = await client.getChange(changeId)
      const pull = await this.#findPull(openEarlier(change, origin.clusterId, origin))
      if (pull?.state === 'merged') return pull.base
    }
    return undefined
  }

  async #findPull(earlier: EarlierChange): Promise<PullRequest | undefined> {
    const { access, dialog, origin, forge } = this.#pipeline
    const number = await findPullNumber(await access.client(), origin, earlier)
    if (number === undefined || this.unknown.has(number)) return undefined
    if (this.#pulls.has(number)) return this.#pulls.get(number)
    try {
      // Each further call would wait through its attempts too.
      if (this.#outage !== undefined) throw this.#outage
      this.#pulls.set(number, await forge.pullRequest(number))
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      if (error.code === 'FORGE_UNAVAILABLE') this.#outage = error
      const isGone = hasStatus(thrown, 404)
      if (isGone && !isOpen(earlier.change)) return undefined
      const { changeId, state } = earlier.change
      const id = shortId(changeId)
      const { message, next } = dialog.explain(error)
      const ifGone = isGone ? ` If the pull request was deleted: countersign withdraw ${id}` : ''
      const details = { changeId, state, next: next + ifGone }
      this.unknown.set(
        number,
        new CountersignError(error.code, `Change ${id} may be merged. ${message}`, { details }),
      )
    }
    return this.#pulls.get(number)
  }
}
