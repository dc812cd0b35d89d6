// @integration
/** The benchmark of growth forgets no command, RPC or route. */
import t from 'tap'
import { commandGroups, type CommandRows } from '../../../src/cli/command-table.js'
import { routes, rpcs } from '../node-surface.js'
import { growthRows, notTimed } from './rows.js'

function commandsIn(rows: CommandRows, before = ''): readonly string[] {
  return Object.entries(rows).flatMap(([name, { load, commands = {} }]) => [
    ...(load === undefined ? [] : [before + name]),
    ...commandsIn(commands, `${before}${name} `),
  ])
}

await t.test('every command, RPC and route has a row, or a reason why not', async (t) => {
  const commands = commandGroups.flatMap((group) => commandsIn(group.commands))
  const offered = new Set([...commands, ...rpcs(), ...(await routes())])
  const listed = new Set([
    ...growthRows.flatMap(({ covers }) => covers),
    ...Object.values(notTimed).flat(),
  ])
  t.strictSame(
    [...offered].filter((name) => !listed.has(name)),
    [],
    'add a row to a list in test/bench/growth/',
  )
  t.strictSame(
    [...listed].filter((name) => !offered.has(name)),
    [],
    'nothing is listed that does not exist',
  )
})
