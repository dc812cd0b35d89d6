// @integration
/** Every command that a message or the manual advises exists, with the options that it is given. */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { Command } from 'commander'
import t from 'tap'
import { commandGroups, type CommandRows } from '../../src/cli/command-table.js'
import { guessedWords } from '../../src/cli/guessed-words.js'
import { addSharedOptions } from '../../src/cli/shared-options.js'
import { repositoryRoot } from '../support/repository.js'

const examples: string[] = []

async function addCommands(parent: Command, rows: CommandRows): Promise<void> {
  for (const [name, row] of Object.entries(rows)) {
    const command = parent.command(name)
    const module = await row.load?.()
    module?.define(command, () => {
      throw new Error('No command is run.')
    })
    for (const example of row.examples ?? []) examples.push(`countersign ${example}`)
    await addCommands(command, row.commands ?? {})
  }
}

const program = new Command('countersign').option('--help').option('--version')
addSharedOptions(program)
program.command('help').argument('[words...]')
for (const { commands } of commandGroups) await addCommands(program, commands)

/** A command ends with its quotation, its clause, or a sign of the shell. */
const advised =
  /(?<=^|[`'"]|[:$] |then |run |&& )countersign ([a-z].*?)(?=\\?`|[',.;:)](?: |$)|'[,)\]]| [|>#&(]| -- |$)/gm

function faultOf(line: string): string | undefined {
  const words = line.replace(/"[^"]*"/g, 'TEXT').split(/ +/)
  let command = program
  for (const word of words) {
    const inner = command.commands.find((each) => each.name() === word)
    if (inner !== undefined) command = inner
    else if (command.registeredArguments.length === 0 && /^[a-z][a-z-]*$/.test(word)) return word
    else break
  }
  const options = [...command.options, ...program.options]
  return words.find((word, at) => {
    if (!/^--[a-z-]+$/.test(word)) return false
    const option = options.find(({ long }) => long === word)
    const value = words[at + 1] ?? ''
    return (
      option === undefined ||
      (/^[a-z]+$/.test(value) && option.argChoices?.includes(value) === false)
    )
  })
}

/** These labels of stored data only look like commands. */
const labels = new Set(['epoch', 'raft log', 'example person', 'page index 1'])

function faultsIn(text: string): string[] {
  return [...text.matchAll(advised)].flatMap(([, line = '']) => {
    const fault = faultOf(line)
    return fault === undefined || labels.has(line) ? [] : `${fault} in "${line}"`
  })
}

await t.test('a wrong command, option or choice is noticed', (t) => {
  for (const line of ['grop add', 'key drop bob', 'get /a --all', 'get /a --format xls']) {
    t.equal(faultsIn(`Run \`countersign ${line}\`.`).length, 1, line)
  }
  t.end()
})

await t.test('messages, examples and the manual advise only what parses', (t) => {
  t.strictSame([...examples, ...guessedWords.values()].flatMap(faultsIn), [])
  for (const folder of ['src', 'docs']) {
    const root = path.join(repositoryRoot, folder)
    const faults = readdirSync(root, { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.(tsx?|md)$/.test(file))
      .flatMap((file) =>
        faultsIn(readFileSync(path.join(root, file), 'utf8')).map((fault) => `${file}: ${fault}`),
      )
    t.strictSame(faults, [], folder)
  }
  t.end()
})
