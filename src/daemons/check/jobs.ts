/**
 * Checks as jobs of the runner. The cluster says which results are missing or outdated, so nothing is kept across a
 * restart, and several runners can share one check.
 */
import { isOpen, openStates } from '../../core/approval/index.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import type { Author } from '../../client/changes/index.js'
import { composeCheck, signAsync, type CountersignClient } from '../../client/api/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { refuseUnrequired } from '../../domain/checks/index.js'
import type { AsyncSigner } from '../../core/signing/index.js'
import type { CheckResultView } from '../../core/state-machine/index.js'
import { linkFor, readingOf, type CheckPlan } from '../file-agent/index.js'
import {
  appendFindings,
  coverageOf,
  openWithAwaited,
  readLaterValues,
  readLatestValues,
  runJobs,
  type DueJobs,
  type RunnerJob,
  type JobKind,
  type RunnerValues,
} from '../runner/index.js'
import { shortened } from '../output-text.js'
import { type Confinement } from '../sandbox/index.js'
import { checkFiles, type CheckedFilesOutcome } from './check-files.js'
import { Launcher } from './launcher.js'

export type CheckEvent =
  | { readonly kind: 'signed'; readonly change: ChangeView; readonly outcome: CheckedFilesOutcome }
  /** Nothing was signed. A runner that follows the changes tries again. */
  | { readonly kind: 'trouble'; readonly changeId: string; readonly error: CountersignError }
  /** Reported once per outage. */
  | { readonly kind: 'away'; readonly error: CountersignError }
  /** The command does not work under bubblewrap with the active values, and runs without it. */
  | { readonly kind: 'unconfined' }

interface CheckOptions {
  readonly client: CountersignClient
  readonly plan: CheckPlan
  readonly author: Author
  readonly signer: AsyncSigner
  /** The content of the signer's key file. Output that quotes it is never signed. */
  readonly keyText?: string
  /** If absent, the command has all the rights of the runner. */
  readonly confinement?: Confinement | undefined
  readonly variables: Readonly<NodeJS.ProcessEnv>
  /** Aborting kills the commands that run. Their results are not signed. */
  readonly signal: AbortSignal
  readonly report: (event: CheckEvent) => void
}

interface CheckJob extends RunnerJob {
  readonly contentDigest: string
  /** The log index at which the result was seen to be missing. Older values would be outdated already. */
  readonly seenAt: number
}

interface Snapshot {
  readonly basedOn: number
  readonly readAtMs: number
  readonly values: Promise<RunnerValues>
}

/** No watch reports proposals, so the runner polls. */
const pollMs = 1000
/** All open changes are read again this often, in case a new rule or key has left their summaries as they were. */
const rereadMs = 60_000
/** Runs that start within this time share one reading of the values. */
const snapshotMs = 5_000

export class Checks {
  readonly #options: CheckOptions
  readonly #launcher: Launcher
  /** By change id, oldest first. */
  readonly #jobs = new Map<string, CheckJob>()
  /** For each open change that was read, its summary at that time. */
  #read = new Map<string, string>()
  #rereadAtMs = 0
  #index = 0
  #snapshot: Snapshot | undefined
  #pollAtMs = 0

