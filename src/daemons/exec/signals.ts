/** Listens for the signals that are meant for the program. */
import { readFileSync } from 'node:fs'

/** A terminal sends these to its whole foreground process group, so the program has them already. */
const ofTerminal: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT', 'SIGWINCH']
const passedOn: readonly NodeJS.Signals[] = [
  ...ofTerminal,
  ...(['SIGTERM', 'SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGALRM'] as const),
]

export const asksToEnd = (signal: NodeJS.Signals): boolean =>
  signal === 'SIGTERM' || signal === 'SIGINT' || signal === 'SIGQUIT'

/** Returns a function that removes the listeners. */
export function onSignals(heard: (signal: NodeJS.Signals, isShared: boolean) => void): () => void {
  const listener = (signal: NodeJS.Signals): void => {
    heard(signal, ofTerminal.includes(signal) && isInForeground())
  }
  for (const signal of passedOn) process.on(signal, listener)
  return () => {
    for (const signal of passedOn) process.off(signal, listener)
  }
}

/** Node does not say who sent a signal. In the foreground of a terminal, it is taken to be the terminal. */
function isInForeground(): boolean {
  try {
    const stat = readFileSync('/proc/self/stat', 'utf8')
    // The fields are those of proc(5), after the name in brackets.
    const [, , group, , , foreground] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    return group === foreground
  } catch {
    return process.stdout.isTTY || process.stderr.isTTY
  }
}
