import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { addNewNodeOptions, proposeNewNode, type NewNodeOptions } from './node-change.js'

export function define(command: Command, open: OpenSession): void {
  addNewNodeOptions(
    command.argument('<node>', 'an id that was never used before: a-z, 0-9 and "-"'),
  )
    .addHelpText(
      'after',
      '\nPrints a line to run on the new machine, waits for its request, and proposes the node.\nWith --peer, it creates its keys and its folder on this computer instead.\nIf it is interrupted, run it again to continue.\nTo promote a learner, run the same command without --learner.',
    )
    .action(async (id: string, options: NewNodeOptions) => {
      await proposeNewNode(open(), id, options)
    })
}
