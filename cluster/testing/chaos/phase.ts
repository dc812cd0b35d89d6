/** Runs one nemesis against one cluster under load, and then runs the checks. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ChaosCluster } from './chaos-cluster.js'
import { memoryOf } from './bounds.js'
import { makeChange, readPath } from './change.js'
import type { Check } from './check.js'
import { checkPhase, type PhaseChecks } from './checks.js'
import { DirectClients } from './direct-clients.js'
import { firstWriteCheck } from './first-write.js'
import { Keys } from './keys.js'
import type { Nemesis, Settings } from './nemesis.js'
import { newReaderChecks } from './new-readers.js'
import { codeOf } from './outcome.js'
import { People } from '../harness/people.js'
import { Recorder } from './recorder.js'
import type { SeededRandom } from './seeded-random.js'
import { Watcher } from './watcher.js'
import { Workload } from './workload.js'
import { connect } from '../../../src/client/api/index.js'

export interface PhaseOptions {
  readonly chaos: ChaosCluster
  readonly nemesis: Nemesis
  readonly settings: Settings
  readonly seconds: number
  readonly random: SeededRandom
  readonly signal: AbortSignal
}

export interface PhaseResult extends PhaseChecks {
  readonly nemesis: string
  readonly strikes: number
  readonly kills: number
  readonly counts: { readonly ok: number; readonly fail: number; readonly info: number }
}

/** The objects that the clients of a phase share. */
interface PhaseClients {
  readonly keys: Keys
  readonly recorder: Recorder
  readonly people: People
  readonly watchers: readonly Watcher[]
}

/** Time under load without faults, before the first strike and after the last. */
const quietMs = 500
const firstActivationMsMax = 120_000
const watchersCount = 2

const prefixOf = ({ name }: Nemesis): string => `/prod/chaos/${name}/`

export async function runPhase(options: PhaseOptions): Promise<PhaseResult> {
  const { chaos, nemesis } = options
  const prefix = prefixOf(nemesis)
  const keys = new Keys(prefix)
  const recorder = new Recorder(chaos.journal)
  const people = await People.read(chaos.directory, chaos.cluster.file.clusterId)
  chaos.journal.note('phase', `${nemesis.name}: ${nemesis.what}`)
  await nemesis.fill?.(chaos)
  const watchers = Array.from({ length: watchersCount }, () => new Watcher(chaos, prefix))
  try {
    return await underLoad(options, { keys, recorder, people, watchers })
  } finally {
    await Promise.all(watchers.map((watcher) => watcher.stop()))
  }
}

async function underLoad(
  options: PhaseOptions,
  { keys, recorder, people, watchers }: PhaseClients,
): Promise<PhaseResult> {
  const { chaos, nemesis, random } = options
  const endedBefore = chaos.unexpectedExits.length
  await Promise.all(watchers.map((watcher) => watcher.started()))
  const memoryBefore = await memoryOf(chaos)
  await firstActivation(options, { keys, recorder, people })
  const load = new Workload({ chaos, people, keys, recorder, random: random.fork() })
  const direct = new DirectClients({ chaos, people, keys, recorder, random: random.fork() })
  let strikes: number
  let firstWrite: Check
  try {
    await delay(quietMs)
    strikes = await strikeRepeatedly(options)
    await chaos.endFaults()
    chaos.journal.note('heal', 'all faults ended')
    firstWrite = await firstWriteCheck(chaos, people)
    await chaos.allReady()
    await delay(quietMs)
  } finally {
    await Promise.all([load.stop(), direct.stop()])
  }
  await readAll({ chaos, people, recorder, random }, keys)
  const checked = await checkPhase({
    chaos,
    recorder,
    watchers,
    endedBefore,
    memoryBefore,
    nemesis: nemesis.name,
    paths: keys.all,
  })
  const counts = {
    ok: recorder.count('ok'),
    fail: recorder.count('fail'),
    info: recorder.count('info'),
  }
  const checks = [
    ...checked.checks,
    firstWrite,
    ...(await newReaderChecks(chaos, prefixOf(nemesis))),
  ]
  return { ...checked, checks, nemesis: nemesis.name, strikes, kills: chaos.kills, counts }
}

/**
 * Makes one change, so that the faults have something to lose. It comes before the load: on a starved machine the short
 * deadlines of those clients can keep them reconnecting, so that none of their changes gets through.
 */
async function firstActivation(
  { chaos, random, signal }: PhaseOptions,
  { keys, recorder, people }: Omit<PhaseClients, 'watchers'>,
): Promise<void> {
  const { nodes, ca } = chaos.cluster.file
  const addresses = nodes.map((node) => node.client)
  const client = connect({ addresses, ca, deadlineMs: firstActivationMsMax / 4 })
  const context = { name: 'first', client, people, recorder, random: random.fork() }
  const endMs = performance.now() + firstActivationMsMax
  try {
    while (recorder.acknowledged.length === 0 && performance.now() < endMs && !signal.aborted) {
      await makeChange(context, keys.pick(context.random), recorder.newValue())
      await delay(20)
    }
  } finally {
    client.close()
  }
}

async function strikeRepeatedly(options: PhaseOptions): Promise<number> {
  const { chaos, nemesis, random, seconds, settings } = options
  // `AbortSignal.any` is avoided: a combined signal that only listeners refer to may be garbage collected.
  const over = new AbortController()
  const end = () => {
    over.abort()
  }
  const timer = setTimeout(end, seconds * 1000)
  options.signal.addEventListener('abort', end, { once: true })
  const { signal } = over
  let strikes = 0
  try {
    const { strikesMin = 1 } = nemesis
    while ((strikes < strikesMin || !signal.aborted) && !options.signal.aborted) {
      await nemesis.strike({ chaos, random, signal, settings, number: strikes })
      strikes += 1
    }
  } finally {
    clearTimeout(timer)
    options.signal.removeEventListener('abort', end)
  }
  return strikes
}

/** Reads the final value of every key into the history. */
async function readAll(
  context: {
    readonly chaos: ChaosCluster
    readonly people: People
    readonly recorder: Recorder
    readonly random: SeededRandom
  },
  keys: Keys,
): Promise<void> {
  const { nodes, ca } = context.chaos.cluster.file
  const client = connect({ addresses: nodes.map((node) => node.client), ca })
  try {
    for (const key of keys.all) await readPath({ ...context, client, name: 'end' }, key)
  } catch (error) {
    codeOf(error)
  } finally {
    client.close()
  }
}
