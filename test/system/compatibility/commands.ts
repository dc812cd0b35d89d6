/** Records the commands that a test runs, in its own process and as child processes. */
import type { ChildProcess } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import protobuf from 'protobufjs/minimal.js'
import type { TextSink } from '../../../src/cli/environment.js'
import type { runCommandLine } from '../../../src/cli/program.js'
import { addedCommands, addedQuestions, leftToRelease } from './renamed.js'

type Stream = 'stdout' | 'stderr'

export interface Command {
  readonly argv: readonly string[]
  readonly writes: { readonly to: Stream | 'prompt'; readonly text: string }[]
  exit?: number
}

/** In the order of their starts. */
export const commands: Command[] = []

type Run = typeof runCommandLine

/** The help of an added command counts as added too. */
function isAdded(argv: readonly string[]): boolean {
  const words = argv.filter((word) => !word.startsWith('-'))
  const line = `${(words[0] === 'help' ? words.slice(1) : words).join(' ')} `
  return addedCommands.some((name) => line.startsWith(`${name} `))
}

/**
 * Both builds register their messages in one table of protobufjs, where those of the release would replace this build's.
 * So the release gets a new table. Installed packages do not share one, because each bundles its own protobufjs.
 */
async function loadBeside(released: string): Promise<Run> {
  await import('../../../src/wire/index.js')
  Reflect.deleteProperty(protobuf.roots, 'default')
  return ((await import(released)) as { readonly runCommandLine: Run }).runCommandLine
}

/** `released` is the URL of the release's own command. */
export function recorded(own: Run, released: string): Run {
  return async (argv, environment) => {
    const run = argv.some((word) => leftToRelease.includes(word)) ? await loadBeside(released) : own
    const command: Command = { argv, writes: [] }
    if (!isAdded(argv)) commands.push(command)
    const sink = (to: Stream): TextSink => ({
      ...environment[to],
      write(text) {
        command.writes.push({ to, text })
        environment[to].write(text)
      },
    })
    command.exit = await run(argv, {
      ...environment,
      stdout: sink('stdout'),
      stderr: sink('stderr'),
      ask(text, options) {
        const [, answer] = addedQuestions.find(([question]) => text.startsWith(question)) ?? []
        if (answer !== undefined) return Promise.resolve(answer)
        command.writes.push({ to: 'prompt', text })
        return environment.ask(text, options)
      },
    })
    return command.exit
  }
}

export function recordChildProcesses(): void {
  subscribe('child_process', (message) => {
    const child = (message as { readonly process: ChildProcess }).process
    child.once('spawn', () => {
      recordChild(child)
    })
  })
}

function recordChild(child: ChildProcess): void {
  const at = child.spawnargs.findIndex((word) => word.endsWith('src/cli/main.js'))
  if (at === -1) return
  const command: Command = { argv: child.spawnargs.slice(at + 1), writes: [] }
  commands.push(command)
  for (const to of ['stdout', 'stderr'] as const) {
    // Unlike `on`, this does not start the flow, which would take data away from a test that reads later.
    child[to]?.prependListener('data', (part: Buffer | string) =>
      command.writes.push({ to, text: part.toString() }),
    )
  }
  child.once('exit', (code) => {
    if (code !== null && !child.killed) command.exit = code
  })
}

export const writtenTo = ({ writes }: Command, ...places: readonly string[]): string[] =>
  writes.filter(({ to }) => places.includes(to)).map(({ text }) => text)

interface JsonLine {
  readonly command: string
  readonly error?: { readonly message: string }
}

export function jsonOf(command: Command): JsonLine[] {
  const lines =
    writtenTo(command, 'stdout')
      .join('')
      .match(/^\{"ok":\w+,"command":.*\n/gm) ?? []
  return lines.map((line) => JSON.parse(line) as JsonLine)
}

/** Returns a text such as `import 0, drift 1`. Repetitions are left out, because a test that polls has any number. */
export function exitsOf(some: readonly Command[]): string {
  const exits = some.flatMap(({ argv: [name = ''], exit }) =>
    exit === undefined ? [] : `${name} ${exit}`,
  )
  return exits.filter((one, at) => one !== exits[at - 1]).join(', ')
}

/** Returns the fields that `--json` has printed, such as `changes .result.changes.*.title`. */
export function fieldsOf(some: readonly Command[]): string[] {
  return [...new Set(some.flatMap(jsonOf).flatMap((line) => fieldsIn(line, `${line.command} `)))]
}

function fieldsIn(value: unknown, at: string): string[] {
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, inner]) => {
    // `states` counts replicas by their state, and a poll sees a passing one only by chance.
    const field = `${at}.${isFieldName(key) && !at.endsWith('.adoption.states') ? key : '*'}`
    return [field, ...fieldsIn(inner, field)]
  })
}

/** Other keys are data, such as paths, ids and the indexes of a list. */
export const isFieldName = (key: string): boolean => /^(?![0-9a-f]{8})[a-z][a-zA-Z0-9]*$/.test(key)
