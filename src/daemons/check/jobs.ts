/**
 * Follows the open changes that require a check, runs it, and signs the results. The cluster says which results are
 * missing or outdated, so a runner keeps nothing across a restart, and several can share one check.
 */
import { isOpen, limits, openStates, standingWrittenBy } from '../../approval/index.js'
import { pause } from '../../base/backoff.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { composeCheck, signAsync, type CountersignClient } from '../../client/index.js'
import type { Author } from '../../changes/index.js'
import { refuseUnrequired } from '../../review/index.js'
import type { AsyncSigner, Json } from '../../signing/index.js'
import type { ChangeView } from '../../queries/index.js'
import type { CheckResultView } from '../../state-machine/index.js'
import { readingOf } from '../file-agent/layouts-above.js'
import { linkFor, type CheckPlan } from '../file-agent/read-plan.js'
import { checkFiles, type CheckOutcome } from './check-files.js'
import type { Confinement } from '../sandbox/confined-command.js'
import { appendFindings } from './findings.js'
import { readLaterValues } from '../runner/later-values.js'
import { Launcher } from './launcher.js'
import { openWithAwaited } from '../runner/open-change.js'
import { shortened } from '../sandbox/output-text.js'
import { coveringPaths, readLatestValues } from '../runner/read-values.js'
import { nextInTurn } from '../runner/next-in-turn.js'

export type RunnerEvent =
  | { readonly kind: 'signed'; readonly change: ChangeView; readonly outcome: CheckOutcome }
  /** Nothing was signed. A runner that follows the changes tries again. */
  | { readonly kind: 'trouble'; readonly changeId: string; readonly error: CountersignError }
  /** Reported once per outage. */
  | { readonly kind: 'away'; readonly error: CountersignError }
  /** The command does not work under bubblewrap with the active values, and runs without it. */
  | { readonly kind: 'unconfined' }

export interface RunnerOptions {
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
  readonly report: (event: RunnerEvent) => void
}

interface Job {
  readonly changeId: string
  readonly contentDigest: string
  readonly author: string
  /** The log index at which the result was seen to be missing. Older values would be outdated already. */
  readonly seenAt: number
  troubles: number
  notBeforeMs: number
  /** Set while it runs. */
  stop?: AbortController
}

interface Snapshot {
  readonly basedOn: number
  readonly readAtMs: number
  readonly values: Promise<ReadonlyMap<string, Json>>
}

/** No watch reports proposals, so the runner polls. */
const pollMs = 1000
/** All open changes are read again this often, in case a new rule or key has left their summaries as they were. */
const rereadMs = 60_000
/** Runs that start within this time share one reading of the values. */
const snapshotMs = 5_000
const retryMs = { first: 5_000, most: 300_000 }

export class Runner {
  readonly #options: RunnerOptions
  readonly #launcher: Launcher
  /** By change id, oldest first. */
  readonly #jobs = new Map<string, Job>()
  /** Runs that have not ended. Some may belong to a job that was dropped. */
  readonly #runs = new Set<Promise<void>>()
  /** The authors of the jobs that were started, the most recent last. */
  readonly #served = new Set<string>()
  /** For each open change that was read, its summary at that time. */
  #read = new Map<string, string>()
  #rereadAtMs = 0
  #index = 0
  #snapshot: Snapshot | undefined
  #firstTrouble: CountersignError | undefined
  #wake = new AbortController()

