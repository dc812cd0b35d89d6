/** Starts a node from its storage, engine and ports, and stops it in order. */
import type { Logger } from 'pino'
import { loadNodeConfig } from '../node/config/index.js'
import { errorTable, type ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { InvariantViolation } from '../../base/invariant.js'
import { shrinkHeapAtRest } from '../../base/shrink-heap.js'
import { applyV8Settings } from '../../base/v8-settings.js'
import { workDone } from '../../base/work-done.js'
import { inheritSettings, type Inheritance } from './inherited-settings.js'
import { createLogger } from './log-output.js'
import { composeSurvivor, composeTransfer, type SurvivorOptions } from './offline.js'
import { composeNode } from './compose.js'
import { notifyParentWhenReady, reloadOnHangUp, stopRequested } from './process-signals.js'
import type { Survivor, TransferResult } from '../node/index.js'

/**
 * Runs one node until it is asked to stop. Rejects if the node cannot start. After a fatal error, the node logs it and
 * exits with the error's exit code; nothing restarts inside the process.
 */
export async function runNode(configFile: string, { isBrief = false } = {}): Promise<void> {
  try {
    await run(configFile, isBrief)
  } catch (thrown) {
    const { code, message, details } = CountersignError.from(thrown)
    const options = { details: { ...details, runbook: runbookOf(code) }, cause: thrown }
    throw new CountersignError(code, message, options)
  }
}

async function run(configFile: string, isBrief: boolean): Promise<void> {
  const sources = { file: configFile, environment: process.env }
  const given = await loadNodeConfig(sources)
  const inheritance = given.inherit ? await inheritSettings(configFile, given, process.env) : null
  const config = inheritance?.kind === 'taken' ? await loadNodeConfig(sources) : given
  const { log, output } = createLogger(config, isBrief && process.stdout.isTTY)
  if (inheritance !== null) logInheritance(log, inheritance)
  const stopSignal = stopRequested()
  const reloads = new Map<string, () => Promise<void>>()
  reloadOnHangUp(log, reloads)
  const stop = new AbortController()
  const end = (thrown: unknown): void => {
    process.exit(reportFailure(log, thrown))
  }
  process.on('uncaughtException', end)
  // A start with a large state can take so long that its code is no longer worth caching.
  workDone('loading of a node')
  const starting = composeNode({
    config,
    log,
    failed: end,
    stop: stop.signal,
    logLinesLost: () => output.lost,
  })
  // A signal during startup stops the node without waiting for a large log to load. That is safe: the node serves no
  // clients yet, and its stores survive a crash at any point.
  const node = await Promise.race([starting, stopSignal])
  if (typeof node === 'string') {
    starting.catch(() => undefined)
    stop.abort()
    log.info({ signal: node }, 'stopped during startup')
  } else {
    reloads.set('certificates', () => node.reloadCertificates())
    log.info({ client: node.clientAddress, status: node.statusUrl }, 'serving')
    workDone('start of a node')
    const restoreV8Settings = applyV8Settings('node')
    const stopShrinking = shrinkHeapAtRest()
    const stopping = new AbortController()
    void notifyParentWhenReady(() => node.isReady(), stopping.signal)
    const signal = await stopSignal
    stopping.abort()
    stopShrinking()
    log.info({ signal }, 'stopping')
    await node.stop()
    restoreV8Settings()
  }
  process.off('uncaughtException', end)
  await output.close()
}

function logInheritance(log: Logger, inheritance: Inheritance): void {
  if (inheritance.kind === 'taken') {
    log.info({ keys: inheritance.keys }, 'took over the settings of the other nodes')
    return
  }
  log.warn(
    { why: inheritance.why },
    'the settings of the other nodes were not taken over: restart this node once it is a member',
  )
}

/** Requests a leadership transfer, authenticated by the certificate of the node with this configuration. */
export async function transferLeadership(
  configFile: string,
  options: { readonly to: string | null; readonly deadlineMs: number },
): Promise<TransferResult> {
  const config = await loadNodeConfig({ file: configFile, environment: process.env })
  return composeTransfer(config, options)
}

/** Reads what a restore needs from the stores of the stopped node with this configuration. */
export async function inspectSurvivor(
  configFile: string,
  options?: SurvivorOptions,
): Promise<Survivor> {
  return composeSurvivor(
    await loadNodeConfig({ file: configFile, environment: process.env }),
    options,
  )
}

export type { Survivor, SurvivorOptions }
export { restoredStart } from '../node/index.js'

function runbookOf(code: ErrorCode): string {
  const { runbook } = errorTable[code]
  return `docs/operating/runbook.md${runbook === undefined ? '' : `#${runbook}`}`
}

function reportFailure(log: Logger, thrown: unknown): number {
  if (thrown instanceof InvariantViolation) {
    const runbook = runbookOf('INTERNAL')
    log.fatal({ facts: thrown.facts, runbook, stack: thrown.stack }, thrown.message)
    return errorTable.INTERNAL.exit
  }
  const { code, message, details, stack } = CountersignError.from(thrown)
  const runbook = runbookOf(code)
  log.fatal({ code, details, runbook, ...(code === 'INTERNAL' && { stack }) }, message)
  return errorTable[code].exit
}
