// @slow
/** No command drops an argument or an option in silence. Each test walks the whole command table. */
import { Command, type Option } from 'commander'
import t from 'tap'
import { commandGroups, type CommandRow, type CommandRows } from '../../src/cli/command-table.js'
import { addSharedOptions, gather } from '../../src/cli/shared-options.js'
import { run } from './terminal.js'

interface Defined {
  readonly words: readonly string[]
  readonly row: CommandRow
  readonly command: Command
  readonly parent: Command | undefined
}

async function definedIn(rows: CommandRows, before?: Defined): Promise<Defined[]> {
  const all: Defined[] = []
  for (const [name, row] of Object.entries(rows)) {
    const command = new Command(name)
    const module = await row.load?.()
    module?.define(command, () => {
      throw new Error('Nothing runs here.')
    })
    const own = { words: [...(before?.words ?? []), name], row, command, parent: before?.command }
    if (module !== undefined) all.push(own)
    all.push(...(await definedIn(row.commands ?? {}, own)))
  }
  return all
}

const commands = (await Promise.all(commandGroups.map((each) => definedIn(each.commands)))).flat()
const program = new Command()
addSharedOptions(program)
const here = { workingDirectory: t.testdir() }

/** Two different values that the option takes. */
const valuesOf = ({ argChoices, flags }: Option) =>
  argChoices?.slice(0, 2) ?? (flags.endsWith('<time>') ? ['1s', '2s'] : ['1', '2'])
const flagOf = (option: Option) => `--${option.name()}`

async function refusal(...argv: readonly string[]): Promise<string> {
  const { exit, stdout, stderr } = await run(argv, here)
  return exit === 2 && stdout === '' ? stderr : `${argv.join(' ')} ended with ${exit}`
}

await t.test('an option that takes one value refuses a second one', async (t) => {
  for (const { words, command } of [...commands, { words: ['version'], command: program }]) {
    for (const option of command.options.filter(({ required, optional }) => required || optional)) {
      if (option.parseArg === gather || option.variadic) continue
      const twice = valuesOf(option).map((value) => `${flagOf(option)}=${value}`)
      const name = `${words.join(' ')} ${flagOf(option)}`
      t.match(await refusal(...words, ...twice), `${flagOf(option)} is given twice`, name)
      t.notMatch(option.description, /repeat/, name)
    }
  }
  t.match(await refusal('--as', 'bob', 'version', '--as=carol'), '--as is given twice')
  const harmless = ['--as=bob', '--as', 'bob', '-y', '--yes', '--address=a:1', '--address=b:1']
  t.equal((await run(['version', ...harmless], here)).exit, 0)
})

await t.test('one argument too many is refused', async (t) => {
  for (const { words, command } of commands) {
    const { registeredArguments: taken, options } = command
    if (taken.some(({ variadic }) => variadic)) continue
    const needed = options.filter(({ mandatory }) => mandatory)
    const given = needed.map((option) => `${flagOf(option)}=${valuesOf(option)[0] ?? ''}`)
    const said = await refusal(...words, ...given, ...taken.map(() => 'x'), 'more')
    t.match(said, 'Too many arguments', words.join(' '))
  }
})

await t.test('a subcommand refuses the options of its parent, and shares no name', async (t) => {
  for (const { words, command, parent } of commands) {
    const above = [...program.options, ...(parent?.options ?? [])].map(flagOf)
    const hidden = command.options.map(flagOf).filter((flag) => above.includes(flag))
    t.same(hidden, [], words.join(' '))
    for (const option of parent?.options ?? []) {
      const given = option.required ? [flagOf(option), valuesOf(option)[0] ?? ''] : [flagOf(option)]
      t.match(await refusal(...words, ...given), `Unknown option '${flagOf(option)}'`)
    }
  }
})

await t.test('a shared option is not taken out of the place of a value', async (t) => {
  for (const value of ['--yes', '-yes it works', '--dir=other', '--timeout']) {
    const said = await refusal('propose', '--reason', value, '1s', '--title', 'x')
    t.match(said, /--reason needs a value[^]*--reason=VALUE/, value)
  }
})

await t.test('a command whose 0 is a verdict never gives it for help or version', async (t) => {
  const verdicts = commands.filter(({ row }) => row.isVerdict === true)
  t.has(new Set(verdicts.map(({ words }) => words.join(' '))), new Set(['gate', 'verify-artifact']))
  for (const { words } of verdicts) {
    for (const word of ['-h', '--help', '-yh']) {
      t.match(await refusal(...words, word, '--as', 'x'), 'only without other arguments')
    }
    for (const word of ['-V', '--version', '-yV']) {
      t.match(await refusal(...words, word), '--version cannot be used with a command')
    }
  }
})