  constructor(options: RunnerOptions) {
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
  async follow(): Promise<void> {
    const { signal, report } = this.#options
    let isAway = false
    let pollAtMs = 0
    signal.addEventListener('abort', () => {
      this.#wake.abort()
    })
    try {
      while (!signal.aborted) {
        const beganMs = performance.now()
        this.#wake = new AbortController()
        if (beganMs >= pollAtMs) {
          const outage = await this.#poll().then(() => null, passingError)
          if (outage !== null && !isAway) report({ kind: 'away', error: outage })
          isAway = outage !== null
          // A long list of open changes is read less often.
          const tookMs = isAway ? 0 : performance.now() - beganMs
          pollAtMs = performance.now() + Math.min(pollMs + 4 * tookMs, 10 * pollMs)
        }
        if (!isAway) this.#startDue()
        await pause(Math.max(0, pollAtMs - performance.now()), this.#wake.signal)
      }
    } finally {
      await this.#stopAll()
    }
  }

  /** Checks each change that waits at this moment, and returns their number. Throws the first trouble at the end. */
  async once(): Promise<number> {
    await this.#poll()
    const count = this.#jobs.size
    this.#startDue()
    while (this.#runs.size > 0) {
      await Promise.race(this.#runs)
      for (const job of this.#jobs.values()) if (job.troubles > 0) this.#jobs.delete(job.changeId)
      this.#startDue()
    }
    if (this.#options.signal.aborted) throw interrupted()
    if (this.#firstTrouble !== undefined) throw this.#firstTrouble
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

  async #poll(): Promise<void> {
    const { client } = this.#options
    const { value: open, revision } = await client.listChanges({ states: openStates })
    this.#index = revision
    const digests = new Map(open.map(({ changeId, contentDigest }) => [changeId, contentDigest]))
    for (const job of this.#jobs.values()) {
      if (digests.get(job.changeId) === job.contentDigest) continue
      job.stop?.abort()
      this.#jobs.delete(job.changeId)
    }
    const isDue = performance.now() >= this.#rereadAtMs
    if (isDue) this.#rereadAtMs = performance.now() + rereadMs
    this.#read = new Map([...this.#read].filter(([changeId]) => !isDue && digests.has(changeId)))
    for (const { changeId, contentDigest, author, checks, updatedIndex } of open.toReversed()) {
      const summary = JSON.stringify([updatedIndex, checks])
      if (checks === undefined || this.#jobs.has(changeId)) continue
      if (this.#read.get(changeId) === summary) continue
      const found = await client.getChange(changeId).catch((thrown: unknown) => {
        // A change that cannot be read becomes a job, whose trouble is reported and delays no other.
        if (errorTable[CountersignError.from(thrown).code].retryable) throw thrown
      })
      if (found === undefined || this.#isWaiting(found.value)) {
        const job = { changeId, contentDigest, author, seenAt: revision }
        this.#jobs.set(changeId, { ...job, troubles: 0, notBeforeMs: 0 })
      } else this.#read.set(changeId, summary)
    }
  }

  #startDue(): void {
    const { plan, signal } = this.#options
    while (!signal.aborted) {
      const jobs = [...this.#jobs.values()]
      const job = nextInTurn({
        due: jobs.filter(({ stop, notBeforeMs }) => !stop && notBeforeMs <= performance.now()),
        running: jobs.filter(({ stop }) => stop !== undefined),
        served: [...this.#served],
        parallel: plan.check.parallel,
      })
      if (job === undefined || this.#runs.size >= plan.check.parallel) return
      this.#served.delete(job.author)
      this.#served.add(job.author)
      const stop = new AbortController()
      const ended = this.#run(job, AbortSignal.any([signal, stop.signal])).then(() => {
        delete job.stop
        this.#runs.delete(ended)
        this.#wake.abort()
      })
      job.stop = stop
      this.#runs.add(ended)
    }
  }

  /** Never rejects, because one change must not stop the checks of the others. */
  async #run(job: Job, signal: AbortSignal): Promise<void> {
    const { changeId, seenAt } = job
    try {
      await this.#check(changeId, { seenAt, replaces: false, signal })
      if (this.#jobs.get(changeId) === job) this.#jobs.delete(changeId)
    } catch (thrown) {
      if (signal.aborted) return
      const error = CountersignError.from(thrown)
      this.#firstTrouble ??= error
      this.#options.report({ kind: 'trouble', changeId, error })
      job.notBeforeMs =
        performance.now() + Math.min(retryMs.first * 2 ** job.troubles, retryMs.most)
      job.troubles += 1
    }
  }

  async #stopAll(): Promise<void> {
    for (const { stop } of this.#jobs.values()) stop?.abort()
    await Promise.all(this.#runs)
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
    const subject = { values: await values, later, change: opened, earlier }
    const checked = await checkFiles(
      { plan, variables, keyText, launcher: this.#launcher, signal },
      subject,
    )
    const { findings = [], findingsTotal = 0 } = checked
    const text = appendFindings(shortened(checked.text, textBytesMax), findings, findingsTotal)
    const outcome = { ...checked, text }
    const { contentDigest } = opened
    const reads = coveringPaths(readingOf(plan).reads, limits.checkReadsMax)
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
        contentDigest,
        basedOn,
        name: plan.check.name,
        outcome: outcome.passed ? 'pass' : 'fail',
        text: outcome.text,
        rollbackPlanChecked: outcome.passed && opened.body.rollback?.ops !== undefined,
        choicesChecked: outcome.passed && standingWrittenBy(opened.body.ops)?.choices !== undefined,
        ...(reads.length > 0 && { reads }),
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
    const held = this.#snapshot
    const nowMs = performance.now()
    if (held !== undefined && held.basedOn >= index && nowMs - held.readAtMs < snapshotMs) {
      return held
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

/** Returns an error that waiting may mend, and throws any other. */
function passingError(thrown: unknown): CountersignError {
  const error = CountersignError.from(thrown)
  if (errorTable[error.code].retryable) return error
  throw thrown
}

function interrupted(): CountersignError {
  return new CountersignError('CANCELLED', 'Interrupted. Checks that were running are not signed.')
}
