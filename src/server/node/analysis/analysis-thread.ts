/** Analyses run in a worker thread: the author controls their input, and one may outlast an election timeout. */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { CountersignError } from '../../../base/errors.js'
import type { Steps } from '../../../base/steps.js'
import { timeSlices } from '../../../base/time-slices.js'
import {
  withoutReferences,
  type RiskEdit,
  type KnownSecret,
  type RiskReport,
  type Subject,
} from '../../../domain/risk/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { AnalysisRequest } from './analysis-worker.js'
import type { FaultCause } from './services/faults.js'
import type { ServiceDryRun } from './services/dry-run.js'
import { headOf, SubjectSender } from './subject-data.js'

/** An analysis that takes longer is abandoned, and its thread is terminated. */
const timeoutMs = 20_000
/** Added for each path, so that a large change is rated on a busy machine too. */
const timeoutPerPathMs = 15
/** Each choice of a standing approval is a small analysis, of about 70 ms in a service with 1,500 settings. */
const timeoutPerChoiceMs = 300
/** By default V8 lets each thread's young generation grow to 48 MiB, and keeps that memory. */
const resourceLimits = { maxYoungGenerationSizeMb: 3 }

/** The build writes these scripts, which load the bundled workers (scripts/build/bundle-program.js). */
const workerScript = (name: 'analysis' | 'scanner'): URL =>
  new URL(`./${name}-worker.js`, import.meta.url)

type Reply<Result> = { readonly result: Result } | { readonly failure: string }

export class AnalysisThread {
  readonly #version: string
  readonly #secrets = new SecretScanner()
  #thread: Worker | undefined
  #sender = new SubjectSender()
  #last: Promise<unknown> = Promise.resolve()
  #pending = 0
  #hasWorked = false

  constructor(version: string) {
    this.#version = version
  }

