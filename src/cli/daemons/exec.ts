import { constants } from 'node:os'
import type { Command } from 'commander'
import { isId } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { usage, withAdvice } from '../../base/failures.js'
import { parseTime } from '../../base/time-text.js'
import { runProgram, usualStopMs, type Ending, type RunOptions } from '../../daemons/exec/index.js'
import type { OpenSession } from '../command-module.js'
import { identityOption, readIdentities } from '../sealing/identities.js'
import type { Session } from '../session.js'
import { addReaderOptions, gather, readerOf, type ReaderOptions } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { failureText } from './failure-line.js'

interface Options extends ReaderOptions {
  readonly service?: string
  readonly identity?: string
  readonly allow?: readonly string[]
  readonly onChange: string
  readonly stopTimeout: string
  readonly cache?: string
}

export function define(command: Command, open: OpenSession): void {
  addReaderOptions(command)
    .usage('<prefix> [options] -- <program...>')
    .argument('<prefix>', 'the values that become variables, e.g. /prod/payments/')
    .argument('<program...>', 'the program and its arguments, after --')
    .option('--service <name>', 'name of the service, for risk reports and as the default unit')
    .option('--identity <file>', 'identity file of the service (default: $COUNTERSIGN_IDENTITY)')
    .option('--allow <name>', 'let a setting have this name that can run code; repeatable', gather)
    .option('--on-change <action>', 'restart, or a signal to send, e.g. SIGHUP', 'restart')
    .option(
      '--stop-timeout <time>',
      'time between SIGTERM and SIGKILL at a restart',
      `${usualStopMs / 1000}s`,
    )
    .option('--cache <dir>', 'keep the last values here, to start while the cluster is down')
    .addHelpText('after', remarks)
    .action(async (prefix: string, program: readonly string[], options: Options) => {
      const session = open()
      const { output, environment } = session
      if (session.afterDashes.length !== program.length) {
        throw usage('The program must come after --.', `Write it like this: ${example}`)
      }
      if (output.json) throw usage('exec has no --json, because stdout belongs to the program.')
      const file = options.identity ?? environment.variables['COUNTERSIGN_IDENTITY'] ?? ''
      environment.outliveOutput()
      const ending = await runProgram({
        ...{ prefix, command: program, allowed: options.allow ?? [] },
        onChange: actionOf(options.onChange),
        stopMs: Math.min(parseTime(options.stopTimeout), 2 ** 31 - 1),
        inherited: environment.variables,
        workingDirectory: environment.workingDirectory,
        identity: file === '' ? undefined : await readIdentities(session, file),
        identityOption: identityOption(session),
        reading: await readingOf(session, options),
        note: (line) => {
          output.note(`countersign: ${escapeLine(line)}`)
        },
        problem: (error) => {
          output.note(`countersign: ${failureText(error)}`)
        },
      }).catch(throwWithNextStep)
      session.exitCode = endLike(ending)
    })
}

const example = 'countersign exec /prod/payments/ -- node server.js'

const remarks = `
The program gets only verified values: db/host becomes db_host. Signals and the
exit status are passed on. A change that cannot become an environment is refused,
and the program keeps running. With --as it reports what it has applied or refused.
See docs/file-agent.md#environment-variables`

/** The usual advice for refused values, a rollback, is wrong at a start: most often an option is missing. */
function throwWithNextStep(thrown: unknown): never {
  if (!(thrown instanceof CountersignError) || thrown.code !== 'VALUES_REFUSED') throw thrown
  const next = 'The program was not started. Correct the options or the values, and run this again.'
  throw withAdvice(thrown, next)
}

function actionOf(text: string): RunOptions['onChange'] {
  if (text === 'restart') return text
  const signal = text.toUpperCase().replace(/^(SIG)?/, 'SIG')
  if (Object.hasOwn(constants.signals, signal)) return signal as NodeJS.Signals
  throw usage(`--on-change takes restart or a signal such as SIGHUP, and not "${text}".`)
}

async function readingOf(session: Session, options: Options): Promise<RunOptions['reading']> {
  const { service, cache } = options
  if (service !== undefined && !isId(service)) {
    throw usage(`"${service}" is not the name of a service.`, 'Use a to z, 0 to 9 and "-".')
  }
  const { nodes, caNow: ca, genesisBytes: genesis, restores } = await session.cluster()
  const { readAs } = await session.readAs()
  if (readAs?.signer.mayAskOwner === true) {
    throw usage(
      'exec signs a report every few seconds, and this key may ask its owner each time.',
      'Give the key file of a service with --key, or leave out --as.',
    )
  }
  const unit = options.unit ?? service ?? readAs?.person
  const { audience, address = nodes.map(({ client }) => client) } = session.options
  return {
    cluster: { addresses: address, ca },
    trust: { genesis, restores },
    startWithinMs: session.timeoutMs(),
    ...readerOf({ ...options, ...(unit !== undefined && { unit }) }),
    ...(service !== undefined && { service }),
    ...(cache !== undefined && { cacheDir: session.resolve(cache) }),
    ...(readAs && {
      report: {
        ...{ key: readAs.signer, person: readAs.person },
        ...(audience !== undefined && { audience }),
      },
    }),
  }
}

/** The other signals would write a core file of this process, with its keys. */
const repeatedSignals = /^SIG(HUP|INT|TERM|KILL|PIPE|ALRM|USR1|USR2)$/

/** Returns the exit code. A shell stops its script at Ctrl-C only if the command dies of the signal, so this one does. */
function endLike(ending: Ending): number {
  if ('code' in ending) return ending.code
  const { signal } = ending
  if (repeatedSignals.test(signal)) {
    process.once('exit', () => {
      // Removing the last listener restores the system's default, also for SIGPIPE, which Node ignores.
      if (signal !== 'SIGKILL') process.on(signal, () => undefined).removeAllListeners(signal)
      process.kill(process.pid, signal)
    })
  }
  return 128 + constants.signals[signal]
}
