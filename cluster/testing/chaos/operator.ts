/** Runs an operator's commands on the cluster while clients work. */
import { runProgram } from '../harness/program.js'
import type { ChaosCluster } from './chaos-cluster.js'
import type { Strike } from './nemesis.js'

/** Runs a command and returns its JSON result. Throws with its output if it fails. */
export async function countersign(
  chaos: ChaosCluster,
  ...words: readonly string[]
): Promise<Readonly<Record<string, unknown>>> {
  const parameters = [...words, '--dir', chaos.directory, '--json', '--yes', '--timeout', '30s']
  const run = await runProgram(parameters)
  if (run.code !== 0) throw new Error(`countersign ${words.join(' ')}: ${run.stdout}${run.stderr}`)
  const line = run.stdout.trim().split('\n').at(-1) ?? ''
  return (JSON.parse(line) as { readonly result: Readonly<Record<string, unknown>> }).result
}

/** Runs a command that proposes a change, and has the two other people approve the change. */
export async function governedChange(
  { chaos, random }: Pick<Strike, 'chaos' | 'random'>,
  ...words: readonly string[]
): Promise<void> {
  const [author = '', ...approvers] = random.shuffled(['alice', 'bob', 'carol'])
  const { changeId } = await countersign(chaos, ...words, '--as', author)
  let state: unknown
  for (const person of approvers) {
    const decided = await countersign(chaos, 'approve', String(changeId), '--as', person)
    state = decided['state']
  }
  if (state !== 'ACTIVE') throw new Error(`countersign ${words.join(' ')} is ${String(state)}`)
}
