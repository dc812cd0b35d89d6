import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { badInput, usage } from '../../base/failures.js'
import { readNodes } from '../../client/changes/governed-documents.js'
import { addNewNodeOptions, proposeNewNode, type NewNodeOptions } from './node-change.js'

interface Options extends NewNodeOptions {
  readonly with: string
}

export function define(command: Command, open: OpenSession): void {
  addNewNodeOptions(
    command
      .argument('<node>', 'the node to replace')
      .requiredOption('--with <id>', 'a standby, or an id that was never used before'),
  )
    .addHelpText(
      'after',
      '\nFor a node that has lost its disk or its machine. The old node can be down.\nPrints a line to run on the new machine, waits for its request, and proposes all\nthat is needed. If the new node is a standby already, it only proposes.',
    )
    .action(async (old: string, options: Options) => {
      const session = open()
      if (options.with === old) {
        throw usage(
          'The new node needs a different id.',
          'Choose an id that was never used before.',
        )
      }
      const members = await readNodes(await session.client())
      const known = members.map(({ id }) => id)
      if (!known.includes(old) && !known.includes(options.with)) {
        throw badInput(`There is no node ${old}.`, `Nodes: ${known.join(', ')}.`)
      }
      await proposeNewNode(session, options.with, options, old)
    })
}
