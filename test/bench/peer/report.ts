/** Prints the comparison with a peer system: one line per figure with its spread. */
import { progress, type BenchFlags } from '../command-line.js'
import { cores, median } from '../cost.js'
import { compareWithPeers, type Comparison } from './compare.js'
import { ratiosOf, type Figure } from './figures.js'
import { meanCommandBytes } from './payload.js'
import { peerNames, peers, type PeerName } from './peers.js'

const full = {
  rounds: 3,
  scale: 1,
  pointSecondsMax: 10,
  failovers: 10,
  restarts: 3,
  entries: 100_000,
  fillSecondsMax: 900,
  restSeconds: 150,
}
const quick = {
  rounds: 1,
  scale: 0.1,
  pointSecondsMax: 3,
  failovers: 3,
  restarts: 1,
  entries: 5_000,
  fillSecondsMax: 120,
  restSeconds: 60,
}

/** Resolves to the exit status: 2 for a usage error, 1 if a measurement failed. */
export async function runComparison(flags: BenchFlags): Promise<number> {
  const usual = flags.quick === true ? quick : full
  const rounds = Number(flags.rounds ?? usual.rounds)
  const entries = Number(flags.entries ?? usual.entries)
  const peer = peerNames.find((name) => name === flags.peer)
  if (peer === undefined || ![rounds, entries].every((n) => Number.isSafeInteger(n) && n > 0)) {
    console.error(
      'Usage: npm run bench -- --peer etcd|vault [--rounds N] [--entries N] [--quick] [--json]',
    )
    return 2
  }
  let version: string
  try {
    version = peers[peer].version()
  } catch (thrown) {
    console.error(thrown instanceof Error ? thrown.message : String(thrown))
    return 2
  }
  const commandBytes = meanCommandBytes()
  const begin = performance.now()
  const comparison = await compareWithPeers({
    ...usual,
    rounds,
    entries,
    commandBytes,
    progress,
    peers: [peer],
  })
  progress('')
  const minutes = (performance.now() - begin) / 60_000
  const facts = { peer, version, cores, rounds, entries, commandBytes, minutes }
  const figures = comparison.figures.map((each) => ({ ...each, ratios: ratiosOf(each, peer) }))
  if (flags.json === true) console.log(JSON.stringify({ ...facts, ...comparison, figures }))
  else print(facts, comparison)
  return comparison.failures.length === 0 ? 0 : 1
}

function print(
  facts: {
    readonly peer: PeerName
    readonly version: string
    readonly rounds: number
    readonly entries: number
    readonly commandBytes: number
    readonly minutes: number
  },
  { figures, ed25519Bounds, failures }: Comparison,
): void {
  const { peer, version, rounds, entries, commandBytes, minutes } = facts
  const bound = median(ed25519Bounds)
  for (const text of [
    `${peer} ${version} (${peers[peer].setup}) and this build (TLS, every node verifies every signature)`,
    `three processes each, one system after the other, ${cores} cores, ${rounds} round(s)`,
    `commands of ${commandBytes} bytes in both; memory, disk and outages with ${entries} more entries`,
    `Ed25519 bound, ${cores} cores / (3 nodes x one verification): ${bound.toFixed(0)}/s\n`,
  ]) {
    console.log(text)
  }
  const heads = [
    peer.padStart(10),
    'here'.padStart(10),
    'times better, median (range)'.padStart(32),
  ]
  console.log(['figure'.padEnd(46), ...heads].join('  '))
  for (const figure of figures) console.log(lineOf(figure, peer))
  for (const failure of failures) console.log(`not measured: ${failure}`)
  console.log(`\nThe comparison took ${minutes.toFixed(1)} minutes.`)
}

function lineOf(figure: Figure, peer: PeerName): string {
  const { name, unit, sense, countersign } = figure
  const ratios = ratiosOf(figure, peer)
  const digits = sense === 'rate' ? 0 : unit === 'ms' ? 2 : 1
  const show = (values: readonly number[]) =>
    median(values.filter(Number.isFinite)).toLocaleString('en-US', {
      maximumFractionDigits: digits,
    })
  const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`
  return [
    `${name}${unit === '/s' ? '' : `, ${unit}`}`.padEnd(46),
    (figure[peer].length === 0 ? '' : show(figure[peer])).padStart(10),
    show(countersign).padStart(10),
    (ratios.length === 0 ? 'not measured' : `${median(ratios).toFixed(2)} (${range})`).padStart(32),
  ].join('  ')
}
