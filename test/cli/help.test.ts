// @integration
import t from 'tap'
import { errorCodes, errorTable } from '../../src/base/error-table.js'
import { commandGroups, type CommandRows } from '../../src/cli/command-table.js'
import { guessedWords } from '../../src/cli/guessed-words.js'
import { helpTopics } from '../../src/cli/help.js'
import { topicSummaries } from '../../src/cli/help-topics.js'
import { readRepositoryFile } from '../support/repository.js'
import { StateMachineHarness } from '../support/state-machine/harness.js'
import { harnessTerminal } from './harness-terminal.js'
import { run } from './terminal.js'

const workingDirectory = t.testdir()
const cs = (line: string, isTerminal = false) =>
  run(line.split(' '), { workingDirectory, isTerminal })

function namesIn(rows: CommandRows): string[] {
  return Object.entries(rows).flatMap(([word, { commands = {} }]) => [
    word,
    ...namesIn(commands).map((name) => `${word} ${name}`),
  ])
}
const names = commandGroups.flatMap(({ commands }) => namesIn(commands))
const termsIn = (text: string) =>
  Array.from(text.matchAll(/^ {2}(\S.*?) {2}/gm), ([, term]) => term)
const completed = async (line: string) =>
  (await cs(`complete -- ${line}`)).stdout.split('\n').map((each) => each.split('\t')[0])

await t.test('the help is one screen, and each entry of it can be typed', async (t) => {
  const { stdout } = await cs('--help', true)
  const lines = stdout.trimEnd().split('\n')
  t.ok(lines.length <= 24 && lines.every((line) => line.length <= 80), 'it fits 80 by 24')
  const entries = termsIn(stdout)
  t.ok(entries.length > 10 && entries.length <= 20, `${entries.length} entries`)
  for (const entry of entries)
    t.ok(names.includes(entry ?? '') || helpTopics.has(entry?.slice(5) ?? ''), String(entry))
  for (const line of ['help', '-h', '--dir x help']) t.equal((await cs(line)).stdout, stdout, line)
})

await t.test('every command is in its group and in `help all`, and completes', async (t) => {
  const all = (await cs('help all')).stdout
  for (const group of commandGroups) {
    const { stdout } = await cs(`--dir x help ${group.name}`)
    const own = namesIn(group.commands)
    for (const name of own.filter((each) => each !== 'complete')) {
      for (const text of [stdout, all]) t.match(text, new RegExp(`^  ${name} `, 'm'), name)
      t.ok((await completed(name)).includes(name.split(' ').at(-1)), `${name} completes`)
    }
    const examples = topicSummaries[group.name].split(': ')[1]?.split(', ') ?? ['none']
    t.same(
      examples.filter((name) => !own.includes(name)),
      [],
      `the line of ${group.name}`,
    )
  }
  t.has(new Set(await completed('help ')), new Set(['team', 'exit-codes', 'propose']))
  t.ok((await completed('help key ')).includes('new'))
})

await t.test('exit codes and rare options have their own topics', async (t) => {
  const exits = new Set([0, ...errorCodes.map((code) => errorTable[code].exit)].map(String))
  t.same(new Set(termsIn((await cs('help exit-codes')).stdout)), exits)
  t.match((await cs('help options')).stdout, /--passphrase-file[^]*--timeout/)
  const { stdout } = await cs('help get')
  t.match(stdout, /--cluster[^]*countersign help options/)
  t.notMatch(stdout, '--timeout')
})

await t.test('`propose` groups all its options, the everyday ones first', async (t) => {
  const { stdout } = await cs('propose --help')
  const groups = stdout.split('\n\n').filter((block) => /^.*:\n {2}-/.test(block))
  t.match(groups[0], /^Everyday options:\n {2}--set [^]*--title [^]*--wait /)
  const ungrouped = groups.findIndex((block) => block.startsWith('Options:'))
  t.same(termsIn(groups[ungrouped] ?? ''), ['-h, --help'])
  const page = readRepositoryFile('docs/reference/commands.md')
  const section = page.split('### ').find((part) => part.startsWith('countersign propose\n'))
  t.same(
    section?.match(/^\w.*:$/gm),
    groups.slice(0, ungrouped).map((block) => block.split('\n')[0]),
    'the reference has the same headings',
  )
})

await t.test('a guessed word names a command that exists, and hides none', async (t) => {
  for (const [guess, next] of guessedWords) {
    t.notOk(names.includes(guess) || helpTopics.has(guess), guess)
    t.match(await cs(`${guess} /prod/a --yes`), { exit: 2, stderr: `next: ${next}` })
    for (const [, line = ''] of next.matchAll(/`countersign (?:help )?([^`]*)`/g)) {
      const name = /^[a-z-]+( [a-z][a-z-]*)?/.exec(line)?.[0] ?? ''
      t.ok(names.includes(name) || helpTopics.has(name), name)
    }
  }
  for (const topic of helpTopics.keys()) t.notOk(names.includes(topic), topic)
  t.match((await cs('--as log undo b634')).stderr, /'undo'[^]*countersign rollback CHANGE/)
  t.match((await cs('help set')).stderr, 'countersign propose --set')
  t.match(await cs('deploy'), { exit: 2, stderr: 'countersign help deploy' })
})

await t.test('`blame PATH` names `history`, which also takes a prefix', async (t) => {
  t.match(await cs('blame /prod/a'), { exit: 2, stderr: '`countersign history /prod/a`' })
  const harness = new StateMachineHarness()
  harness.carry({ by: 'alice', title: 'Inside', set: { '/prod/shop/a': 1 } }, ['bob', 'carol'])
  harness.carry({ by: 'alice', title: 'Beside', set: { '/prod/shops': 1 } }, ['bob', 'carol'])
  harness.propose({ by: 'alice', title: 'Still open', set: { '/prod/shop/b': 1 } })
  const terminal = await harnessTerminal(harness, t.testdir())
  const { stdout } = await terminal.cs(['history', '/prod/shop/'])
  t.match(stdout, /activated .* Inside/)
  t.notMatch(stdout, /Beside|Still open/)
  t.match((await terminal.cs(['history', '/prod/shop'])).stderr, 'countersign history /prod/shop/')
})
