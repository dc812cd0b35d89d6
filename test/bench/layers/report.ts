/**
 * `npm run bench -- --floor`: what each layer adds to the cost of a write. Each cluster takes turns with etcd, so that a
 * machine whose speed drifts affects both.
 */
import { progress, type BenchFlags } from '../command-line.js'
import { cores, cpuSeconds, median } from '../cost.js'
import { startCountersignSystem } from '../peer/countersign-system.js'
import { startEtcdSystem } from '../peer/etcd-system.js'
import { rateOf } from '../peer/load.js'
import { meanCommandBytes } from '../peer/payload.js'
import type { System } from '../peer/system.js'
import { clusterUpTo, layerTitles, type Layer } from './layers.js'

const clients = 64
/** V8 is still optimising a node after several thousand commands. */
const full = { warmUp: 10_240, rounds: 3, together: 2560, alone: 200 }
const quick: typeof full = { warmUp: 2560, rounds: 1, together: 2560, alone: 200 }

interface Cost {
  readonly perSecond: number
  /** The latency of a single client. */
  readonly aloneMs: number
  /** The processor time of all three members for a command. */
  readonly cpuMs: number
}

/** The medians of the rounds. `ratio` is the median of the rounds' ratios, so it need not equal `ours / etcd`. */
interface Compared {
  readonly ours: Cost
  readonly etcd: Cost
  readonly ratio: Cost
}

/** Resolves to the exit status. */
export async function runLayers(flags: BenchFlags): Promise<number> {
  const sizes = flags.quick === true ? quick : full
  const layers = new Map<Layer, Compared>()
  const etcd = await startEtcdSystem(meanCommandBytes())
  try {
    await warmUp(etcd, sizes)
    for (const layer of Object.keys(layerTitles) as Layer[]) {
      progress(layerTitles[layer])
      layers.set(layer, await compareLayer(layer, etcd, sizes))
    }
  } finally {
    progress('')
    await etcd.stop()
  }
  if (flags.json === true)
    console.log(JSON.stringify({ cores, layers: Object.fromEntries(layers) }))
  else print(layers)
  return 0
}

async function compareLayer(layer: Layer, etcd: System, sizes: typeof full): Promise<Compared> {
  const system = await startCountersignSystem(meanCommandBytes(), clusterUpTo(layer))
  try {
    await warmUp(system, sizes)
    const rounds: { readonly ours: Cost; readonly theirs: Cost }[] = []
    while (rounds.length < sizes.rounds) {
      rounds.push({ theirs: await measure(etcd, sizes), ours: await measure(system, sizes) })
    }
    return {
      ours: costFrom((name) => rounds.map(({ ours }) => ours[name])),
      etcd: costFrom((name) => rounds.map(({ theirs }) => theirs[name])),
      ratio: costFrom((name) => rounds.map(({ ours, theirs }) => ours[name] / theirs[name])),
    }
  } finally {
    await system.stop()
  }
}

function costFrom(samples: (name: keyof Cost) => readonly number[]): Cost {
  return {
    perSecond: median(samples('perSecond')),
    aloneMs: median(samples('aloneMs')),
    cpuMs: median(samples('cpuMs')),
  }
}

async function warmUp(system: System, sizes: typeof full): Promise<void> {
  await system.leader()
  await rateOf(system.commands(sizes.warmUp, clients))
  await rateOf(system.commands(sizes.alone, 1))
}

async function measure(system: System, { together, alone }: typeof full): Promise<Cost> {
  const spentMs = (): number =>
    system.members().reduce((sum, { pid }) => sum + 1000 * cpuSeconds(pid), 0)
  const lanes = system.commands(together, clients)
  const beforeMs = spentMs()
  const { perSecond } = await rateOf(lanes)
  const cpuMs = (spentMs() - beforeMs) / together
  const { p50Ms } = await rateOf(system.commands(alone, 1))
  return { perSecond, aloneMs: p50Ms, cpuMs }
}

function print(layers: ReadonlyMap<Layer, Compared>): void {
  console.log(
    `${cores} cores, Node ${process.version}; three nodes; each cell: Countersign / etcd = ratio\n`,
  )
  console.log(
    `| layers | commands a second, ${clients} clients | processor time of a command, ms | one command alone, ms |`,
  )
  console.log('|---|---|---|---|')
  for (const [layer, { ours, etcd, ratio }] of layers) {
    const cell = (name: keyof Cost, digits: number): string =>
      `${ours[name].toFixed(digits)} / ${etcd[name].toFixed(digits)} = ${ratio[name].toFixed(2)}`
    const cells = [layerTitles[layer], cell('perSecond', 0), cell('cpuMs', 2), cell('aloneMs', 2)]
    console.log(`| ${cells.join(' | ')} |`)
  }
}