  constructor(options: CheckOptions) {
    const { plan, confinement, variables, signal, report } = options
    const onUnconfined = (): void => {
      report({ kind: 'unconfined' })
    }
    this.#options = options
    this.#launcher = new Launcher({
      check: plan.check,
      confinement,
      variables,
      signal,
      onUnconfined,
    })
  }

  /** Runs until the signal aborts, or an error occurs that waiting cannot mend. */
  follow(): Promise<void> {
    return runJobs(this.#kind(), this.#options.signal)
  }

  /** Checks each change that waits at this moment, and returns their number. Throws the first trouble at the end. */
  async once(): Promise<number> {
    const { signal } = this.#options
    await this.#poll()
    const count = this.#jobs.size
    const kind = this.#kind()
    const errors: Error[] = []
    const done = new AbortController()
    const ask = (): Promise<DueJobs<CheckJob>> => {
      if (this.#jobs.size === 0) done.abort()
      return Promise.resolve(this.#due(pollMs))
    }
    const ended = (job: CheckJob, error: Error | undefined): void => {
      kind.ended(job, error, false)
      if (error !== undefined) errors.push(error)
      this.#jobs.delete(job.changeId)
    }
    await runJobs({ ...kind, ask, ended }, AbortSignal.any([signal, done.signal]))
    if (signal.aborted) throw interrupted()
    if (errors.length > 0) throw CountersignError.from(errors[0])
    return count
  }

  /** Checks one change, and replaces the result that it has. */
  async recheck(changeId: string): Promise<void> {
    const { client, plan, author, signal } = this.#options
    const { value: change, revision } = await client.getChange(changeId)
    refuseUnrequired(change, plan.check.name, author.person)
    this.#index = revision
    try {
      await this.#check(changeId, { seenAt: revision, replaces: true, signal })
    } catch (thrown) {
      throw signal.aborted ? interrupted() : thrown
    }
  }

  #kind(): JobKind<CheckJob> {
    const { plan, report } = this.#options
    return {
      pace: { parallel: plan.check.parallel, retryMs: 5000, isRationed: false },
      ask: async () => {
        if (performance.now() >= this.#pollAtMs) await this.#poll()
        return this.#due(this.#pollAtMs - performance.now())
      },
      run: ({ changeId, seenAt }, signal) =>
        this.#check(changeId, { seenAt, replaces: false, signal }),
      ended: ({ changeId }, error) => {
        if (error === undefined) this.#jobs.delete(changeId)
        else report({ kind: 'trouble', changeId, error: CountersignError.from(error) })
      },
      unanswered: (error) => {
        if (!errorTable[error.code].retryable) throw error
        report({ kind: 'away', error })
      },
    }
  }

  #due(askAgainMs: number): DueJobs<CheckJob> {
    const isObsolete = (job: CheckJob): boolean => this.#jobs.get(job.changeId) !== job
    return { due: [...this.#jobs.values()], isObsolete, askAgainMs }
  }

  async #poll(): Promise<void> {
    const beganMs = performance.now()
    const { client } = this.#options
    const { value: open, revision } = await client.listChanges({ states: openStates })
    this.#index = revision
    const digests = new Map(open.map(({ changeId, contentDigest }) => [changeId, contentDigest]))
    for (const { changeId, contentDigest } of this.#jobs.values())
      if (digests.get(changeId) !== contentDigest) this.#jobs.delete(changeId)
    const isDue = performance.now() >= this.#rereadAtMs
    if (isDue) this.#rereadAtMs = performance.now() + rereadMs
    this.#read = new Map([...this.#read].filter(([changeId]) => !isDue && digests.has(changeId)))
    for (const change of open.toReversed()) {
      const { changeId, checks, updatedIndex } = change
      const summary = JSON.stringify([updatedIndex, checks])
      if (checks === undefined || this.#jobs.has(changeId)) continue
      if (this.#read.get(changeId) === summary) continue
      const found = await client.getChange(changeId).catch((thrown: unknown) => {
        // A change that cannot be read becomes a job, whose trouble is reported and delays no other.
        if (errorTable[CountersignError.from(thrown).code].retryable) throw thrown
      })
      if (found === undefined || this.#isWaiting(found.value)) {
        this.#jobs.set(changeId, { ...change, seenAt: revision })
      } else this.#read.set(changeId, summary)
    }
    // A long list of open changes is read less often.
    const tookMs = performance.now() - beganMs
    this.#pollAtMs = performance.now() + Math.min(pollMs + 4 * tookMs, 10 * pollMs)
  }

  async #check(
    changeId: string,
    how: { readonly seenAt: number; readonly replaces: boolean; readonly signal: AbortSignal },
  ): Promise<void> {
    const { client, plan, author, signer, keyText = '', variables, report } = this.#options
    const { replaces, signal } = how
    const asked = { changeId, clusterId: author.clusterId }
    const { change: before, opened, earlier } = await openWithAwaited(client, asked)
    if (!replaces && !this.#isWaiting(before)) return
    const { basedOn, values } = this.#snapshotAfter(how.seenAt)
    const later = await readLaterValues(client, readingOf(plan), await values, { opened, earlier })
    const subject = { active: await values, later, opened, earlier }
    const checked = await checkFiles(
      { plan, variables, keyText, launcher: this.#launcher, signal },
      subject,
    )
    const { findings = [], findingsTotal = 0 } = checked
    const text = appendFindings(shortened(checked.text, textBytesMax), findings, findingsTotal)
    const outcome = { ...checked, text }
    const { contentDigest } = opened
    for (let tries = 1; ; tries += 1) {
      const { value: change } = await client.getChange(changeId, { signal })
      if (!isOpen(change) || change.contentDigest !== contentDigest) {
        if (!replaces) return
        const message = 'The change was revised or closed during the check. Nothing was signed.'
        throw new CountersignError(isOpen(change) ? 'WRONG_REVISION' : 'NOT_OPEN', message)
      }
      // Another runner with this key may have signed meanwhile. If the two disagree, the failure stands.
      const other = this.#isWaiting(change) ? undefined : this.#ownResult(change)
      if (!replaces && other !== undefined && (outcome.passed || other.outcome === 'fail')) return
      const message = composeCheck({
        ...author,
        notAfter: await client.notAfter(),
        change,
        basedOn,
        name: plan.check.name,
        outcome: outcome.passed ? 'pass' : 'fail',
        text: outcome.text,
        ...coverageOf(opened, readingOf(plan), outcome.passed),
        ...(plan.check.link !== undefined && { link: linkFor(plan.check.link, changeId) }),
      })
      try {
        await client.reportCheck(await signAsync(message, signer), { signal })
      } catch (thrown) {
        if (tries < triesMax && raceCodes.has(CountersignError.from(thrown).code)) continue
        throw thrown
      }
      report({ kind: 'signed', change, outcome })
      return
    }
  }

  /** `basedOn` is an index from before the reading, so a write that the values lack outdates the result. */
  #snapshotAfter(index: number): Snapshot {
    const { client, plan, author } = this.#options
    const kept = this.#snapshot
    const nowMs = performance.now()
    if (kept !== undefined && kept.basedOn >= index && nowMs - kept.readAtMs < snapshotMs) {
      return kept
    }
    const values = readLatestValues(client, readingOf(plan), author.person)
    return (this.#snapshot = { basedOn: this.#index, readAtMs: nowMs, values })
  }

  #isWaiting(change: ChangeView): boolean {
    const { plan, author } = this.#options
    const isRequired = (change.checks ?? []).some(
      ({ name, by }) => name === plan.check.name && by.includes(author.person),
    )
    if (!isRequired || !isOpen(change)) return false
    const own = this.#ownResult(change)
    return own === undefined || own.outdatedIndex !== undefined || own.whyNot !== undefined
  }

  #ownResult({ checks = [] }: ChangeView): CheckResultView | undefined {
    const { plan, author } = this.#options
    return checks
      .flatMap(({ name, results }) => (name === plan.check.name ? results : []))
      .find(({ person }) => person === author.person)
  }
}

/** Well below the limit of a result, so that the text does not push the diff off an approver's screen. */
const textBytesMax = 600
const triesMax = 3
/** Refusals after which the change, read again, shows what to do. */
const raceCodes: ReadonlySet<string> = new Set([
  'REPLAYED',
  'NOT_OPEN',
  'WRONG_REVISION',
  'CONTENT_MISMATCH',
])

function interrupted(): CountersignError {
  return new CountersignError('CANCELLED', 'Interrupted. Checks that were running are not signed.')
}
