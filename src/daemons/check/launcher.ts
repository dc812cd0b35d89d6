/**
 * Starts a check's command, confined if it works that way. Only approved content decides that, so that no proposal can
 * get itself run without the confinement.
 */
import { realpath } from 'node:fs/promises'
import path from 'node:path'
import { sha256Hex } from '../../core/signing/index.js'
import type { PlannedCheck } from '../file-agent/index.js'
import {
  inFolder,
  runCommand,
  runConfined,
  variablesFor,
  type CommandPlace,
  type CommandRun,
  type Confinement,
} from '../sandbox/index.js'

export type CheckLaunch = (place: CommandPlace) => Promise<CommandRun>

interface LauncherOptions {
  readonly check: PlannedCheck
  /** Undefined if bubblewrap does not work here. */
  readonly confinement: Confinement | undefined
  readonly variables: Readonly<NodeJS.ProcessEnv>
  readonly signal: AbortSignal
  /** Called when the command turns out to need more than the confinement allows. */
  readonly onUnconfined: () => void
}

/** A script may fetch the change that it is told of, so a run with approved content names none that exists. */
export const noChange = { CHECK_CHANGE: '0'.repeat(32), CHECK_REVISION: '1' } as const

const refusedWrite = /read-only file system/i
/** A script goes on after such a step has failed, and may then pass everything. */
const failedStep = /: Read-only file system$|docker\.sock/m
const refusals = [
  refusedWrite,
  /permission denied|not permitted/i,
  /\.sock\b/,
  /^(?:sudo|su|doas): /m,
]
/** Most programs stop at the first refused write, so each further folder costs a run. */
const overlaidMax = 4

export class Launcher {
  readonly #options: LauncherOptions
  /** The confined runs of proposals that have not ended. */
  readonly #running = new Set<Promise<CommandRun>>()
  /** Resolves to true if the command is to be confined. */
  #decision: Promise<boolean> = Promise.resolve(true)
  /** The digests of the files for which `#decision` holds. */
  #decidedFor: string | undefined
  /** Set while a run with approved content needs the machine for itself. */
  #alone: Promise<unknown> | undefined

  constructor(options: LauncherOptions) {
    this.#options = options
  }

  /** `approved` are the files with the active values. Those that it lacks are empty. */
  async launchFor(approved: readonly Uint8Array[]): Promise<CheckLaunch> {
    const { check, confinement, onUnconfined } = this.#options
    const unconfined: CheckLaunch = (place) => runCommand(check, place)
    if (confinement === undefined) return unconfined
    const digests = approved.map((content) => sha256Hex(content)).join()
    if (digests !== this.#decidedFor) {
      this.#decidedFor = digests
      this.#decision = this.#decision.then(async (wasConfined) => {
        const works = await this.#worksConfined(confinement, approved).catch(() => undefined)
        if (works === undefined) this.#decidedFor = undefined
        if (works === false && wasConfined) onUnconfined()
        return works ?? true
      })
    }
    return (await this.#decision) ? (place) => this.#run(confinement, place) : unconfined
  }

  /** Returns undefined if the command fails either way. */
  async #worksConfined(
    confinement: Confinement,
    approved: readonly Uint8Array[],
  ): Promise<boolean | undefined> {
    const { check, variables, signal } = this.#options
    const tryApproved = (launch: CheckLaunch): Promise<CommandRun> =>
      inFolder(check, approved, (folder) =>
        launch({ folder, variables: { ...variablesFor(variables, folder), ...noChange }, signal }),
      )
    const confined: CheckLaunch = (place) => runConfined(confinement, check, place)
    const first = await tryApproved(confined)
    if (hasWorked(first)) return true
    const free = await tryApproved((place) => runCommand(check, place))
    if (!isHindered(first, free)) return undefined
    // A proposal that was running may have caused the failure, for example by holding a port.
    const alone = Promise.allSettled(this.#running).then(() => tryApproved(confined))
    this.#alone = Promise.allSettled([alone])
    const second = await alone.finally(() => {
      this.#alone = undefined
    })
    return signal.aborted || !isHindered(second, free)
  }

  async #run(confinement: Confinement, place: CommandPlace): Promise<CommandRun> {
    while (this.#alone !== undefined) await this.#alone
    const run = runDiscardingWrites(confinement, this.#options.check, place)
    this.#running.add(run)
    return run.finally(() => this.#running.delete(run))
  }
}

function hasWorked({ ending, output }: CommandRun): boolean {
  return ending === 'passed' && !failedStep.test(output)
}

/** The change that brings the first values, or fixes broken ones, needs a result too. Then the messages decide. */
function isHindered(confined: CommandRun, free: CommandRun): boolean {
  if (hasWorked(confined) || free.ending === 'trouble') return false
  if (hasWorked(free) || confined.ending === 'trouble') return true
  return refusals.some((words) => words.test(confined.output) && !words.test(free.output))
}

/** A harmless change may name a new log file. The command then runs again, with a throwaway layer over that folder. */
async function runDiscardingWrites(
  confinement: Confinement,
  check: PlannedCheck,
  place: CommandPlace,
): Promise<CommandRun> {
  const overlaid: string[] = []
  let run = await runConfined(confinement, check, place)
  while (!hasWorked(run) && overlaid.length < overlaidMax) {
    const folder = await refusedFolder(run.output)
    if (folder === undefined || overlaid.includes(folder)) break
    overlaid.push(folder)
    const again = await runConfined(confinement, check, place, overlaid)
    if (again.ending === 'trouble' && !place.signal.aborted) break
    run = again
  }
  return run.ending === 'failed' && refusedWrite.test(run.output)
    ? { ...run, how: `${run.how} (the runner lets it write only in its own folder)` }
    : run
}

async function refusedFolder(output: string): Promise<string | undefined> {
  const line = output.split('\n').findLast((each) => refusedWrite.test(each))
  const file = line?.split(/[\s"'`‘’:,()]+/).findLast((word) => word.startsWith('/'))
  return file === undefined ? undefined : realpath(path.dirname(file)).catch(() => undefined)
}
