/** Keeps the status and the comment of a pull request. They only inform, so a failure to write them stops nothing. */
import { CountersignError } from '../../base/errors.js'
import { readChange, awaitTrials, type AuthorAccess } from '../../client/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { Forge, PullRequest, Report } from './forge/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { shownTrials, trialGist } from '../../domain/trials/index.js'
import { shortId } from '../../base/short-id.js'
import type { JobDialog } from './dialog.js'
import { plainReport } from './plain-report.js'

export class PullRequestStatus {
  readonly #access: AuthorAccess
  readonly #forge: Forge
  readonly #pull: PullRequest
  readonly #context: string
  readonly #dialog: JobDialog
  /** Each line is logged only once. */
  readonly #said = new Set<string>()
  readonly #notes = new Set<string>()
  #inFiles: ReadonlySet<string> = new Set()
  #published = ''
  #shownError: CountersignError | undefined

  constructor(
    access: AuthorAccess,
    dialog: JobDialog,
    forge: Forge,
    pull: PullRequest,
    below: string,
  ) {
    this.#access = access
    this.#forge = forge
    this.#pull = pull
    this.#context = `countersign ${below}`
    this.#dialog = dialog
  }

  /** Adds a remark to the job's log and to the comment. */
  note(text: string): void {
    this.#notes.add(text)
    this.#say(text)
  }

  /** Lets the comment show these settings as unchanged lines. */
  noteSettings(settings: readonly { readonly path: string }[]): void {
    this.#inFiles = new Set(settings.map(({ path }) => path))
  }

  /** Returns true if the job's event is outdated. Throws if the forge does not say, because older files would undo newer ones. */
  async hasMovedOn(expected: 'open' | 'closed'): Promise<boolean> {
    try {
      const { state, head } = await this.#forge.pullRequest(this.#pull.number)
      return state !== expected || (expected === 'open' && head !== this.#pull.head)
    } catch (thrown) {
      // The comment may belong to a newer job, so this failure must not replace it.
      throw this.shown(CountersignError.from(thrown))
    }
  }

  /** With `onlyDigest`, another revision is not published. */
  async show(changeId: string, onlyDigest?: string): Promise<ChangeView> {
    const access = this.#access
    const { person } = await access.author()
    const found = await readChange(access, await access.client(), changeId, { asker: person })
    if (onlyDigest !== undefined && found.change.contentDigest !== onlyDigest) return found.change
    const report = this.#dialog.describe(found, [...this.#notes], this.#inFiles)
    if (await this.#publish(report)) this.#published = standingOf(found.change)
    return found.change
  }

  /** Shows the change at once, and again with the verdict of a running trial. Returns the revision that it showed first. */
  async showTried(changeId: string): Promise<ChangeView> {
    const shown = await this.show(changeId)
    const [tried = shown] = await awaitTrials(await this.#access.client(), [shown])
    // After another push, the comment belongs to the newer job.
    if (tried !== shown && !this.isCurrent(tried)) await this.show(changeId, shown.contentDigest)
    const gist = trialGist(shownTrials(tried))
    if (gist !== undefined) this.#say(`The ${gist}. See: countersign show ${shortId(changeId)}`)
    return tried
  }

  isCurrent(change: ChangeView): boolean {
    return this.#published === standingOf(change)
  }

  async unchanged(): Promise<void> {
    const summary = 'This pull request changes no active value.'
    await this.#publish(plainReport('success', summary, [...this.#notes]))
  }

  /** Marks an error that the status explains already. Its report stays, with the difference and the approvers. */
  shown(error: CountersignError): CountersignError {
    this.#shownError = error
    return error
  }

  /** Runs a step, and shows its failure on the pull request. */
  async reporting<Result>(step: () => Promise<Result>): Promise<Result> {
    try {
      return await step()
    } catch (thrown) {
      await this.#failed(CountersignError.from(thrown))
      throw thrown
    }
  }

  async #failed(error: CountersignError): Promise<void> {
    if (error === this.#shownError) return
    const { message, next } = this.#dialog.explain(error)
    await this.#publish(plainReport('failure', 'The import failed.', [message, next]))
  }

  async #publish(report: Report): Promise<boolean> {
    try {
      await this.#forge.report(this.#pull, this.#context, report)
      return true
    } catch (thrown) {
      this.#warn(
        'The pull request does not show this result; run the job again to update it',
        thrown,
      )
      return false
    }
  }

  #warn(what: string, thrown: unknown): void {
    this.#say(`${what}: ${this.#dialog.explain(CountersignError.from(thrown)).message}`)
  }

  #say(text: string): void {
    if (!this.#said.has(text)) this.#dialog.log(escapeLine(text))
    this.#said.add(text)
  }
}

function standingOf({
  state,
  updatedIndex,
  riskDigest,
  rulesDigest,
  trials = [],
}: ChangeView): string {
  const tried = trials.map((trial) => [trial.state, trial.runner])
  return [state, updatedIndex, riskDigest, rulesDigest, ...tried].join(' ')
}
