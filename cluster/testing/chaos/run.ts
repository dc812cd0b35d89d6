/** Runs one nemesis on a new cluster and gives the verdict. */
import { ChaosCluster } from './chaos-cluster.js'
import type { ChaosOptions } from './arguments.js'
import { Journal } from './journal.js'
import type { Nemesis } from './nemesis.js'
import { runPhase, type PhaseResult } from './phase.js'
import { SeededRandom } from './seeded-random.js'

export type Verdict = 'passed' | 'failed' | 'not exercised'

export interface RunResult {
  readonly nemesis: string
  readonly verdict: Verdict
  /** Why the nemesis was not exercised, or the error that ended the run. */
  readonly why: string | undefined
  readonly phase: PhaseResult | undefined
  readonly journal: Journal
  readonly nodes: readonly string[]
  readonly seconds: number
}

export class NotExercised extends Error {}

export async function runNemesis(
  nemesis: Nemesis,
  options: ChaosOptions,
  context: { readonly print: (line: string) => void; readonly signal: AbortSignal },
): Promise<RunResult> {
  const journal = new Journal(context.print)
  const nodes = Array.from({ length: options.nodes }, (_, n) => `node-${n + 1}`)
  const about = { nemesis: nemesis.name, journal, nodes }
  const settled = (verdict: Verdict, facts: Partial<RunResult> = {}): RunResult => ({
    ...about,
    verdict,
    why: undefined,
    phase: undefined,
    seconds: Math.round(journal.nowMs() / 1000),
    ...facts,
  })
  if (options.nodes < nemesis.nodesMin) {
    return settled('not exercised', { why: `it needs ${nemesis.nodesMin} nodes` })
  }
  try {
    const settings = (await nemesis.completeSettings?.(options.settings)) ?? options.settings
    const chaos = await ChaosCluster.open({
      nodes: options.nodes,
      basePort: options.basePort,
      journal,
      keep: options.keep,
      initProgram: nemesis.initProgram?.(settings),
      prepare: async (plan) => {
        const why = await nemesis.prepare?.(plan, settings)
        if (why !== undefined) throw new NotExercised(why)
      },
    })
    try {
      const phase = await runPhase({
        chaos,
        nemesis,
        settings,
        seconds: options.seconds,
        random: new SeededRandom(options.seed),
        signal: context.signal,
      })
      const holds =
        phase.checks.every((check) => check.holds) && phase.strikes >= (nemesis.strikesMin ?? 1)
      if (context.signal.aborted) return settled('failed', { phase, why: 'it was interrupted' })
      return settled(holds ? 'passed' : 'failed', { phase })
    } finally {
      await chaos.close()
    }
  } catch (error) {
    if (error instanceof NotExercised) return settled('not exercised', { why: error.message })
    return settled('failed', { why: sentenceOf(error) })
  }
}

function sentenceOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const cause = error.cause === undefined ? '' : ` (${sentenceOf(error.cause)})`
  return `${error.message}${cause}`
}
