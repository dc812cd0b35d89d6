/** Waits briefly for the trials that replicas are running, so that people see a verdict before they go on. */
import { setTimeout as delay } from 'node:timers/promises'
import { isOpen } from '../../core/approval/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { CountersignClient } from '../api/index.js'
import { shownTrials, trialGist } from '../../domain/trials/index.js'

const waitMsMax = 10_000
const pauseMs = { step: 100, most: 500 }
const readMsMax = 2_000
/** A simulation takes a moment and decides nothing, so nobody waits long for one. */
const simulationMsMax = 700

interface WaitOptions {
  /** All changes share this time. */
  readonly waitMs?: number
  readonly signal?: AbortSignal
  /** Gets a line that says what is awaited. */
  readonly onWait?: (line: string) => void
}

/**
 * Returns the latest view of each change, always of the revision that was given. A change without a running trial
 * costs no call, and is returned as it is. It never rejects, because the proposal has succeeded by then.
 */
export async function awaitTrials(
  client: Pick<CountersignClient, 'getChange'>,
  changes: readonly ChangeView[],
  { waitMs = waitMsMax, signal, onWait }: WaitOptions = {},
): Promise<readonly ChangeView[]> {
  const endMs = performance.now() + waitMs
  const simulationsEndMs = performance.now() + simulationMsMax
  const runningText = (change: ChangeView): string | undefined =>
    awaitedText(change, performance.now() < simulationsEndMs)
  const latest: ChangeView[] = []
  for (const change of changes) latest.push(await follow(change))
  return latest

  async function follow(first: ChangeView): Promise<ChangeView> {
    let change = first
    try {
      let running = runningText(change)
      // A slow trial must not hide the verdicts of the changes after it, so those are still read once.
      for (let pause = 0; running !== undefined && performance.now() < endMs + readMsMax;) {
        onWait?.(`The ${running} ...`)
        await delay(pause, undefined, { signal })
        const { value } = await client.getChange(first.changeId, { deadlineMs: readMsMax })
        if (value.contentDigest !== first.contentDigest) break
        running = runningText(value)
        change = value
        if (performance.now() >= endMs) break
        pause = Math.min(pause + pauseMs.step, pauseMs.most)
      }
    } catch {
      // The last view says that the trial is still running.
    }
    return change
  }
}

/** An emergency has no time to lose, and one failure is verdict enough. */
function awaitedText(change: ChangeView, awaitsSimulations: boolean): string | undefined {
  if (!isOpen(change) || change.kind === 'emergency') return undefined
  const trials = shownTrials(change)
  if (trials.some(({ state }) => state === 'failed')) return undefined
  const isSimulated = awaitsSimulations && change.simulations?.some(({ isRunning }) => isRunning)
  const gist = trialGist(trials.filter(({ state }) => state === 'running'))
  return gist ?? (isSimulated === true ? 'simulation on recent users is running' : undefined)
}
