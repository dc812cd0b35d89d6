/**
 * Builds and runs the command line. It uses Commander, because `util.parseArgs` has no subcommands, help or typo
 * suggestions. This file configures Commander not to print errors or exit on its own.
 */
import { Command, CommanderError } from 'commander'
import { internalError } from '../base/crash.js'
import { errorTable } from '../base/error-table.js'
import { CountersignError } from '../base/errors.js'
import { commandGroups, type CommandRow, type CommandRows } from './command-table.js'
import { defineCommand, defineLater } from './command-module.js'
import { asDryRunEnd, DryRunEnd, reportDryRun } from './dry-run.js'
import { fileFailure, toExitCode, usage } from '../base/failures.js'
import { guessedWords } from './guessed-words.js'
import { commonOptionsOf, firstScreen, helpTopics, rareOptionsRemark } from './help.js'
import { topicSummaries } from './help-topics.js'
import { rejoinInvitation } from './join/wrapped-line.js'
import { helpLayout } from './layout/fit-help.js'
import { createOutput } from './output.js'
import { createSession, commandName, type Session } from './session.js'
import { addSharedOptions } from './shared-options.js'
import {
  refuseOptionAsValue,
  refuseOptionsOfParent,
  refuseRepeatedOptions,
} from './strict-arguments.js'
import { guardTextOptions } from './text-options.js'
import { version } from '../base/version.js'
import { workDone } from '../base/work-done.js'
import type { CliEnvironment } from './environment.js'

/** What is known about the running command, for reporting its failure. */
interface Running {
  command: string
  canReadLocally: boolean
}

const allRows: CommandRows = Object.fromEntries(
  commandGroups.flatMap(({ commands }) => Object.entries(commands)),
)

/** Returns the process's exit code. */
export async function runCommandLine(
  argv: readonly string[],
  environment: CliEnvironment,
): Promise<number> {
  const json = wantsJson(argv)
  const running: Running = { command: wordsOf(argv), canReadLocally: false }
  const sessions: Session[] = []
  const at = commandIn(argv)
  const words = argv[at] === 'join' ? rejoinInvitation(argv) : helpAsOption(argv, at)
  const program = createProgram(words, environment, running, sessions)
  try {
    const topic = argv[at] === 'help' ? helpTopics.get(argv[at + 1] ?? '') : undefined
    if (topic !== undefined) {
      helpLayout(environment.stdout).output.writeOut?.(topic(program))
      return 0
    }
    refuseGuess(words.slice(at))
    const end = await program.parseAsync(words, { from: 'user' }).catch(asDryRunEnd)
    for (const { route, output, isDryRun } of sessions) {
      if (end instanceof DryRunEnd) reportDryRun(output, end)
      if (!isDryRun) route.remember(output)
    }
    await sessions.at(-1)?.finish()
    return sessions.at(-1)?.exitCode ?? 0
  } catch (thrown) {
    if (thrown instanceof CommanderError && thrown.exitCode === 0) return 0
    const failed = asFailure(thrown, running.command)
    const error = (await sessions.at(-1)?.route.explain(failed)) ?? failed
    const { command, canReadLocally } = running
    const clusterOption = sessions.at(-1)?.output.clusterOption
    const how = { json, command: () => command, canReadLocally, clusterOption }
    createOutput(environment, how).failure(error)
    // A refusal is an answer, so the nodes can be asked. After silence, that would only be a second wait.
    if (!errorTable[error.code].retryable && error.code !== 'CANCELLED') {
      await sessions.at(-1)?.finish()
    }
    return toExitCode(error)
  } finally {
    for (const session of sessions) session.close()
  }
}

/** Prints an error that no command has caught. */
export function reportCrash(
  argv: readonly string[],
  environment: CliEnvironment,
  error: CountersignError,
): void {
  createOutput(environment, { json: wantsJson(argv), command: () => wordsOf(argv) }).failure(error)
}

/** Scans for --json directly, because parsing may fail before the options are known. */
function wantsJson(argv: readonly string[]): boolean {
  return argv.slice(0, dashesIn(argv)).includes('--json')
}