  /** Runs one analysis at a time. Rejects with INTERNAL. */
  assess(subject: Subject): Promise<RiskReport> {
    return this.#inOrder(async () => {
      const request: AnalysisRequest = {
        subject: headOf(subject),
        secrets: await this.#secrets.scan(subject.edits),
        secretsOfPlan: await this.#secrets.scan(subject.plan?.edits ?? []),
      }
      return this.#request<RiskReport>(request, subject)
    })
  }

  /** Shares the thread and its queue with the analyses. Rejects with INTERNAL. */
  performDryRun(dryRun: ServiceDryRun): Promise<readonly FaultCause[]> {
    return this.#inOrder(() => this.#request<readonly FaultCause[]>(dryRun))
  }

  #inOrder<Result>(ask: () => Promise<Reply<Result>>): Promise<Result> {
    this.#pending += 1
    const result = this.#last.then(ask).then((answer) => {
      if ('result' in answer) return answer.result
      throw new CountersignError('INTERNAL', `A change could not be analysed: ${answer.failure}`)
    })
    const ended = (): void => {
      this.#pending -= 1
      this.#hasWorked = true
    }
    this.#last = result.then(ended, ended)
    return result
  }

  /** Ends the threads if they have had no work since the previous call. The next job starts them again. */
  endIfIdle(): void {
    const isIdle = this.#pending === 0 && !this.#hasWorked
    this.#hasWorked = false
    // A job that arrives meanwhile does not wait, because the threads are given up before they are ended.
    if (isIdle) void this.close()
  }

  async close(): Promise<void> {
    await Promise.all([this.#secrets.close(), this.#end()])
  }

  async #end(): Promise<void> {
    const thread = this.#thread
    this.#thread = undefined
    // The sender holds the values that the thread knew.
    this.#sender = new SubjectSender()
    await thread?.terminate()
  }

  async #request<Result>(
    request: AnalysisRequest | ServiceDryRun,
    subject?: Subject,
  ): Promise<Reply<Result>> {
    this.#thread ??= await this.#open()
    const thread = this.#thread
    // The thread keeps the process alive only while a request is pending.
    thread.ref()
    try {
      for (const portion of subject === undefined ? [] : this.#sender.portionsOf(subject)) {
        thread.postMessage(portion)
        if (timeSlices.isSpent()) await timeSlices.next()
      }
      if (this.#thread !== thread) throw new Error('The thread has ended.')
      thread.postMessage(request)
      const signal = AbortSignal.timeout(
        timeoutMs +
          timeoutPerPathMs * (subject?.edits.length ?? 0) +
          timeoutPerChoiceMs * (subject?.choices?.tried.length ?? 0),
      )
      return ((await once(thread, 'message', { signal })) as [Reply<Result>])[0]
    } catch (cause) {
      await this.#end()
      throw new CountersignError('INTERNAL', 'The risk analysis of a change did not finish.', {
        cause,
      })
    } finally {
      thread.unref()
    }
  }

  /** Starts the thread. Its startup does not count toward the timeout, because on a busy machine it takes seconds. */
  async #open(): Promise<Worker> {
    const url = workerScript('analysis')
    const thread = new Worker(url, { workerData: this.#version, resourceLimits })
    // The waiting caller gets the error too. Without a listener it would crash the node.
    thread.on('error', () => {
      if (this.#thread === thread) this.#thread = undefined
    })
    await once(thread, 'message')
    this.#sender = new SubjectSender()
    return thread
  }
}

interface Hit {
  /** Offset in the scanned text, in UTF-16 code units. */
  readonly at: number
  readonly messageId: string
}

/** The thread is replaced after this many scans. By then it has leaked 11 MB. */
const scansOfThreadMax = 1000
/** For comparison, 256 kB of hostile text takes 85 ms on one core. */
const scanTimeoutMs = 5000

/**
 * Finds secrets in well-known formats in the values of a change. The rules are secretlint's, because a list of token
 * formats needs constant upkeep (version 11; later ones need Node 22).
 *
 * The scan runs in its own thread for two reasons. Its patterns can be slow on hostile text, and the node must not miss
 * a heartbeat. The library also leaks 11 kB of measurements per call, so the thread is replaced periodically. A scan
 * that does not finish is an error, because "no findings" would be untrue.
 */
export class SecretScanner {
  #thread: Worker | undefined
  #scansLeft = 0
  #last: Promise<unknown> = Promise.resolve()

  /** Runs one scan at a time. Rejects on a timeout. */
  scan(edits: readonly RiskEdit[]): Promise<readonly KnownSecret[]> {
    const scan = this.#last.then(() => this.#scanNow(edits))
    this.#last = scan.catch(() => undefined)
    return scan
  }

  async close(): Promise<void> {
    const thread = this.#thread
    this.#thread = undefined
    await thread?.terminate()
  }

  async #scanNow(edits: readonly RiskEdit[]): Promise<readonly KnownSecret[]> {
    const { text, starts } = await timeSlices.run(scanTextOf(edits))
    if (text === '') return []
    const hits = await this.#request(text)
    const found = new Map<string, KnownSecret>()
    for (const { at, messageId } of hits) {
      const path = starts.findLast(({ from }) => from <= at)?.path
      if (path !== undefined) found.set(`${path} ${messageId}`, { path, what: messageId })
    }
    return [...found.values()]
  }

  async #request(text: string): Promise<readonly Hit[]> {
    if (this.#scansLeft === 0) await this.close()
    this.#thread ??= await this.#open()
    this.#scansLeft -= 1
    const thread = this.#thread
    // The timeout starts after the thread has, because on a busy machine its startup takes seconds.
    const signal = AbortSignal.timeout(scanTimeoutMs)
    // The thread keeps the process alive only while a request is pending.
    thread.ref()
    try {
      const answer = once(thread, 'message', { signal })
      thread.postMessage(text)
      return ((await answer) as [readonly Hit[]])[0]
    } catch (cause) {
      await this.close()
      throw new CountersignError('INTERNAL', 'The scan for secrets in a change did not finish.', {
        cause,
      })
    } finally {
      thread.unref()
    }
  }

  async #open(): Promise<Worker> {
    // The thread does not need the process's module loaders, such as those of a test run.
    const thread = new Worker(workerScript('scanner'), {
      execArgv: [],
      resourceLimits,
    })
    this.#scansLeft = scansOfThreadMax
    await once(thread, 'message')
    thread.unref()
    return thread
  }
}

interface ScanText {
  readonly text: string
  /** The offset at which each path's values start, in ascending order. */
  readonly starts: readonly { readonly from: number; readonly path: string }[]
}

/** Names are truncated, because the name of a list is repeated for each item. */
const nameLengthMax = 64

/** Renders the new values as `name=value` lines. Some secrets are recognised only next to their name. */
function* scanTextOf(edits: readonly RiskEdit[]): Steps<ScanText> {
  const starts: { from: number; path: string }[] = []
  let text = ''
  const write = (name: string, value: Json): void => {
    if (typeof value === 'string') text += `${name}=${withoutReferences(value)}\n`
    else if (Array.isArray(value)) for (const one of value as readonly Json[]) write(name, one)
    else if (typeof value === 'object' && value !== null) {
      for (const [inner, one] of Object.entries(value)) write(inner.slice(-nameLengthMax), one)
    }
  }
  for (const { path, after } of edits) {
    if (after === undefined) continue
    starts.push({ from: text.length, path })
    write(path.slice(path.lastIndexOf('/') + 1), after)
    yield 0
  }
  return { text, starts }
}
