import { existsSync } from 'node:fs'
import { constants } from 'node:os'
import { Option, type Command } from 'commander'
import { isId } from '../../core/approval/index.js'
import { splitAddress } from '../../base/address.js'
import { CountersignError } from '../../base/errors.js'
import { usage, withAdvice } from '../../base/failures.js'
import { parseTime } from '../../base/time-text.js'
import {
  checkMsMax,
  findInheritedDescriptors,
  parseHealthUrl,
  parseMetricsSource,
  parseServeAddress,
  runProgram,
  shellWords,
  usualStopMs,
  type ProgramEnding,
  type RunOptions,
} from '../../daemons/exec/index.js'
import { checkPrefixes } from '../../domain/formats/settings/several-prefixes.js'
import type { OpenSession } from '../command-module.js'
import { identityOption, readIdentities } from '../sealing/identities.js'
import type { Session } from '../session.js'
import {
  addReaderOptions,
  artifactOption,
  gather,
  readerOf,
  reportedArtifact,
  type ReaderOptions,
} from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { choosePrefixes, example } from './exec-prefixes.js'
import { failureText } from './failure-line.js'
import {
  actAsService,
  claimReplicaName,
  findService,
  nodeFileIn,
  requireJoinedForTrials,
} from './as-service.js'
import { openDefaultCache } from './service-state.js'
import { cacheFolderOf } from '../../client/api/joined-folder.js'

interface Options extends ReaderOptions {
  readonly service?: string
  readonly artifact?: string
  readonly identity?: string
  readonly allow?: readonly string[]
  readonly serve?: string
  readonly onChange: string
  readonly stopTimeout: string
  readonly health?: string
  readonly metrics?: string
  readonly ready?: string
  readonly startTimeout?: string
  readonly spread?: string
  readonly dev?: true
  readonly once?: boolean
  readonly trial?: true
  readonly trialRequest?: readonly string[]
  readonly trialCopy?: readonly string[]
  readonly check?: true
  readonly recheck?: string
  readonly cache?: string | undefined
}

const forServices = [
  'onChange',
  'health',
  'metrics',
  'ready',
  'spread',
  'trial',
  'check',
  'recheck',
]

