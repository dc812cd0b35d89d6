/** Listens for the signals that are meant for the program. */
import { constants } from 'node:os'
import {
  forwardedSignals,
  onSignals,
  stopSignals,
  terminalSignals,
} from '../../base/process-signals.js'
import { hasProc, isWriteOnly, readProc, readStat, targetOf } from './processes.js'

export const asksToEnd = (signal: NodeJS.Signals): boolean => stopSignals.includes(signal)

/** `isShared` says that the program has the signal already. Returns a function that removes the listeners. */
export function onProgramSignals(
  heard: (signal: NodeJS.Signals, isShared: boolean) => void,
): () => void {
  return onSignals(forwardedSignals, (signal) => {
    heard(signal, terminalSignals.includes(signal) && isInForeground())
  })
}

/** Node does not say who sent a signal. In the foreground of a terminal, it is taken to be the terminal. */
function isInForeground(): boolean {
  if (!hasProc()) return process.stdout.isTTY || process.stderr.isTTY
  const [, , group, , , foreground] = readStat('self')
  return group === foreground
}

/**
 * Node resets ignored signals before any of our code runs. So they are taken from our parent, and from the traces of
 * `nohup`: the shell's name of the command, its output file, and an input that cannot be read.
 */
export function findIgnoredSignals(
  variables: Readonly<NodeJS.ProcessEnv>,
): readonly NodeJS.Signals[] {
  const [, mask = '0'] = /^SigIgn:\s+(\w+)/m.exec(readProc(`${process.ppid}/status`)) ?? []
  const isIgnored = (signal: NodeJS.Signals): boolean =>
    ((BigInt(`0x${mask}`) >> BigInt(constants.signals[signal] - 1)) & 1n) === 1n
  // Shells and `time` ignore the other signals only for themselves.
  const ignored = new Set((['SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const).filter(isIgnored))
  const isNamed = /(^|\/)nohup$/.test(variables['_'] ?? '') || targetOf(1).endsWith('/nohup.out')
  if (isNamed || isWriteOnly(0)) ignored.add('SIGHUP')
  return [...ignored]
}
