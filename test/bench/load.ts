/** Closed-loop load: each client sends its next command when the previous one is answered. */
import type { CountersignClient, SignedMessage } from '../../src/client/api/index.js'
import type { BenchCluster, BenchPeople } from './bench-cluster.js'
import { cores, cpuSeconds, percentile } from './cost.js'
import { approval, freshPath, proposal, rulesDigestOf, withdrawal } from './messages.js'

export interface LoadFigures {
  readonly perSecond: number
  /** The latency of a proposal, or of a whole change. */
  readonly p50Ms: number
  readonly p99Ms: number
  /** Processor milliseconds per operation, summed over the client and the three nodes. */
  readonly cpuMsEach: number
  /** The highest rate that this machine could reach: cores divided by the processor time per operation. */
  readonly boundPerSecond: number
}

/** The counts of a run so far. */
interface Tally {
  operations: number
  /** Milliseconds of each timed operation. */
  readonly latencies: number[]
}

async function measured(
  cluster: BenchCluster,
  run: (tally: Tally) => Promise<void>,
): Promise<LoadFigures> {
  const pids = cluster.running.nodes.flatMap(({ pid }) => (pid === undefined ? [] : [pid]))
  pids.push(process.pid)
  const spent = () => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0)
  const tally: Tally = { operations: 0, latencies: [] }
  const { latencies } = tally
  const cpuBefore = spent()
  const begin = performance.now()
  await run(tally)
  const seconds = (performance.now() - begin) / 1000
  const cpuEach = (spent() - cpuBefore) / tally.operations
  latencies.sort((a, b) => a - b)
  return {
    perSecond: tally.operations / seconds,
    p50Ms: percentile(latencies, 0.5),
    p99Ms: percentile(latencies, 0.99),
    cpuMsEach: cpuEach * 1000,
    boundPerSecond: cores / cpuEach,
  }
}

/**
 * Measures commands per second. Each client alternately proposes and withdraws, so there is at most one open change per
 * client. All messages are signed before the clock starts.
 */
export async function commandLoad(
  cluster: BenchCluster,
  client: CountersignClient,
  options: { readonly clients: number; readonly commands: number; readonly by: 'call' | 'stream' },
): Promise<LoadFigures> {
  const pairs = Math.max(1, Math.ceil(options.commands / options.clients / 2))
  const scripts = Array.from({ length: options.clients }, () =>
    Array.from({ length: pairs }, () => {
      const proposed = proposal(cluster, { path: freshPath(), modRevision: 0, value: 1 })
      return { propose: proposed.message, withdraw: withdrawal(cluster, proposed) }
    }),
  )
  const stream = options.by === 'stream' ? client.proposeStream() : undefined
  const propose = (message: SignedMessage) => stream?.submit(message) ?? client.propose(message)
  const withdraw = (message: SignedMessage) => stream?.submit(message) ?? client.withdraw(message)
  const figures = await measured(cluster, async (tally) => {
    await Promise.all(
      scripts.map(async (script) => {
        for (const pair of script) {
          tally.latencies.push(await timed(() => propose(pair.propose)))
          await withdraw(pair.withdraw)
          tally.operations += 2
        }
      }),
    )
  })
  await stream?.end()
  return figures
}

/** Measures whole changes: a proposal, two approvals, and the arrival of the new value at a watcher. */
export async function changeLoad(
  cluster: BenchCluster,
  client: CountersignClient,
  options: { readonly clients: number; readonly changes: number },
): Promise<LoadFigures> {
  const rules = await rulesInForce(cluster, client)
  const each = Math.ceil(options.changes / options.clients)
  const scripts = Array.from({ length: options.clients }, () =>
    Array.from({ length: each }, () => {
      const proposed = proposal(cluster, { path: freshPath(), modRevision: 0, value: 1 })
      return {
        changeId: proposed.changeId,
        propose: proposed.message,
        approvals: [
          approval(cluster, 'bob', proposed, rules),
          approval(cluster, 'carol', proposed, rules),
        ],
      }
    }),
  )
  const seen = new Map<string, () => void>()
  const stop = new AbortController()
  const watching = watchActivations(client, stop.signal, (changeId) => seen.get(changeId)?.())
  await watching.started
  const figures = await measured(cluster, async (tally) => {
    await Promise.all(
      scripts.map(async (script) => {
        for (const change of script) {
          const begin = performance.now()
          const arrived = new Promise<void>((resolve) => seen.set(change.changeId, resolve))
          await client.propose(change.propose)
          await Promise.all(change.approvals.map((message) => client.decide(message)))
          await arrived
          seen.delete(change.changeId)
          tally.latencies.push(performance.now() - begin)
          tally.operations += 1
        }
      }),
    )
  })
  stop.abort()
  await watching.ended
  return figures
}

/** Returns the digest of the rules in force, which each approval must name. */
export async function rulesInForce(
  cluster: BenchPeople,
  client: CountersignClient,
): Promise<string> {
  const probe = proposal(cluster, { path: freshPath(), modRevision: 0, value: 1 })
  await client.propose(probe.message)
  const { value } = await client.getChange(probe.changeId)
  await client.withdraw(withdrawal(cluster, probe))
  return rulesDigestOf(value.rules)
}

function watchActivations(
  client: CountersignClient,
  signal: AbortSignal,
  activated: (changeId: string) => void,
): { readonly started: Promise<void>; readonly ended: Promise<void> } {
  const { promise: started, resolve: markStarted } = withResolvers()
  const ended = (async () => {
    try {
      for await (const event of client.watch({ prefix: '/prod/', signal })) {
        if (event.kind === 'started') markStarted()
        if (event.kind === 'batch') activated(event.changeId)
      }
    } catch (thrown) {
      if (!signal.aborted) throw thrown
    }
  })()
  return { started, ended }
}

/** Promise.withResolvers came with Node 22. */
function withResolvers(): { readonly promise: Promise<void>; readonly resolve: () => void } {
  let resolve: () => void = () => undefined
  const promise = new Promise<void>((settle) => (resolve = settle))
  return { promise, resolve }
}

/** Returns the duration of the call in milliseconds. */
export async function timed(call: () => Promise<unknown>): Promise<number> {
  const begin = performance.now()
  await call()
  return performance.now() - begin
}

/** Returns a function that sets one path by a whole change, and resolves with the answer to the last approval. */
export async function writerOf(
  cluster: BenchPeople,
  client: CountersignClient,
  path: string,
  revisionNow = 0,
): Promise<(value: number) => Promise<void>> {
  const rules = await rulesInForce(cluster, client)
  let modRevision = revisionNow
  return async (value) => {
    const proposed = proposal(cluster, { path, modRevision, value })
    await client.propose(proposed.message)
    await client.decide(approval(cluster, 'bob', proposed, rules))
    const { activatedAt } = await client.decide(approval(cluster, 'carol', proposed, rules))
    modRevision = activatedAt ?? 0
  }
}
