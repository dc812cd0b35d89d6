/**
 * `npm run bench`: prints the main table of figures, or runs the benchmark that an option names (docs/internals/performance.md).
 * Absolute times say little on a shared machine: compare the figures of one run with each other.
 */
import { readFlags, type BenchFlags } from './command-line.js'

type Benchmark = (flags: BenchFlags) => Promise<number>

/** Imports only the chosen benchmark, because the others would add to the memory of the measuring process. */
async function chosen(flags: BenchFlags): Promise<Benchmark> {
  if (flags.load) return (await import('./load-report.js')).runLoad
  if (flags.peer !== undefined) return (await import('./peer/report.js')).runComparison
  if (flags.commands || flags.private) return (await import('./commands/report.js')).runCommands
  if (flags.floor) return (await import('./layers/report.js')).runLayers
  if (flags.curve) return (await import('./curve/report.js')).runCurve
  if (flags.audit) return (await import('./audit/report.js')).runAudit
  if (flags.risk) return (await import('./risk/report.js')).runRisk
  if (flags.edge) return (await import('./edge/report.js')).runEdge
  if (flags.units) return (await import('./replicas/report.js')).runReplicas
  if (flags.fleet) return (await import('./fleet/report.js')).runFleet
  if (flags.admission) return (await import('./admission/report.js')).runAdmission
  if (flags.flags) return (await import('./flags/report.js')).runFlags
  if (flags.agent) return (await import('./agent/report.js')).runAgent
  if (flags['fan-out']) return (await import('./fan-out/report.js')).runFanOut
  if (flags.growth) return (await import('./growth/report.js')).runGrowth
  if (flags.stalls) return (await import('./stalls/report.js')).runStalls
  if (flags.large) return (await import('./import/large-change.js')).runLargeChange
  if (flags.import) return (await import('./import/report.js')).runImport
  return (await import('./summary/report.js')).runSummary
}

const flags = readFlags()
const run = await chosen(flags)
process.exit(await run(flags))