function createProgram(
  argv: readonly string[],
  environment: CliEnvironment,
  running: Running,
  sessions: Session[],
): Command {
  const program = new Command('countersign')
  // Runs before Commander's own listener: `gate "$IMAGE"` must not exit with 0 because the variable holds --version.
  program.on('option:version', () => {
    if (running.command !== 'countersign') throw usage('--version cannot be used with a command.')
  })
  const layout = helpLayout(environment.stdout)
  program
    .version(version(), '-V, --version', 'print the version')
    .helpOption('-h, --help', 'show this help')
    .helpCommand('help [command]', 'show the help of a command, a group or a topic')
    .exitOverride()
    .configureHelp({
      ...layout.help,
      showGlobalOptions: true,
      visibleGlobalOptions: commonOptionsOf,
    })
    .configureOutput({
      ...layout.output,
      // A refused command line is reported once, by runCommandLine.
      writeErr: () => undefined,
      getOutHasColors: () => false,
    })
  program.helpInformation = firstScreen
  addSharedOptions(program)
  refuseRepeatedOptions(program)
  addCommands(program, rowsNeededFor(argv))
  nameWhatRuns(program)
  program.hook('postAction', () => {
    workDone(running.command)
  })
  return program

  function addCommands(parent: Command, rows: CommandRows): void {
    for (const [name, row] of Object.entries(rows)) {
      const command = parent.command(name, { hidden: row.isHidden === true })
      command.summary(row.summary)
      command.description(capital(row.summary)).showSuggestionAfterError()
      if (row.commands !== undefined) {
        addCommands(command.helpCommand(false), row.commands)
        nameWhatRuns(command)
      }
      defineLater(command, () => define(command, row))
    }
  }

  function nameWhatRuns(parent: Command): void {
    parent.hook('preSubcommand', async (_, command) => {
      running.command = commandName(command)
      await defineCommand(command)
      if (parent !== program) refuseOptionsOfParent(parent)
      refuseOptionAsValue(command, program, argv)
      refuseRepeatedOptions(command)
      running.canReadLocally = command.options.some(({ long }) => long === '--local')
    })
  }

  async function define(command: Command, row: CommandRow): Promise<void> {
    const {
      load,
      examples = [],
      printsData = false,
      folder = 'search',
      learnsNodes = 'afterwards',
    } = row
    if (load === undefined) return
    const module = await load()
    command.addHelpText('after', rareOptionsRemark)
    module.define(command, () => {
      const afterDashes = argv.slice(dashesIn(argv) + 1)
      const session = createSession(environment, command, {
        printsData,
        afterDashes,
        folder,
        learnsNodes,
      })
      sessions.push(session)
      return session
    })
    guardTextOptions(command, environment)
    command.addHelpText('after', exampleText(examples))
    // Among other arguments, -h may have come from a variable, and help exits with 0.
    if (row.isVerdict === true && argv.length - argv.indexOf(command.name()) > 2) {
      command.addHelpText('beforeAll', () => {
        throw usage('This command takes -h and --help only without other arguments.')
      })
    }
  }
}

/** Adding every command would slow down each start. Only completion and the hint for a typo need them all. */
function rowsNeededFor([first = '']: readonly string[]): CommandRows {
  const row = Object.hasOwn(allRows, first) ? allRows[first] : undefined
  return row === undefined || first === 'complete' ? allRows : { [first]: row }
}

function asFailure(thrown: unknown, command: string): CountersignError {
  const seeHelp = `See \`${command === 'countersign' ? command : `countersign ${command}`} --help\`.`
  if (!(thrown instanceof CommanderError)) {
    const error =
      thrown instanceof CountersignError ? thrown : (fileFailure(thrown) ?? internalError(thrown))
    const isComplete = error.code !== 'USAGE' || 'next' in error.details
    return isComplete ? error : usage(error.message, seeHelp)
  }
  // eslint-disable-next-line local/no-sentence-matching -- Commander wrote it.
  const message = thrown.message
    .replace(/^error: /, '')
    .replace(/\n/g, ' ')
    .replace(/\.$/, '')
  // eslint-disable-next-line local/no-sentence-matching -- Commander wrote it.
  if (command === 'changes' && message.startsWith("unknown option '--since")) {
    return usage(
      "Unknown option '--since'.",
      'To see what took effect in a period: `countersign history / --since 1h`.',
    )
  }
  // Commander's message is `(outputHelp)` if the subcommand is missing, as in `countersign key`.
  if (message !== '(outputHelp)') return usage(`${capital(message)}.`, seeHelp)
  return usage('A command is missing.', command === 'countersign' ? firstSteps : seeHelp)
}

/** Guesses the command's name from `argv`, for errors that occur before it is parsed. */
function wordsOf(argv: readonly string[]): string {
  const words: string[] = []
  let rows: CommandRows | undefined = allRows
  for (const word of argv) {
    if (rows === undefined || !Object.hasOwn(rows, word)) continue
    words.push(word)
    rows = rows[word]?.commands
  }
  return words.length === 0 ? 'countersign' : words.join(' ')
}

/** Returns the position of `--`, after which no word is an option, or the end. */
function dashesIn(argv: readonly string[]): number {
  return argv.includes('--') ? argv.indexOf('--') : argv.length
}

/** Returns the position of the first word that is neither a shared option nor its value, or the end. */
function commandIn(argv: readonly string[]): number {
  const shared = new Command()
  addSharedOptions(shared)
  let at = 0
  for (let word = argv[0]; word?.startsWith('-') === true && word !== '--'; word = argv[at]) {
    at += shared.options.some(({ long, required }) => required && long === word) ? 2 : 1
  }
  return at
}

/** Rewrites `help propose` to `propose --help`, which loads the command's file. */
function helpAsOption(argv: readonly string[], at: number): string[] {
  return argv[at] === 'help' ? [...argv.filter((_, each) => each !== at), '--help'] : [...argv]
}

/** Refuses a word that people guess, and names the command that they look for. */
function refuseGuess([first = '', second = '']: readonly string[]): void {
  const guess = [`${first} ${second}`, first].find((words) => guessedWords.has(words))
  if (guess !== undefined) throw usage(`Unknown command '${guess}'.`, guessedWords.get(guess))
  const [, summary] = Object.entries(topicSummaries).find(([word]) => word === first) ?? []
  if (summary === undefined) return
  throw usage(`Unknown command '${first}'.`, `See \`countersign help ${first}\` (${summary}).`)
}

function capital(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1)
}

const firstSteps =
  '`countersign help` lists the commands. To try an example cluster, run `countersign init --example && countersign up`.'

function exampleText(lines: readonly string[]): string {
  const title = lines.length === 1 ? 'Example' : 'Examples'
  return lines.length === 0
    ? ''
    : ['', `${title}:`, ...lines.map((line) => `  countersign ${line}`)].join('\n')
}
