/** Runs a program with the values that its replica has verified and chosen. */
import { definedFields } from '../../base/defined-fields.js'
import { failure } from '../../base/failures.js'
import { applyV8Settings } from '../../base/v8-settings.js'
import { workDone } from '../../base/work-done.js'
import { openReplica, type ReplicaOptions } from '../../client/library/open-config.js'
import { freshText, isOutage } from '../../client/api/follow/index.js'
import { flagFoldersOf } from '../../domain/flags/index.js'
import type { LocalPort } from '../local-port/index.js'
import { newToken, variablesOfPort, type ServeAddress } from '../serve-address.js'
import { Bystanders } from './bystanders.js'
import { ProgramEnvironments, type EnvironmentOptions } from './environments.js'
import { ProcessTree } from './process-tree.js'
import { findStartBytesMax, type ProgramEnding } from './program.js'
import { asksToEnd, findIgnoredSignals } from './signals.js'
import { Supervisor, type SupervisorOptions } from './supervisor.js'
import { refuseOutdatedPrefixes } from './moved-values.js'

/** Default time for a program and its children to end. Exceeded: they are killed. See docs/reference/limits.md#exec. Unlisted. */
export const usualStopMs = 10_000

export interface RunOptions
  extends
    EnvironmentOptions,
    Omit<SupervisorOptions, 'prefixes' | 'tree' | 'bystanders' | 'ignored' | 'reportsAs' | 'port'> {
  /** Where the program gets its local port. */
  readonly serveAt?: ServeAddress | undefined
  readonly reading: Omit<ReplicaOptions, 'prefix' | 'identity'>
  /** True if the prefixes that it follows are only the last known ones. */
  readonly isUnconfirmed?: boolean
  /** The sets of prefixes that it followed before. */
  readonly readBefore?: readonly (readonly string[])[] | undefined
}

/** Resolves when the program has ended and the cluster has been told. */
export async function runProgram(options: RunOptions): Promise<ProgramEnding> {
  const { serveAt, prefix, shared = [], problem: unexpected } = options
  if (serveAt === undefined) return supervise(options, undefined)
  // Without a port, exec does not pay for a server.
  const { openLocalPort } = await import('../local-port/index.js')
  const token = newToken()
  const port = await openLocalPort(serveAt, { token, prefixes: [prefix, ...shared], unexpected })
  const portVariables = variablesOfPort(port.url, token)
  return supervise({ ...options, portVariables }, port).finally(() => port.close())
}

async function supervise(options: RunOptions, port: LocalPort | undefined): Promise<ProgramEnding> {
  const { reading, prefix, shared = [], follows, onChange, isJob, note } = options
  const prefixes = [prefix, ...shared]
  const isUnconfirmed = follows !== undefined && options.isUnconfirmed === true
  if (process.pid === 1) {
    note(
      'As process 1, exec cannot collect orphans, so they stay as zombies. Use `docker run --init`, or put `tini --` before it.',
    )
  }
  const ignored = findIgnoredSignals(options.inherited).filter((signal) => signal !== onChange)
  for (const signal of ignored) process.on(signal, () => undefined)
  const environments = new ProgramEnvironments({
    ...options,
    service: reading.service,
    systemBytesMax: findStartBytesMax(options.command, options.inherited),
  })
  const restarts = onChange === 'restart'
  const isDelivered =
    restarts ||
    onChange === 'none' ||
    onChange === 'SIGKILL' ||
    asksToEnd(onChange) ||
    port !== undefined
  workDone('loading of exec')
  const restoreV8Settings = applyV8Settings('reader')
  const source = await openReplica(
    { ...reading, prefix: prefixes, ...definedFields({ identity: options.identity }) },
    {
      listener: {
        stale: ({ code, message }) => note(`${message} (${code})`),
        fresh: (wasStale) => {
          if (wasStale) note(freshText)
        },
        problem: options.problem,
      },
      supervised: {
        isJob,
        // A job would never get the values of an added prefix.
        readBefore: isUnconfirmed && !isJob ? options.readBefore : undefined,
        isUnnamed: options.leftOut !== undefined,
        restarts: restarts || port !== undefined,
        takesTurns: options.spreadMs !== 0,
        isOnlySignalled: !isDelivered,
        hasNoHealthCheck: options.health === undefined,
        readMode: {
          kind: 'environment',
          hasIdentity: options.identity !== undefined,
          allowed: options.allowed,
          ...(port && { live: restarts ? flagFoldersOf(prefixes) : prefixes }),
        },
      },
    },
  ).finally(restoreV8Settings)
  port?.dateBy(() => source.freshness.ageMs)
  if (port !== undefined) source.simulateOn(port.sample, port.flagFolders)
  const { why } = source.freshness
  if (options.needsCurrentValues && why !== undefined) {
    const isDown = isOutage(why.code)
    // Only a job that names a cache has accepted old values during an outage.
    if (!isDown || reading.cacheDir === undefined) {
      await source.close()
      const remedy = isDown
        ? 'Run this again when the nodes answer, or add --cache to accept the last known values.'
        : 'Correct what the line above says, and run this again.'
      const next = `The program was not started. ${remedy}`
      throw failure(why.code, 'This job cannot get the current values.', next)
    }
  }
  if (isUnconfirmed && source.freshness.isFresh) {
    await refuseOutdatedPrefixes({ client: source.client, service: follows, prefixes }).catch(
      async (thrown: unknown) => {
        await source.close()
        throw thrown
      },
    )
  }
  const reportsAs = reading.report === undefined ? undefined : reading.reader?.unit
  // They start before the tree sets its mark, so that they do not end with a program.
  const bystanders = new Bystanders()
  const tree = new ProcessTree()
  await bystanders.catchUp()
  return new Supervisor(
    { ...options, prefixes, tree, bystanders, ignored, reportsAs, port },
    source,
    environments,
  )
    .run()
    .finally(() => bystanders.close())
    .finally(applyV8Settings(port === undefined ? 'reader' : 'serving reader'))
}
