/** Checks how soon the cluster accepts a write after the faults have ended. */
import { readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '../../../src/client/api/index.js'
import type { People } from '../harness/people.js'
import type { ChaosCluster } from './chaos-cluster.js'
import type { Check } from './check.js'
import { codeOf } from './outcome.js'

/** Time for processes to start and links to reconnect. */
const startMs = 10_000
/** Elections allowed for. The first may end in a split vote. */
const elections = 2
/** The upper limit, however busy the machine is. */
const givenUpMs = 120_000
const pauseMs = 100

interface Healing {
  readonly tookMs: number
  /** The longest election timeout of any node. The timeouts adapt to the faults. */
  readonly electionMs: number
  /** Time that the nodes and this program spent waiting for a processor. */
  readonly starvedMs: number
}

export function checkHealing({ tookMs, electionMs, starvedMs }: Healing): Check {
  const allowedMs = Math.min(givenUpMs, startMs + elections * electionMs + starvedMs)
  const holds = tookMs < allowedMs
  const took = tookMs.toFixed(0)
  const allowed = allowedMs.toFixed(0)
  return {
    name: 'writes go on',
    holds,
    fact: `${holds ? 'the first after' : 'none for'} ${took} ms, ${allowed} allowed`,
  }
}

/** Call this right after the faults have ended. */
export async function firstWriteCheck(chaos: ChaosCluster, people: People): Promise<Check> {
  const beganMs = performance.now()
  const pids = [process.pid, ...chaos.nodes.flatMap(({ pid }) => pid ?? [])]
  const before = await waitedMs(pids)
  const timeoutsBefore = electionMsOf(chaos)
  await write(chaos, people, beganMs + givenUpMs)
  const tookMs = performance.now() - beganMs
  const starvedMs = Math.max(0, (await waitedMs(pids)) - before)
  const electionMs = Math.max(await timeoutsBefore, await electionMsOf(chaos))
  return checkHealing({ tookMs, electionMs, starvedMs })
}

async function write(chaos: ChaosCluster, people: People, deadline: number): Promise<void> {
  const { nodes, ca } = chaos.cluster.file
  const { message } = people.propose('alice', { path: '/prod/healed', value: 1, modRevision: 0 })
  // Use a new client: existing ones may still be waiting on a connection that a fault has cut.
  const client = connect({ addresses: nodes.map((node) => node.client), ca, deadlineMs: 5000 })
  try {
    while (performance.now() < deadline) {
      if ((await client.propose(message).then(() => null, codeOf)) === null) return
      await delay(pauseMs)
    }
  } finally {
    client.close()
  }
}

/**
 * Returns how long the main threads have waited for a processor in total (proc(5): schedstat, field 2). 0 without
 * /proc.
 */
async function waitedMs(pids: readonly number[]): Promise<number> {
  let sumMs = 0
  for (const pid of pids) {
    const text = await readFile(`/proc/${pid}/schedstat`, 'utf8').catch(() => '')
    sumMs += Number(text.split(' ')[1] ?? 0) / 1e6
  }
  return sumMs
}

/** Returns the longest election timeout among the nodes that answer. */
async function electionMsOf(chaos: ChaosCluster): Promise<number> {
  const each = chaos.cluster.file.nodes.map(async ({ status }) => {
    const answer = await fetch(`http://${status}/status`, { signal: AbortSignal.timeout(5000) })
    const { raft } = (await answer.json()) as {
      readonly raft?: { readonly timing?: { readonly electionMsMax: number } }
    }
    return raft?.timing?.electionMsMax ?? 0
  })
  return Math.max(...(await Promise.all(each.map((one) => one.catch(() => 0)))))
}
