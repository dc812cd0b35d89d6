import { Command } from 'commander'
import t from 'tap'
import { commandGroups, type CommandRows } from '../../src/cli/command-table.js'
import { textNames } from '../../src/cli/shared-options.js'

await t.test('a command whose texts are checked for secrets takes --not-secret', async (t) => {
  async function check(rows: CommandRows): Promise<void> {
    for (const [word, { load, commands = {} }] of Object.entries(rows)) {
      const command = new Command(word)
      const module = await load?.()
      module?.define(command, () => {
        throw new Error('No command runs here.')
      })
      const names = command.options.map((option) => option.name())
      if (names.some((name) => textNames.includes(name))) t.ok(names.includes('not-secret'), word)
      await check(commands)
    }
  }
  for (const { commands } of commandGroups) await check(commands)
})