export function define(command: Command, open: OpenSession): void {
  addReaderOptions(command)
    .usage('[prefix...] [options] -- <program...>')
    .argument(
      '[prefix]',
      'one or more, whose values become variables (default: those of the service that joined here)',
    )
    .argument('[program...]', 'the program and its arguments, after --')
    .option(
      '--service <name>',
      'name of the service, for risk reports, as the default replica, and for --dev',
    )
    .option(...artifactOption)
    .option(
      '--identity <file>',
      'identity file of the service (default: $COUNTERSIGN_IDENTITY, or that of `join`)',
    )
    .option('--allow <name>', 'let a setting have this name that can run code; repeatable', gather)
    .option(
      '--serve <address>',
      'serve the program its flags and values, live, at a loopback host:port or unix:PATH',
    )
    .option(
      '--on-change <action>',
      'restart, a signal to send, e.g. SIGHUP, or with --serve none',
      'restart',
    )
    .option(
      '--stop-timeout <time>',
      'time between SIGTERM and SIGKILL at a restart',
      `${usualStopMs / 1000}s`,
    )
    .option('--health <check>', 'URL or shell command that succeeds while the program is healthy')
    .option(
      '--metrics <source>',
      'URL or name of the metric that counts its requests, or off (default: the usual ones, beside --health)',
    )
    .option(
      '--start-timeout <time>',
      'time to become healthy (default: 5m; 30s or more at a restart)',
    )
    .option('--ready <host:port>', 'answer readiness probes here, and fail them before a restart')
    .option('--spread <time>', 'delay each restart at random by up to this time; 0 for at once')
    .addOption(
      new Option(
        '--once',
        'run a job: only with current values, and without changes or reports',
      ).conflicts(forServices),
    )
    .addOption(
      new Option(
        '--dev',
        'run on your own machine, as no replica, with secrets from your environment',
      ).conflicts([...forServices, 'unit', 'label', 'cache']),
    )
    .option(
      '--cache <dir>',
      'keep the last values here, to start while the cluster is down (default: in the folder of `join`; none with --once)',
    )
    .option('--trial', 'also try proposed changes with an isolated copy of the program')
    .option(
      '--trial-request <check>',
      'URL or shell command whose answer a trial compares; repeatable',
      gather,
    )
    .option(
      '--trial-copy <path>',
      'file or folder that a trial gets a copy of, even if it is private; repeatable',
      gather,
    )
    .option('--check', 'only try proposed changes, and run no live program')
    .option('--recheck <change>', 'only try this change, and replace its result')
    .addHelpText('after', remarks)
    .action(async (first: string | undefined, rest: readonly string[], options: Options) => {
      const descriptors = findInheritedDescriptors()
      const session = open()
      const { output, environment } = session
      const program = session.afterDashes
      const given = [first ?? '', ...rest].slice(0, -program.length)
      if (program.length === 0 || given.slice(1).some((word) => !word.startsWith('/'))) {
        throw usage('The program must come after --.', `Write it like this: ${example}`)
      }
      if (output.json) throw usage('exec has no --json, because stdout belongs to the program.')
      const onlyTries = options.check === true || options.recheck !== undefined
      const tries = onlyTries || options.trial === true
      if (!tries && options.trialRequest !== undefined)
        throw usage('--trial-request needs --trial.', 'Add --trial.')
      if (!tries && options.trialCopy !== undefined)
        throw usage('--trial-copy needs --trial.', 'Add --trial.')
      const serveAt =
        options.serve === undefined
          ? undefined
          : parseServeAddress('--serve', options.serve, environment.workingDirectory)
      const dev =
        options.dev && (await (await import('./dev-run.js')).planDevRun(session, given, options))
      const { joined, startWithinMs } = dev
        ? { joined: undefined, startWithinMs: session.timeoutMs() }
        : await (onlyTries ? findService : actAsService)(session, {
            reads: given,
            name: options.service,
            nodeFile:
              options.cache === undefined ? undefined : nodeFileIn(session.resolve(options.cache)),
          })
      const [prefix = '/', ...shared] =
        dev?.prefixes ?? (await choosePrefixes(session, given, joined))
      checkPrefixes([prefix, ...shared])
      const { COUNTERSIGN_IDENTITY: named = '' } = environment.variables
      const file = options.identity ?? (named === '' ? (joined?.identityFile ?? '') : named)
      const described = {
        prefix,
        shared,
        command: program,
        serveAt,
        allowed: options.allow ?? [],
        startMs: parseTimer(options.startTimeout),
        health: parseHealth(options, environment),
        inherited: environment.variables,
        workingDirectory: environment.workingDirectory,
      }
      const metrics =
        options.metrics === undefined
          ? undefined
          : parseMetricsSource('--metrics', options.metrics, described.health)
      const cache =
        options.cache ??
        (joined &&
          (onlyTries
            ? cacheFolderOf(session.directory, joined.id)
            : await openDefaultCache(session, joined.id)))
      const live = async (): Promise<void> => {
        const usual = joined && {
          service: joined.id,
          unit: options.unit ?? (await claimReplicaName(session, joined)),
        }
        environment.runAs('daemon')
        const ending = await runProgram({
          ...described,
          descriptors,
          metrics,
          onChange: dev && serveAt ? 'none' : actionOf(options),
          stopMs: parseTime(options.stopTimeout),
          spreadMs: parseTimer(options.spread),
          readyAt: options.ready === undefined ? undefined : splitAddress(options.ready),
          isJob: options.once === true || (dev !== undefined && serveAt === undefined),
          needsCurrentValues: options.once === true,
          leftOut: dev?.leftOut,
          follows: given.length === 0 ? joined?.id : undefined,
          isUnconfirmed: joined?.isConfirmed === false,
          readBefore: joined?.readBefore,
          identity: file === '' ? undefined : await readIdentities(session, file),
          identityOption: identityOption(session),
          reading: {
            ...(await readingOf(session, { ...usual, ...options }, cache)),
            startWithinMs,
          },
          note: (line) => {
            output.note(`countersign: ${escapeLine(line)}`)
          },
          problem: (error) => {
            output.note(`countersign: ${failureText(error)}`)
          },
        }).catch(throwWithNextStep)
        session.exitCode = endLike(ending)
      }
      if (!tries) return live()
      const { programOfExec, tryAlone, tryBeside } = await import('./trials.js')
      const tried = programOfExec({
        ...described,
        service: requireJoinedForTrials(joined).id,
        requests: (options.trialRequest ?? []).map((one) =>
          parseCheck('--trial-request', one, environment),
        ),
        copies: (options.trialCopy ?? []).map(session.resolve),
        hidden: [file, cache ?? ''].filter((place) => place !== '').map(session.resolve),
      })
      const trials = {
        session,
        program: tried,
        nodeFile: cache && nodeFileIn(session.resolve(cache)),
      }
      return onlyTries ? tryAlone(trials, options) : tryBeside(trials, live)
    })
}

const remarks = `
The program gets only verified values: db/host becomes db_host. Signals and the
exit status are passed on. A change that cannot become an environment is refused,
and the program keeps running. After \`invite NAME --reads PREFIX\` and \`join\`, it
needs no options to open secrets and to report what it has applied or refused.
With --serve, a flag is no variable and restarts nothing: see docs/guides/flags.md.
See docs/guides/reading-configuration.md and docs/guides/trials.md`

