/**
 * Runs Quint on the specification. It uses the TypeScript backend, because the other one is downloaded on first use.
 * Paths are relative to the repository, which must be the current directory.
 */
import { execFile } from 'node:child_process'
import { mkdtemp, readFile, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { readTrace, record, type TraceState } from './itf.js'

const specification = 'test/faults/formal/countersign.qnt'
const program = path.join('node_modules', '@informalsystems', 'quint', 'dist', 'src', 'cli.js')

export type Trace = readonly TraceState[]

export interface Walk {
  readonly traces: number
  /** The number of actions per trace. */
  readonly steps: number
  readonly seed: number
}

/** Rejects with Quint's output if it fails. Quint is killed after `timeoutMs`. */
async function quint(args: readonly string[], timeoutMs: number): Promise<void> {
  const limits = { timeout: timeoutMs, maxBuffer: 1 << 26 }
  try {
    await promisify(execFile)(process.execPath, [program, ...args], limits)
  } catch (thrown) {
    const said = thrown as { readonly stdout?: string; readonly stderr?: string }
    const what = `${said.stdout ?? ''}${said.stderr ?? ''}`.trim()
    throw new Error(`quint ${args.join(' ')}: ${what === '' ? String(thrown) : what}`, {
      cause: thrown,
    })
  }
}

/**
 * Runs the specification's tests, which are deterministic schedules, and returns their traces by name. Rejects on a
 * type error or a failed test.
 */
export async function scheduleTraces(): Promise<ReadonlyMap<string, Trace>> {
  return withTraces('{test}.json', async (output) => {
    const args = ['test', '--backend=typescript', '--max-samples=1', output]
    await quint([...args, specification], 540_000)
  })
}

/** Returns false for a schedule that breaks a rule on purpose, which the core cannot reproduce. */
export function followsAllRules(trace: Trace): boolean {
  const rules = record(trace[0]?.variable('rules'))
  return Object.values(rules).every((isKept) => isKept === true)
}

/** Returns random traces. Rejects if one violates an invariant. */
export async function randomTraces(walk: Walk): Promise<readonly Trace[]> {
  const traces = await withTraces('{seq}.json', async (output) => {
    const args = [
      'run',
      '--backend=typescript',
      output,
      '--invariant=safety',
      `--seed=${walk.seed}`,
      `--max-steps=${walk.steps}`,
      `--max-samples=${walk.traces}`,
      `--n-traces=${walk.traces}`,
    ]
    await quint([...args, specification], 60_000 + walk.traces * walk.steps * 100)
  })
  return [...traces.values()]
}

/** Passes `run` the option that directs traces to a temporary folder, and returns them by name, shorter names first. */
async function withTraces(
  pattern: string,
  run: (output: string) => Promise<void>,
): Promise<ReadonlyMap<string, Trace>> {
  const directory = await mkdtemp(path.join(tmpdir(), 'countersign-traces-'))
  try {
    await run(`--out-itf=${path.join(directory, pattern)}`)
    const names = (await readdir(directory)).sort((a, b) => a.length - b.length || (a < b ? -1 : 1))
    const traces = new Map<string, Trace>()
    for (const name of names) {
      const trace = readTrace(await readFile(path.join(directory, name), 'utf8'))
      traces.set(path.basename(name, '.json'), trace)
    }
    return traces
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
