import { Option, type Command } from 'commander'
import type { WatchEvent } from '../../client/index.js'
import { CountersignError } from '../../base/errors.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import {
  follow,
  Memory,
  openValues,
  putBack,
  putInPlace,
  readConfiguration,
  readPlan,
  runReload,
  type Configuration,
  type InstallOptions,
} from '../../daemons/file-agent/index.js'
import { failureJson, type Output } from '../output.js'
import type { Session } from '../session.js'
import { addReaderOptions, readerOf, type ReaderOptions } from '../shared-options.js'
import { runChecks } from './agent-check.js'
import { failureText } from './failure-line.js'

interface Options extends ReaderOptions {
  readonly once?: true
  readonly reload: boolean
  readonly check?: true
  readonly recheck?: string
}

export function define(command: Command, open: OpenSession): void {
  addReaderOptions(command)
    .argument('<file>', 'the plan: templates, target files and reload command (YAML)')
    .option('--once', 'update the files, or check the changes that wait, and exit')
    .option('--no-reload', 'write the files, but do not reload the service')
    .addOption(checkOption('--check', "write nothing: run the plan's check on open changes"))
    .addOption(checkOption('--recheck <change>', "run the plan's check on this change again"))
    .addHelpText('after', remarks)
    .action(async (file: string, options: Options) => {
      const { once, reload } = options
      const session = open()
      const { output, environment } = session
      const { reload: planned, ...writing } = await readPlan(session.resolve(file))
      if (options.check === true || options.recheck !== undefined) {
        await runChecks(session, writing, options)
        return
      }
      const plan = reload && planned !== undefined ? { ...writing, reload: planned } : writing
      const { clusterId } = await session.cluster()
      const memory = await Memory.open(plan.memory, [clusterId, plan.prefix])
      const run: InstallOptions['run'] = (reload) => runReload(reload, environment.variables)
      const installOptions = { plan, memory, run }
      if (memory.loss !== null) {
        const lost = `${escapeLine(plan.memory)} ${escapeLine(memory.loss)}`
        output.warn(`${lost}. Starting without it.`)
      }
      if (memory.former.length > 0) await undo(memory, output)

      const client = await session.client({ proven: true, requireIdentity: true })
      const { prefix, service: consumer } = plan
      // Without --unit, the whole service counts as one rollout unit.
      const reader = readerOf({ unit: consumer, ...options })
      const reading = () => client.list(prefix, reader)
      const initial = await readConfiguration(reading, memory.configuration)
      const { configuration, outage } = initial
      if (outage !== null) {
        const since = `revision ${configuration.revision}`
        output.warn(
          `Cannot get verified values from the cluster. Using the last ones, from ${since}. (${outage.code})`,
        )
      }
      if (once === true) {
        printInstalled(output, configuration, await install(installOptions, configuration, session))
        return
      }

      environment.outliveOutput()
      const stop = new AbortController()
      const done = environment.onInterrupt(() => {
        done()
        stop.abort()
      })
      const { signal } = stop
      const afterRevision = configuration.revision
      const events = client.watch({ prefix, consumer, signal, afterRevision, ...reader })
      const installer = new Installer(installOptions, session)
      try {
        await installer.use(configuration)
        for await (const next of follow(events, configuration, outageReporter(output))) {
          await installer.use(next)
        }
      } catch (thrown) {
        if (!signal.aborted) throw thrown
      } finally {
        done()
      }
    })
}

/** A check tries the latest values, and not those of one unit. */
function checkOption(flags: string, meaning: string): Option {
  return new Option(flags, meaning).conflicts(['unit', 'label'])
}

const remarks = `
It writes only verified values. If a reload fails, it restores the previous
files. With --json each event is one line; result.event is placed, kept or
resuming. Plan and templates: docs/reading-configuration.md#file-agent

With --check it signs pass or fail for each open change whose rule requires the
check; result.event is checked, unchecked, idle or resuming. See docs/checks.md`

/** After a failed install the previous files stay, and the install is retried with backoff. */
class Installer {
  readonly #installOptions: InstallOptions
  readonly #session: Session
  #last: Configuration | null = null
  #pauseMs = 0
  #retryAtMs = Infinity

  constructor(installOptions: InstallOptions, session: Session) {
    this.#installOptions = installOptions
    this.#session = session
  }

  async use(configuration: Configuration): Promise<void> {
    const { output, environment } = this.#session
    const isNew = configuration !== this.#last
    if (!isNew && environment.wallMs() < this.#retryAtMs) return
    if (isNew) {
      this.#last = configuration
      this.#pauseMs = 0
    }
    try {
      const files = await install(this.#installOptions, configuration, this.#session)
      printInstalled(output, configuration, files)
      if (this.#installOptions.memory.isKept) {
        this.#retryAtMs = Infinity
        return
      }
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      if (error.code === 'INTERNAL') throw thrown
      output.warn(failureText(error))
      if (output.json) {
        output.result({ event: 'kept', error: failureJson(error) }, () => [])
      }
    }
    this.#pauseMs = Math.min(Math.max(10_000, this.#pauseMs * 2), 600_000)
    this.#retryAtMs = environment.wallMs() + this.#pauseMs
  }
}

/**
 * Writes the files and reloads, and remembers the configuration even if that fails. On a signal the agent first
 * finishes the reload, or restores the previous files. A second signal ends it at once; the next start restores them.
 */
async function install(
  { plan, memory, run }: InstallOptions,
  configuration: Configuration,
  { output, environment }: Session,
): Promise<readonly string[]> {
  const done = environment.onInterrupt(() => {
    done()
    output.warn(
      `Stopping when ${escapeLine(plan.service)} has its files. Interrupt again to stop now.`,
    )
  })
  memory.learn(configuration)
  try {
    const files = await putInPlace({ plan, memory, run }, await openValues(plan, configuration))
    await memory.keep().catch((thrown: unknown) => {
      output.warn(failureText(CountersignError.from(thrown)))
    })
    return files
  } catch (thrown) {
    // Ignore a failure to save the state: the original error is more useful.
    await memory.keep().catch(() => undefined)
    throw thrown
  } finally {
    done()
  }
}

/** Restores the files of an interrupted update. If that fails, it is retried before the next write. */
async function undo(memory: Memory, output: Output): Promise<void> {
  const why = 'The last run stopped in the middle of an update'
  try {
    await putBack(memory)
    output.warn(`${why}. Restored the previous files.`)
  } catch (thrown) {
    output.warn(`${why}. ${failureText(CountersignError.from(thrown))}`)
  }
}

function printInstalled(
  output: Output,
  { revision }: Configuration,
  files: readonly string[],
): void {
  output.result({ event: 'placed', revision, files }, () =>
    files.length === 0
      ? [`up to date with revision ${revision}`]
      : files.map((file) => `wrote ${escapeLine(file)} (revision ${revision})`),
  )
}

/** Warns once per outage, not once per retry. */
function outageReporter(output: Output): (event: WatchEvent) => void {
  let isInOutage = false
  return (event) => {
    if (event.kind === 'started') isInOutage = false
    if (event.kind !== 'resuming' || isInOutage) return
    isInOutage = true
    const { error } = event
    output.warn(
      `Cannot follow the cluster. Keeping the current files and retrying. (${error.code})`,
    )
    if (output.json) output.result({ event: 'resuming', error: failureJson(error) }, () => [])
  }
}
