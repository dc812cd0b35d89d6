/** Finds out when a program has started, and whether it stays healthy. */
import { pause } from '../../base/backoff.js'
import { systemCodeOf } from '../../base/errors.js'
import { runCommand } from '../run-command.js'
import type { Environment } from './environments.js'

/** Time for one health check. Exceeded: the check has failed. See docs/limits.md#exec. */
const checkMsMax = 5_000
/** Time for which the health checks of a started program may fail. Exceeded: the unit is `failing`. */
const failingMsMax = 2_000
// Without a check, a program has started when it has run this long.
const checkEveryMs = 1_000

interface HealthOptions {
  /** A URL, or a command for the shell. */
  readonly check: URL | string | undefined
  readonly environment: Environment
  readonly folder: string
  readonly startMs: number
  readonly signal: AbortSignal
}

/** Yields null when the program becomes healthy, and the reason when it becomes unhealthy. */
export async function* watchHealth(options: HealthOptions): AsyncGenerator<string | null> {
  const { check, startMs, signal } = options
  let dueMs = performance.now() + startMs
  let wasHealthy: boolean | undefined
  do {
    await pause(checkEveryMs, signal)
    const failure = check === undefined || signal.aborted ? null : await ask(check, options)
    if (signal.aborted) return
    const isHealthy = failure === null
    if (isHealthy) dueMs = performance.now() + checkEveryMs + failingMsMax
    if (isHealthy === wasHealthy || (!isHealthy && performance.now() < dueMs)) continue
    const when = wasHealthy === undefined ? `, ${Math.round(startMs / 1000)} s after the start` : ''
    yield isHealthy ? null : `the health check ${failure}${when}`
    wasHealthy = isHealthy
  } while (check !== undefined)
}

/** A failure names neither the command nor the URL, which may hold a secret. */
async function ask(check: URL | string, options: HealthOptions): Promise<string | null> {
  if (typeof check === 'string') {
    const command = { program: '/bin/sh', parameters: ['-c', check], timeoutMs: checkMsMax }
    const variables = Object.fromEntries(options.environment)
    return runCommand({ ...command, folder: options.folder }, variables, 'ignore')
  }
  const { get } = await (check.protocol === 'https:' ? import('node:https') : import('node:http'))
  const signal = AbortSignal.timeout(checkMsMax)
  return new Promise((resolve) => {
    get(check, { agent: false, signal }, (response) => {
      const { statusCode = 0 } = response.resume()
      resolve(statusCode < 400 ? null : `got the status ${statusCode}`)
    }).on('error', (error) => {
      resolve(signal.aborted ? 'timed out' : `got no answer (${systemCodeOf(error) ?? error.name})`)
    })
  })
}
