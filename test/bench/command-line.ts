/** The options of all benchmarks, and their progress line. */
import { parseArgs } from 'node:util'

const options = {
  quick: { type: 'boolean' },
  json: { type: 'boolean' },
  rounds: { type: 'string' },
  entries: { type: 'string' },
  load: { type: 'boolean' },
  peer: { type: 'string' },
  commands: { type: 'boolean' },
  private: { type: 'boolean' },
  'round-trip-ms': { type: 'string' },
  floor: { type: 'boolean' },
  curve: { type: 'boolean' },
  audit: { type: 'boolean' },
  risk: { type: 'boolean' },
  edge: { type: 'boolean' },
  units: { type: 'boolean' },
  fleet: { type: 'boolean' },
  admission: { type: 'boolean' },
  flags: { type: 'boolean' },
  agent: { type: 'boolean' },
  'fan-out': { type: 'boolean' },
  growth: { type: 'boolean' },
  stalls: { type: 'boolean' },
  only: { type: 'string' },
  dir: { type: 'string' },
  large: { type: 'boolean' },
  import: { type: 'boolean' },
} as const

export type BenchFlags = ReturnType<typeof parseArgs<{ options: typeof options }>>['values']

export function readFlags(): BenchFlags {
  return parseArgs({ options }).values
}

/** A log keeps every line, so it gets at most one in this time. */
const logEveryMs = 5000
let unlogged = ''
let logTimer: NodeJS.Timeout | undefined

/** Shows on stderr what runs now, and for how long the benchmark has run. An empty string clears the line. */
export function progress(line: string): void {
  const seconds = Math.floor(process.uptime())
  const clock = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`
  const text = line === '' ? '' : `[${clock}] ${line}`
  if (process.stderr.isTTY) {
    process.stderr.write(`\r\u001b[K${text}`)
    return
  }
  unlogged = text
  if (logTimer === undefined) logLatest()
}

/** The latest line is only put off, never dropped, because a long step may follow it. */
function logLatest(): void {
  logTimer = undefined
  if (unlogged === '') return
  process.stderr.write(`${unlogged}\n`)
  unlogged = ''
  logTimer = setTimeout(logLatest, logEveryMs).unref()
}
