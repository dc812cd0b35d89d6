import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { nodePath, readNodes, wasRemoved } from '../../client/changes/governed-documents.js'
import { DryRunEnd } from '../dry-run.js'
import { endKeysWith, endLeftKeys } from './end-keys.js'
import { dropClusterNode, proposeNodes, reportNothingToPropose } from './node-change.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(command.argument('<node>', 'id of the node'))
    .addHelpText(
      'after',
      '\nAlso proposes to end the keys of its analyser and detector. One command approves both.\nWhen the change is active, run it again to remove the node from cluster.json.',
    )
    .action(async (id: string, options: TextOptions) => {
      const session = open()
      const client = await session.client()
      const members = await readNodes(client)
      const known = members.map((node) => node.id)
      if (!known.includes(id)) {
        const wasListed = await dropClusterNode(session, id)
        const changeId = (await wasRemoved(client, id)) ? await endLeftKeys(session) : undefined
        if (!wasListed && changeId === undefined)
          throw badInput(`There is no node ${id}.`, `Nodes: ${known.join(', ')}.`)
        if (session.isDryRun)
          throw new DryRunEnd({
            further: [`${id} is not a member, and would be removed from cluster.json.`],
          })
        reportNothingToPropose(
          session,
          { node: id, ...(changeId !== undefined && { keys: { changeId } }) },
          `${id} is not a member.${wasListed ? ' Removed it from cluster.json.' : ''}`,
        )
        return
      }
      await proposeNodes(session, options, {
        about: id,
        companions: [endKeysWith(session, id)],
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
