/**
 * What each process signal does to our programs (docs/reference/processes.md#signals). Only a program's entry point may install
 * these listeners: the library leaves the signals of its host alone.
 *
 * The other signals keep Node's behaviour: SIGPIPE and SIGWINCH are ignored, SIGTSTP suspends and SIGCONT resumes.
 */
import { constants } from 'node:os'

/** These ask a program to stop cleanly. By default SIGQUIT would write a core file, with the private keys in it. */
export const stopSignals: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT', 'SIGQUIT']

/** Log rotation sends these. By default SIGUSR1 opens Node's debugger, which asks nobody for a key. */
const ignoredByAll: readonly NodeJS.Signals[] = ['SIGUSR1', 'SIGUSR2']

/** `exec` passes these on to its program. */
export const forwardedSignals: readonly NodeJS.Signals[] = [
  ...stopSignals,
  ...ignoredByAll,
  'SIGHUP',
  'SIGALRM',
  'SIGWINCH',
]

const ignore = (): void => undefined

/** The listeners stay until the exit, because removing the last one restores the system's default. */
export function guardProcess(): void {
  for (const signal of ignoredByAll) process.on(signal, ignore)
  exitUnlessHandled('SIGQUIT')
  setTimeout(() => void closeUnwantedDebugger(), debuggerCheckMs).unref()
}

/** Loading the inspector takes about 5 ms, which the quickest commands are spared. */
const debuggerCheckMs = 250

/** Node obeys a SIGUSR1 that arrives before the first line of our code has run. */
async function closeUnwantedDebugger(): Promise<void> {
  const options = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' ')
  if (!process.features.inspector || /--inspect([-_](brk|wait))?(=|\s|$)/.test(options)) return
  const inspector = await import('node:inspector')
  if (inspector.url() !== undefined) inspector.close()
}

/** Exits as a shell reports the signal, unless another listener is responsible for the shutdown. */
export function exitUnlessHandled(signal: NodeJS.Signals): void {
  const listener = (): void => {
    const isHandled = process.listeners(signal).some((other) => !fallbacks.has(other))
    if (!isHandled) process.exit(128 + constants.signals[signal])
  }
  fallbacks.add(listener)
  process.prependListener(signal, listener)
}

const fallbacks = new Set<unknown>([ignore])

let survivesHangUp = false

/**
 * For a program that runs unattended. Outside a terminal, SIGHUP comes from a service manager or from log rotation, and
 * no longer stops it. In a terminal, it still means that the terminal was closed.
 */
export function runUnattended(): void {
  process.on('SIGALRM', ignore)
  if (process.stdout.isTTY) return
  survivesHangUp = true
  process.on('SIGHUP', ignore)
}

export function asksToStop(signal: NodeJS.Signals): boolean {
  return signal === 'SIGHUP' ? !survivesHangUp : stopSignals.includes(signal)
}

/** Calls back for each signal that asks this program to stop. Returns a function that removes the listeners. */
export function onStopSignal(callback: (signal: NodeJS.Signals) => void): () => void {
  return onSignals([...stopSignals, 'SIGHUP'], (signal) => {
    if (asksToStop(signal)) callback(signal)
  })
}

/** Returns a function that removes the listeners. */
export function onSignals(
  signals: readonly NodeJS.Signals[],
  listener: (signal: NodeJS.Signals) => void,
): () => void {
  for (const signal of signals) process.on(signal, listener)
  return () => {
    for (const signal of signals) process.off(signal, listener)
  }
}
