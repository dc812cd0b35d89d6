import { existsSync } from 'node:fs'
import path from 'node:path'
import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { CountersignError } from '../../base/errors.js'
import { badInput, usage } from '../../base/failures.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[nodes...]', 'ids of the nodes to run (default: all)')
    .addHelpText('after', '\nEach node runs in its own process. Ctrl-C stops them cleanly.')
    .action(async (nodes: readonly string[]) => {
      const session = open()
      const { output, environment, directory, dirOption } = session
      const { nodes: members, genesis } = await session.cluster()
      const known = members.map(({ id }) => id)
      // The suggested command needs a person whose key is in this folder.
      const person = genesis.people.find(
        ({ id, kind }) =>
          kind === 'human' && existsSync(path.join(directory, 'people', `${id}.key.pem`)),
      )?.id
      const unknown = nodes.find((id) => !known.includes(id))
      if (unknown !== undefined) {
        throw usage(`There is no node ${unknown}.`, `Nodes of this cluster: ${known.join(', ')}.`)
      }
      const here = members.filter(({ id }) =>
        existsSync(path.join(directory, 'nodes', id, 'node.json')),
      )
      if (here.length === 0) {
        throw badInput(
          `No node of this cluster is in ${directory}.`,
          'On each machine, run `countersign node` in the folder of its node.',
        )
      }
      environment.runAs('daemon')
      const { runCluster } = await import('../../tasks/provisioning/launcher/index.js')
      const code = await runCluster({
        directory,
        ...(nodes.length !== 0 && { nodes }),
        next: [
          '',
          'In another terminal:',
          `  countersign status${dirOption}`,
          ...(person === undefined
            ? []
            : [
                `  countersign propose${dirOption} --as ${person} --set /prod/payments/timeout_ms=2500 --title "Raise the timeout"`,
              ]),
          'Ctrl-C stops the nodes.',
        ],
        print: (line) => {
          if (!output.json) environment.stdout.write(`${line}\n`)
        },
        serving: (file, leader) => {
          if (!output.json) return
          const started = {
            event: 'started',
            name: file.name,
            clusterId: file.clusterId,
            leader: leader ?? null,
            nodes: file.nodes.map(({ id, client, status }) => ({ id, client, status })),
          }
          output.result(started, () => [])
        },
      })
      if (code !== 0) {
        throw new CountersignError('NODES_ENDED', 'All nodes have exited unexpectedly.', {
          details: { logs: `${directory}/logs` },
        })
      }
      if (output.json) output.result({ event: 'stopped' }, () => [])
    })
}