/** The usual advice for refused values, a rollback, is wrong at a start: most often an option is missing. */
function throwWithNextStep(thrown: unknown): never {
  if (!(thrown instanceof CountersignError) || thrown.code !== 'VALUES_REFUSED') throw thrown
  const { changeId, next: advice } = thrown.details
  if (changeId !== undefined && typeof advice === 'string')
    throw withAdvice(thrown, `The program was not started. ${advice}`)
  const next = 'Correct the options or the values, and run this again.'
  throw withAdvice(thrown, `The program was not started. ${next}`)
}

function parseTimer(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  return text === '0' ? 0 : Math.min(parseTime(text), 2 ** 31 - 1)
}

const checkAdvice = (option: string): string =>
  `Give a command or a URL, such as ${option} http://127.0.0.1:8080/healthz.`

function parseHealth(
  { health, startTimeout }: Options,
  environment: Session['environment'],
): RunOptions['health'] {
  if (health !== undefined) return parseCheck('--health', health, environment)
  if (startTimeout !== undefined)
    throw usage('--start-timeout needs --health.', checkAdvice('--health'))
  return undefined
}

function parseCheck(
  option: string,
  text: string,
  { workingDirectory: folder, variables }: Session['environment'],
): NonNullable<RunOptions['health']> {
  const url = parseHealthUrl(text)
  if (url !== undefined) return url
  // As a command, an empty text would always succeed, and `localhost:8080` never.
  if (/^\s*$|^[\w.-]*:[\d/]/.test(text))
    throw usage(`${option} is no command or HTTP URL.`, checkAdvice(option))
  const [program = '', ...parameters] = existsSync('/bin/sh')
    ? shellWords(text, variables)
    : plainWords(option, text)
  return { program, parameters, folder, timeoutMs: checkMsMax }
}

/** An image without a shell can still run a probe program, if a shell would only have split its line. */
function plainWords(option: string, line: string): readonly string[] {
  if (/^ *[\w./-]+( [\w ./:=,@%+-]*)?$/.test(line)) return line.trim().split(/ +/)
  throw usage(
    `This command of ${option} needs /bin/sh, which is missing here.`,
    'Give a URL, or a program and its arguments without quotes, variables or operators.',
  )
}

function actionOf({ onChange: text, serve }: Options): RunOptions['onChange'] {
  if (text === 'none' && serve === undefined) {
    throw usage(
      'With --on-change none, only a local port can bring the program new values.',
      'Add --serve 127.0.0.1:0.',
    )
  }
  if (text === 'restart' || text === 'none') return text
  const signal = text.toUpperCase().replace(/^(SIG)?/, 'SIG')
  if (Object.hasOwn(constants.signals, signal)) return signal as NodeJS.Signals
  throw usage(`--on-change takes restart or a signal such as SIGHUP, and not "${text}".`)
}

async function readingOf(
  session: Session,
  options: Options,
  cache: string | undefined,
): Promise<RunOptions['reading']> {
  const service = options.dev ? undefined : options.service
  if (service !== undefined && !isId(service)) {
    throw usage(`"${service}" is not the name of a service.`, 'Use a to z, 0 to 9 and "-".')
  }
  const cacheDir = cache === undefined ? undefined : session.resolve(cache)
  const cluster = await session.upstreams(cacheDir && nodeFileIn(cacheDir))
  const { readAs } = await session.readAs()
  if (readAs?.signer.mayAskOwner === true && !options.dev) {
    throw usage(
      'exec signs a report every few seconds, and this key may ask its owner each time.',
      'Give the key file of a service with --key, or leave out --as.',
    )
  }
  const unit = options.dev ? undefined : (options.unit ?? service ?? readAs?.person)
  const { audience } = session.options
  // A service soon corrects old values. A job, such as a migration, would do its whole work with them.
  const mayBeStale = options.once !== true || options.cache !== undefined
  return {
    cluster,
    artifact: reportedArtifact(options, session.environment.variables),
    ...readerOf({ ...options, ...(unit !== undefined && { unit }) }),
    ...(service !== undefined && { service }),
    ...(cacheDir !== undefined && mayBeStale && { cacheDir }),
    ...(readAs && {
      report: {
        key: readAs.signer,
        person: readAs.person,
        ...(audience !== undefined && { audience }),
      },
    }),
  }
}

/** The other signals would write a core file of this process, with its keys. */
const repeatedSignals = /^SIG(HUP|INT|TERM|KILL|PIPE|ALRM|USR1|USR2)$/

/** Returns the exit code. A shell stops its script at Ctrl-C only if the command dies of the signal, so this one does. */
function endLike(ending: ProgramEnding): number {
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
