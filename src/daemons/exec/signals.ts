/** Which signals end the program, and which it ignores from its start. */
import { constants } from 'node:os'
import { stopSignals } from '../../base/process-signals.js'
import { isWriteOnly, readProc, targetOf } from './processes.js'

export const asksToEnd = (signal: NodeJS.Signals): boolean => stopSignals.includes(signal)

/** The default time that Kubernetes gives a pod between its stop signal and SIGKILL. */
export const usualGraceMs = 30_000

/** A shell, or a program such as HAProxy, reports the signal that has stopped it as 128 plus its number. */
export const isExitCodeOfStop = (code: number, signal: NodeJS.Signals): boolean =>
  code === 0 || code === 128 + constants.signals[signal]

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
