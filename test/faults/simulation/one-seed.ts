/**
 * Replays one seed in the main thread, where a debugger can reach it. The seed runs twice, and both runs must have
 * identical events. A run that fails the same way twice is deterministic, but still a failure.
 */
import { writeFileSync } from 'node:fs'
import {
  formatHistory,
  type Operation,
} from '../../../cluster/testing/chaos/linearizability/index.js'
import { levels, type LevelName, type Options } from './level.js'

export interface OneSeed {
  readonly level: LevelName
  readonly seed: number
  readonly change: Options
  /** The file for the clients' history, as JSON lines. A failed run writes the history up to the failure. */
  readonly historyFile: string | undefined
}

interface Outcome {
  readonly passed: boolean
  readonly text: string
}

/** Prints the outcome, with a summary on the last line. */
export async function replay({
  level: name,
  seed,
  change,
  historyFile,
}: OneSeed): Promise<boolean> {
  const level = levels[name]
  console.log(`options: ${JSON.stringify(level.options(seed, change))}`)
  let history: readonly Operation[] = []
  const outcome = async (): Promise<Outcome> => {
    try {
      const report = await level.run(seed, change, (operations) => {
        history = operations
      })
      return { passed: true, text: JSON.stringify(report) }
    } catch (thrown) {
      return { passed: false, text: thrown instanceof Error ? thrown.message : String(thrown) }
    }
  }
  const first = await outcome()
  const second = await outcome()
  console.log(first.text)
  if (historyFile !== undefined) {
    writeFileSync(historyFile, formatHistory(history))
    console.log(`history: ${history.length} operations in ${historyFile}`)
  }
  const isSame = first.text === second.text
  if (!isSame) console.log(second.text)
  const verdict = first.passed && second.passed ? 'passed' : 'FAILED'
  const likeness = isSame ? 'the same twice' : 'NOT THE SAME TWICE'
  console.log(`${name} seed ${seed}: ${verdict}, ${likeness}`)
  return isSame && first.passed
}
