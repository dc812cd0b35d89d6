/** Measures one system for one round. If a part fails, its figure is left out. */
import { setTimeout as delay } from 'node:timers/promises'
import { anonymousMiB, median, residentMiB } from '../cost.js'
import { diskMiB } from '../disk-use.js'
import { clientCounts, figureKinds, losses, type FigureKind } from './figures.js'
import { fill, lanesOf, rateOf } from './load.js'
import { failoverMs, restartAllMs, restartFollowerMs } from './outages.js'
import { busiestCpuMs } from './write-cost.js'
import type { Call, Lane, System } from './system.js'

export interface RoundOptions {
  /** 1 is the full work, 0.1 a tenth. */
  readonly scale: number
  /** The time limit for measuring one rate. */
  readonly pointSecondsMax: number
  /** Entries that are written before memory, disk, failovers and restarts are measured. */
  readonly entries: number
  readonly fillSecondsMax: number
  /** The pause before memory is measured at rest. Go collects by itself after two minutes, and V8 after 100 seconds. */
  readonly restSeconds: number
  readonly failovers: number
  readonly restarts: number
}

export interface RoundReport {
  readonly say: (line: string) => void
  /** Records a figure. The value is NaN if the measurement failed. */
  readonly note: (kind: FigureKind, value: number) => void
  readonly failed: (what: string, why: unknown) => void
}

export async function measureRound(
  system: System,
  options: RoundOptions,
  report: RoundReport,
): Promise<void> {
  const { scale, pointSecondsMax } = options
  const rate = (lanes: readonly Lane[]) => rateOf(lanes, pointSecondsMax)

  async function point(kind: FigureKind, measure: () => Promise<number>): Promise<number> {
    report.say(kind.name)
    let value = Number.NaN
    try {
      value = await measure()
    } catch (thrown) {
      report.failed(kind.name, thrown)
    }
    report.note(kind, value)
    return value
  }

  await system.leader()
  // This has no time limit, which would leave the slower system colder. V8 optimises for thousands of commands.
  await point(figureKinds.firstWrites, async () => {
    return (await rateOf(system.commands(20_000 * scale, 64))).perSecond
  })
  await rateOf(system.commands(400 * scale, 1))
  // Over HTTP/1.1 each client has its own connection, whose handshake must not be timed.
  await rateOf(system.commands(2000 * scale, Math.max(...clientCounts)))
  let best = 0
  for (const clients of clientCounts) {
    const lanes = system.commands((clients === 1 ? 4000 : 20_000) * scale, clients)
    let latency = Number.NaN
    const perSecond = await point(figureKinds.writes(clients), async () => {
      const measured = await rate(lanes)
      latency = measured.p50Ms
      return measured.perSecond
    })
    report.note(figureKinds.writeLatency(clients), latency)
    if (perSecond > best) best = perSecond
  }
  await point(figureKinds.writeCpu, () => {
    // Every system does the same number of writes, so that each has its share of snapshots and compactions.
    const pids = system.members().map(({ pid }) => pid)
    const lanes = system.commands(20_000 * scale, 64)
    return busiestCpuMs(pids, async () => (await rateOf(lanes)).calls)
  })
  await point(figureKinds.stream, async () => {
    const stream = system.streamed(20_000 * scale, 256)
    if (stream === null) return best
    const { perSecond } = await rate(stream.lanes)
    await stream.end()
    return perSecond
  })
  await system.prepareRead()
  const singleRead = await system.singleRead()
  const usualRead = () => system.read()
  for (const read of [usualRead, singleRead ?? usualRead]) {
    await rateOf(lanesOf(10_000 * scale, 16, () => read))
  }
  for (const clients of clientCounts) {
    const readsPerSecond = async (read: Call) =>
      (await rate(lanesOf(20_000 * scale, clients, () => read))).perSecond
    const usual = await point(figureKinds.reads(clients), () => readsPerSecond(usualRead))
    // A single client has no stream to share.
    if (clients === 1) continue
    if (singleRead === null) report.note(figureKinds.singleReads(clients), usual)
    else await point(figureKinds.singleReads(clients), () => readsPerSecond(singleRead))
  }
  const watched = system.watched?.bind(system)
  if (watched !== undefined) {
    await point(figureKinds.watch, async () => median(await watched(300 * scale)))
  }

  report.say('filling')
  await fill(system, options.entries, options.fillSecondsMax, (done) => {
    report.say(`filling, ${done} of ${options.entries} entries`)
  })
  const members = system.members()
  await point(figureKinds.memory, () =>
    Promise.resolve(median(members.map(({ pid }) => residentMiB(pid)))),
  )
  const anonymous = (): number => median(members.map(({ pid }) => anonymousMiB(pid)))
  await point(figureKinds.anonymousMemory, () => Promise.resolve(anonymous()))
  await point(figureKinds.disk, async () =>
    median(await Promise.all(members.map(({ directory }) => diskMiB(directory)))),
  )
  await point(figureKinds.restingMemory, () => delay(options.restSeconds * 1000).then(anonymous))
  const repeated = async (times: number, once: () => Promise<number>): Promise<number> => {
    const all: number[] = []
    for (let n = 0; n < times; n += 1) all.push(await once())
    return median(all)
  }
  for (const loss of losses) {
    await point(figureKinds.failover(loss), () =>
      repeated(options.failovers, () => failoverMs(system, loss)),
    )
  }
  if (system.mark !== undefined) {
    await point(figureKinds.restartFollower, () =>
      repeated(options.restarts, () => restartFollowerMs(system)),
    )
  }
  await point(figureKinds.restartAll, () => repeated(options.restarts, () => restartAllMs(system)))
}
