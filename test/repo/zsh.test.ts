/** People paste commands into zsh, the default shell of macOS. */
import t from 'tap'
import { commandGroups, type CommandRows } from '../../src/cli/command-table.js'
import { shellWord } from '../../src/cli/terminal-text.js'
import { readRepositoryFile, repositoryFiles } from '../support/repository.js'
import { commandsOf, zshFaultsIn } from './zsh-faults.js'

const faultsOf = (commands: readonly string[]): readonly string[] =>
  commands.flatMap((command) => zshFaultsIn(command).map((fault) => `${fault}: ${command}`))

await t.test('what zsh reads differently is found', async (t) => {
  for (const [command, fault] of [
    ["make # it's quick", 'comment'],
    ['# first\nmake', 'comment'],
    ['freeze /prod/**', 'glob'],
    ['curl localhost/a?tree', 'glob'],
    ['jq .items[0]', 'glob'],
    ['echo "done!now"', 'history expansion'],
    ['pull "$IMAGE:latest"', 'modifier or subscript'],
    ['echo ${NAME,,}', 'expansion of bash'],
    ['[ a == b ]', 'word that begins with ='],
    ['path=/prod', 'reserved variable'],
    ['for n in $NODES; do :; done', 'word splitting'],
    ['AS="--as bob"\napprove $AS', 'word splitting'],
  ] as const)
    t.same(zshFaultsIn(command), [fault], command)
  const fine = ['echo \'# *!a\' "a?" a#b $? ${A}:latest', "cat <<'END'\n# a*\nEND", '[ a != b ]']
  t.same(faultsOf(fine), [])
  t.same(commandsOf('```console\nbob$ a \\\n b\n# output\n```\n'), ['a \\\n b'])
})

await t.test('the commands of every page can be pasted', async (t) => {
  for (const file of repositoryFiles().filter((name) => name.endsWith('.md')))
    t.same(faultsOf(commandsOf(readRepositoryFile(file))), [], file)
})

await t.test('the examples of the help can be pasted', async (t) => {
  const examplesOf = (rows: CommandRows = {}): readonly string[] =>
    Object.values(rows).flatMap(({ examples = [], commands }) => [
      ...examples,
      ...examplesOf(commands),
    ])
  t.same(faultsOf(commandGroups.flatMap(({ commands }) => examplesOf(commands))), [])
})

await t.test('an argument of a printed command can be pasted', async (t) => {
  const words = ['/prod/**', '[::1]:7200', 'a?b', '#1', 'a!b', '=a', '$A:h']
  t.same(faultsOf(words.map((word) => `echo ${shellWord(word)}`)), [])
})
