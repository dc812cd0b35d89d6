/** `npm run bench -- --audit`: measures the cost of the audit log and of its proofs. */
import { progress } from '../command-line.js'
import { cores, median } from '../cost.js'
import { largeLog, type LargeLogFigures, type Spread } from './large-log.js'
import { auditCost, type AuditCost } from './throughput.js'

const full = { rounds: 5, commands: 6000, clients: 64, leaves: 1_000_000, replayed: 20_000 }
const quick = { rounds: 2, commands: 1000, clients: 64, leaves: 20_000, replayed: 2000 }

/** Resolves to the exit status: 2 for a usage error, else 0. */
export async function runAudit(flags: {
  readonly quick?: boolean
  readonly json?: boolean
  readonly entries?: string
}): Promise<number> {
  const usual = flags.quick === true ? quick : full
  const leaves = Number(flags.entries ?? usual.leaves)
  if (!Number.isSafeInteger(leaves) || leaves < usual.replayed) {
    console.error(
      `Usage: npm run bench -- --audit [--entries N, ${usual.replayed} or more] [--quick] [--json]`,
    )
    return 2
  }
  const cost = await auditCost({ ...usual, progress })
  const log = await largeLog({ ...usual, leaves, progress })
  progress('')
  if (flags.json === true) console.log(JSON.stringify({ cores, cost, log }))
  else print(cost, log)
  return 0
}

function print(cost: AuditCost, log: LargeLogFigures): void {
  const count = (value: number) => Math.round(value).toLocaleString('en-US')
  const times = ({ median: half, p99 }: Spread) => `${half.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms`
  console.log(`${cores} cores, Node ${process.version}\n`)
  const rows: readonly (readonly [string, string])[] = [
    ['commands a second, audited', count(cost.audited)],
    ['the same without an audit log', count(cost.unaudited)],
    [`ratio of ${cost.rounds} rounds`, rangeOf(cost.rateRatios)],
    ['ratio of CPU time for a command', rangeOf(cost.cpuRatios)],
    ['leaves in the log', count(log.leaves)],
    ['receipt made', times(log.receiptMs)],
    ['receipt checked', times(log.verifyMs)],
    ['receipt', `${count(log.receiptBytes)} bytes, ${count(log.proofBytes)} of them proof`],
    ['a leaf', `${count(log.leafBytes)} bytes; ${count(log.diskBytesEach)} on the disk`],
    ['every leaf and tile checked', `${count(log.fsckPerSecond)} leaves/s`],
    ['judged again', `${count(log.replayPerSecond)} leaves/s of ${count(log.replayedLeaves)}`],
  ]
  for (const [name, value] of rows) console.log(`${name.padEnd(34)}${value}`)
}

function rangeOf(ratios: readonly number[]): string {
  const low = Math.min(...ratios)
  const middle = median(ratios)
  const high = Math.max(...ratios)
  return `${middle.toFixed(2)} (${low.toFixed(2)} to ${high.toFixed(2)})`
}
