/**
 * Finds out whether the service has loaded its files. Neither a reload command nor a health check can tell: nginx takes
 * the signal, refuses the files, and its old workers go on answering.
 */
import { readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { pause } from '../../base/backoff.js'
import { askHealth, type HealthCheck } from '../health.js'
import { runCommand, type CommandFailure } from '../run-command.js'
import type { InstallerOptions } from './installer.js'
import type { Reload, StampQuery } from './read-plan.js'
import { findStamp } from './stamp.js'

/** Most reloads take a few milliseconds. */
const pauseMs = { first: 25, last: 1_000 }

interface Options extends Pick<InstallerOptions, 'plan' | 'variables' | 'isOnce' | 'warn'> {
  readonly memory: {
    /** True if an agent has written files while the service may have been running. */
    readonly hasReplaced: boolean
    learnReplaced(hasReplaced: boolean): void
  }
}

export class LoadProof {
  readonly #options: Options
  readonly #report: (isOnlyWritten: boolean) => void
  /** The stamp that the service has shown since the last write or reload. */
  #shown: string | undefined
  #asking: AbortController | undefined

  constructor(options: Options, report: (isOnlyWritten: boolean) => void) {
    const { plan, memory } = options
    this.#options = options
    this.#report = report
    if (this.#isBeforeStart() && memory.hasReplaced) memory.learnReplaced(false)
    report(plan.loaded !== undefined || memory.hasReplaced)
  }

  beforeWrite(): void {
    this.stop()
    this.#shown = undefined
    if (!this.#isBeforeStart()) this.#options.memory.learnReplaced(true)
  }

  /** Runs the command, and waits for the stamp of the files in place. Returns null, or a description of the failure. */
  async reload(command: Reload): Promise<CommandFailure | null> {
    const { plan, variables } = this.#options
    this.#shown = undefined
    const failure = await runCommand(command, variables)
    if (failure !== null || plan.loaded === undefined) return failure
    const stamp = await this.#readStamp()
    // Restored files may be older than the tag.
    if (stamp === undefined) return null
    const { query, withinMs } = plan.loaded
    const dueMs = performance.now() + withinMs
    for (let ms = pauseMs.first; ; ms = Math.min(2 * ms, pauseMs.last)) {
      const lack = await askForStamp(query, stamp, variables)
      if (lack === null) break
      // This is no timeout of the command, after which a service that is down would not get its new files.
      if (performance.now() >= dueMs)
        return { how: `was not confirmed in ${withinMs / 1000} s (${lack})` }
      await delay(ms)
    }
    this.#shown = stamp
    return null
  }

  /** Call this after each installation, also a failed one, and before its revision is reported. */
  async afterInstall(): Promise<void> {
    const { plan, memory, isOnce } = this.#options
    if (plan.loaded === undefined) {
      this.#report(memory.hasReplaced)
      return
    }
    this.stop()
    const { signal } = (this.#asking = new AbortController())
    const stamp = await this.#readStamp()
    const isLoaded = stamp !== undefined && stamp === this.#shown
    this.#report(!isLoaded)
    if (!isLoaded && stamp !== undefined && !isOnce)
      void this.#keepAsking(plan.loaded, stamp, signal)
  }

  stop(): void {
    this.#asking?.abort()
  }

  /** A service also loads files without a reload: at its start, or because it watches them. */
  async #keepAsking(
    { query, withinMs }: StampQuery,
    stamp: string,
    signal: AbortSignal,
  ): Promise<void> {
    const { variables, warn } = this.#options
    const isStopped = (): boolean => signal.aborted
    let warnAtMs = performance.now() + withinMs
    while (!isStopped()) {
      const lack = await askForStamp(query, stamp, variables)
      if (isStopped()) return
      if (lack === null) {
        this.#shown = stamp
        this.#report(false)
        return
      }
      if (performance.now() >= warnAtMs) {
        warn(`The service may not have loaded its files: ${lack}. See loaded in the plan.`)
        warnAtMs = Infinity
      }
      await pause(pauseMs.last, signal)
    }
  }

  async #readStamp(): Promise<string | undefined> {
    const { files, stampKey } = this.#options.plan
    const contents = files.map(({ to }) => readFile(to).catch(() => Buffer.alloc(0)))
    return stampKey && findStamp(stampKey, await Promise.all(contents))
  }

  /** `--once --no-reload` writes the files with which the service starts. */
  #isBeforeStart(): boolean {
    return this.#options.isOnce && this.#options.plan.reload === undefined
  }
}

/** Returns null, or a failure that quotes nothing of the answer. That may be long, so it is searched as it comes. */
async function askForStamp(
  query: HealthCheck,
  stamp: string,
  variables: Options['variables'],
): Promise<string | null> {
  let tail = ''
  const failure = await askHealth(query, variables, (text) => {
    if (!tail.includes(stamp)) tail = tail.slice(-stamp.length) + text
  })
  if (failure !== null) return `the query for the stamp ${failure}`
  return tail.includes(stamp) ? null : 'the service does not show the stamp of its files'
}
