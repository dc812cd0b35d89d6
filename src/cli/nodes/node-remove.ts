import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { nodePath, readNodes } from '../../client/changes/governed-documents.js'
import { dropClusterNode, proposeNodes, reportNothingToPropose } from './node-change.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(command.argument('<node>', 'id of the node'))
    .addHelpText(
      'after',
      '\nWhen the change is active, run it again to remove the node from cluster.json.',
    )
    .action(async (id: string, options: TextOptions) => {
      const session = open()
      const client = await session.client()
      const members = await readNodes(client)
      const known = members.map((node) => node.id)
      if (!known.includes(id)) {
        if (await dropClusterNode(session.directory, id)) {
          reportNothingToPropose(
            session,
            { node: id },
            `${id} is not a member. Removed it from cluster.json.`,
          )
          return
        }
        throw badInput(`There is no node ${id}.`, `Nodes: ${known.join(', ')}.`)
      }
      await proposeNodes(session, options, {
        about: id,
        ops: [{ action: 'delete', path: nodePath(id) }],
        title: `Remove the node ${id}`,
        next: [
          'When the change is active, stop the node. Its id cannot be used again.',
          `Then update cluster.json: countersign node remove ${id}`,
        ],
        json: { node: id },
      })
    })
}
