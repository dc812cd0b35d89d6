/** Runs a reload command that may be Helm. Unlike other commands, it waits for hooks, and must get to record its end. */
import { spawn } from 'node:child_process'
import { setTimeout as delay } from 'node:timers/promises'
import type { Reload } from '../../../file-agent/index.js'
import type { LiveObject } from '../kubectl.js'

export interface EngineRun {
  readonly variables: Readonly<NodeJS.ProcessEnv>
  /** Aborting ends the command soon, and the call rejects. */
  readonly signal: AbortSignal
  /** Resolves to a hook that runs, or null. It must work after the abort too. */
  readonly runningHook: () => Promise<LiveObject | null>
  /** Called while a hook keeps the command running beyond its time limit. It may throw to give up. */
  readonly overdue: (hook: LiveObject, runningMs: number) => void
  readonly started?: (pid: number) => Promise<void>
  /** Gets a copy of what the command writes to stderr. */
  readonly printed?: (text: string) => void
}

const pollMs = 1_000
/** The time to finish after an abort, and again after SIGTERM. */
const graceMs = 10_000

/** Returns null on success, or a description of the failure. */
export async function runEngine(command: Reload, options: EngineRun): Promise<string | null> {
  const { signal, runningHook, overdue, started } = options
  signal.throwIfAborted()
  const { pid, endsWithin, ended } = start(command, options)
  const began = performance.now()
  let deadline = began + command.timeoutMs
  let wasWaiting = false
  try {
    if (pid !== undefined) await started?.(pid)
    while (!(await endsWithin(pollMs))) {
      const now = performance.now()
      if (signal.aborted) deadline = Math.min(deadline, now + graceMs)
      else if (now < deadline) continue
      const hook = await runningHook()
      if (hook === null && wasWaiting) deadline = now + command.timeoutMs
      wasWaiting = hook !== null
      if (hook === null && now < deadline) continue
      // The hook goes on without Helm. Left running, Helm would afterwards apply a release that is no longer current.
      signal.throwIfAborted()
      if (hook === null) return `timed out after ${command.timeoutMs / 1000} s`
      overdue(hook, now - began)
    }
    return await ended
  } finally {
    if (pid !== undefined && !(await endsWithin(0))) {
      signalGroup(pid, 'SIGTERM')
      // A wrapper script ends at once, while its Helm is still writing its record.
      const until = performance.now() + graceMs
      while (signalGroup(pid, 0) && performance.now() < until) await delay(50)
      signalGroup(pid, 'SIGKILL')
    }
  }
}

interface Started {
  readonly pid: number | undefined
  readonly ended: Promise<string | null>
  readonly endsWithin: (ms: number) => Promise<boolean>
}

function start(
  { program, parameters, folder }: Reload,
  { variables, printed }: EngineRun,
): Started {
  // In its own process group, the command does not get the agent's Ctrl-C.
  const child = spawn(program, parameters, {
    cwd: folder,
    env: variables,
    detached: true,
    stdio: ['ignore', 2, printed === undefined ? 2 : 'pipe'],
  })
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    process.stderr.write(text)
    printed?.(text)
  })
  const end = new AbortController()
  const ended = new Promise<string | null>((resolve) => {
    child.once('error', (error) => {
      resolve(`could not be started: ${error.message}`)
    })
    // A process that the command leaves behind could hold the pipe for ever.
    child.once('exit', () => setTimeout(() => child.stderr?.destroy(), pollMs).unref())
    child.once('close', (code, killer) => {
      resolve(code === 0 ? null : `failed with ${killer ?? `exit code ${String(code)}`}`)
    })
  }).finally(() => {
    end.abort()
  })
  return {
    pid: child.pid,
    ended,
    endsWithin: (ms) => delay(ms, false, { signal: end.signal }).catch(() => true),
  }
}

/** Returns false if this user has no such process group. */
export function signalGroup(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-pid, signal)
  } catch {
    return false
  }
}
