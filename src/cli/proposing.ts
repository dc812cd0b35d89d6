import type { CommandModule } from './command-module.js'
import { dryRunFlag } from './dry-run.js'

/** Gives `--dry-run` to a row of the command table. Only a command that has it can sign a proposal. */
export function proposing(load: () => Promise<CommandModule>): () => Promise<CommandModule> {
  return async () => {
    const module = await load()
    return {
      define(command, open) {
        module.define(command, open)
        const option = command.createOption(
          dryRunFlag,
          'only show and check what would be proposed',
        )
        const heading = command.options[0]?.helpGroupHeading
        command.addOption(heading === undefined ? option : option.helpGroup(heading))
      },
    }
  }
}
