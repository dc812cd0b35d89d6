/**
 * `npm run bench -- --risk`: measures the time from the state machine to a finished risk report, for changes of a
 * hundred paths in a large configuration. No change is analysed twice.
 */
import { atOnce } from '../../../src/base/steps.js'
import { AnalysisThread } from '../../../src/server/node/analysis/analysis-thread.js'
import { progress } from '../command-line.js'
import { cores, percentile } from '../cost.js'
import { LargeTree } from './large-tree.js'

const full = { paths: 100_000, past: 400, open: 100, reports: 300, warm: 30 }
const quick = { paths: 10_000, past: 100, open: 20, reports: 30, warm: 5 }
const pathsOfChange = 100

interface Times {
  /** On a shared machine, this percentile is closest to the true cost. */
  readonly p10: number
  readonly p50: number
  readonly p99: number
}

/** Resolves to the exit status. */
export async function runRisk(flags: {
  readonly quick?: boolean
  readonly json?: boolean
}): Promise<number> {
  const size = flags.quick === true ? quick : full
  const tree = new LargeTree(size.paths)
  tree.fill((paths) => {
    progress(`${paths} of ${size.paths} paths`)
  })
  progress('past and open changes')
  tree.addHistory(size.past)
  tree.open(size.open)
  const figures = { ...size, pathsOfChange, ...(await measureReports(tree, size)) }
  progress('')
  if (flags.json === true) {
    console.log(JSON.stringify({ cores, ...figures }))
    return 0
  }
  const times = ({ p10, p50, p99 }: Times): string =>
    `p10 ${p10.toFixed(1).padStart(6)} ms   p50 ${p50.toFixed(1).padStart(6)} ms   p99 ${p99.toFixed(1).padStart(6)} ms`
  console.log(`${cores} cores, Node ${process.version}; ${size.paths} paths, \
${size.past} past and ${size.open} open changes; ${size.reports} changes of \
${pathsOfChange} paths

a risk report                     ${times(figures.reportMs)}
  of it the loop of the node      ${times(figures.loopMs)}
  processor time, all threads     ${times(figures.processorMs)}`)
  return 0
}

async function measureReports(
  tree: LargeTree,
  { reports, warm }: { readonly reports: number; readonly warm: number },
): Promise<Readonly<Record<'reportMs' | 'loopMs' | 'processorMs', Times>>> {
  const { harness } = tree
  const thread = new AnalysisThread('bench')
  const reportMs: number[] = []
  const loopMs: number[] = []
  const processorMs: number[] = []
  try {
    for (let at = -warm; at < reports; at += 1) {
      // The history grows between two reports, as it does in a cluster.
      tree.addHistory(1)
      const { changeId } = harness.propose({ by: 'alice', set: tree.next(pathsOfChange) })
      const before = process.cpuUsage()
      const begin = performance.now()
      const subject = atOnce(harness.machine.reads.subject(changeId))
      if (subject === undefined) throw new Error('the change cannot be judged')
      const report = thread.assess(subject)
      const collected = performance.now()
      await report
      const end = performance.now()
      const { user, system } = process.cpuUsage(before)
      harness.withdraw('alice', changeId)
      if (at < 0) continue
      reportMs.push(end - begin)
      loopMs.push(collected - begin)
      processorMs.push((user + system) / 1000)
      if (at % 10 === 0) progress(`${at} of ${reports} reports`)
    }
  } finally {
    await thread.close()
  }
  return {
    reportMs: timesOf(reportMs),
    loopMs: timesOf(loopMs),
    processorMs: timesOf(processorMs),
  }
}

function timesOf(values: readonly number[]): Times {
  const sorted = values.toSorted((a, b) => a - b)
  return {
    p10: percentile(sorted, 0.1),
    p50: percentile(sorted, 0.5),
    p99: percentile(sorted, 0.99),
  }
}
