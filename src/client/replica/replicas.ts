/**
 * Asks a node what the other replicas of a service leave out. The answer only names changes. Their writes come from
 * receipts, and a replica tries them itself as soon as its program can tell.
 */
import type { CountersignClient } from '../api/index.js'
import type { LeftOutChanges } from '../../domain/rollouts/index.js'
import type { PastWrite } from './decision/questions.js'
import type { Ledger } from './ledger.js'
import { heartbeatMsMin, refusalsKeptMax } from './limits.js'
import type { Reporter } from './reporter.js'

/** Gives the writes of each such change, and nothing if no node knows of one. */
export type AskReplicas = (kind: keyof LeftOutChanges) => Promise<readonly (readonly PastWrite[])[]>

export function replicasOf(
  reporter: Pick<Reporter, 'turnsAt'> | undefined,
  client: Pick<CountersignClient, 'turn'>,
  ledger: Ledger | undefined,
): AskReplicas | undefined {
  if (reporter === undefined || ledger === undefined) return undefined
  const ask = reporter.turnsAt(client, false)
  const question = { running: 0, revision: 0, waitedMs: 0, wasStopped: false }
  const read: AskReplicas = async (kind) => {
    // An edge without its nodes would keep a start waiting.
    const { [kind]: ids = [] } = await ask(question, AbortSignal.timeout(heartbeatMsMin))
    return Promise.all(ids.slice(-refusalsKeptMax / 2).map((id) => ledger.writesOf(id)))
  }
  return (kind) => read(kind).catch(() => [])
}

/** An edge lists no changes, so only the replicas can point a new replica there to a deletion that its check refuses. */
export function withReplicas(
  ledger: Ledger | undefined,
  ask: AskReplicas | undefined,
): Ledger | undefined {
  if (ledger === undefined || ask === undefined) return ledger
  return {
    ...ledger,
    async recentPaths(prefix) {
      const listed = await ledger.recentPaths(prefix)
      return listed.length > 0 ? listed : (await ask('heldBack')).flat().map(({ path }) => path)
    },
  }
}
