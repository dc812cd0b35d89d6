/** Runs a scenario against real cores. A failure reports the statement and the state of the cluster. */
import { ScenarioCluster } from '../cluster/scenario-cluster.js'
import type { ScenarioText, Statement } from './scenario-file.js'

export class ScenarioFailure extends Error {
  override readonly name = 'ScenarioFailure'
}

/** Throws {@link ScenarioFailure} with file, line, statement and the state of every node. */
export function runScenario(scenario: ScenarioText): void {
  if (scenario.seeds.length === 0) runAll(new ScenarioCluster(null), scenario.statements)
  for (const seed of scenario.seeds) runAll(new ScenarioCluster(seed), scenario.statements)
}

function runAll(cluster: ScenarioCluster, statements: readonly Statement[]): void {
  for (const statement of statements) {
    const { body } = statement
    if (typeof body !== 'function') {
      for (let time = 1; time <= body.times; time += 1) runAll(cluster, body.statements)
      continue
    }
    try {
      body(cluster)
      // A node that stops itself fails the scenario, unless this line or the next expects it.
      const following = statements[statements.indexOf(statement) + 1]
      if (following?.expectsFailure !== true) assertNoneStopped(cluster)
    } catch (thrown) {
      throw failureAt(cluster, statement, thrown)
    }
  }
}

function assertNoneStopped(cluster: ScenarioCluster): void {
  if (!cluster.runs) return
  const stopped = cluster.all.find(({ failure }) => failure !== null)
  if (stopped !== undefined) {
    throw new Error(`node ${stopped.id} has stopped itself: ${stopped.failure ?? ''}`)
  }
}

function failureAt(
  cluster: ScenarioCluster,
  statement: Statement,
  thrown: unknown,
): ScenarioFailure {
  const { file, line } = statement.location
  const sentence = thrown instanceof Error ? thrown.message : String(thrown)
  return new ScenarioFailure(
    [`${file}:${line}: ${statement.text}`, `  ${sentence}`, ...nodeStates(cluster)].join('\n'),
    { cause: thrown },
  )
}

function nodeStates(cluster: ScenarioCluster): string[] {
  if (!cluster.runs) return []
  return cluster.all.map((replica) => {
    if (!replica.alive) return `  node ${replica.id}: dead`
    const { role, term, votedFor, leader, commitIndex, appliedIndex } = replica.core.status()
    const tail = replica.log.entries.slice(-5).map(({ index, term }) => `${index}/${term}`)
    return (
      `  node ${replica.id}: ${role} term ${term} vote ${votedFor ?? 'none'} ` +
      `leader ${leader ?? 'none'} commit ${commitIndex} applied ${appliedIndex} ` +
      `log ..${tail.join(' ')}`
    )
  })
}
