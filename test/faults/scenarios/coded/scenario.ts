import type { ScenarioHead } from '../language/scenario-file.js'

/** A scenario that the scenario language cannot express, because it runs code outside raft/. */
export interface CodedScenario extends ScenarioHead {
  /** The file name without `.ts`. */
  readonly name: string
  /** Rejects if the scenario fails. */
  readonly run: () => Promise<void>
}
