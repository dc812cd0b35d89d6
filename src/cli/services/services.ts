import type { Command } from 'commander'
import { usage } from '../../base/failures.js'
import type { OpenSession } from '../command-module.js'
import { listLines, listNotes } from './list-lines.js'
import { maskDifference, maskPositions, serviceLines, serviceNotes } from './service-lines.js'
import { RenamedOption } from '../renamed-option.js'

interface Options {
  readonly unit?: string
  readonly local?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[name]', 'one service, with its replicas and the settings that differ')
    .addOption(
      new RenamedOption(
        '--replica <text>',
        'unit',
        'with a name: only the replicas whose names contain this text',
      ),
    )
    .option('--local', 'read from any node, without the leader; may be out of date')
    .action(async (name: string | undefined, options: Options) => {
      const session = open()
      const { output, environment } = session
      if (name === undefined && options.unit !== undefined)
        throw usage(
          '--replica needs the name of a service, as in `countersign services shop --replica eu`.',
        )
      const client = await session.client()
      const local = options.local === true
      if (name === undefined) {
        const { value, revision } = await client.listServices({ local })
        const list = { ...value, services: value.services.map(maskPositions) }
        output.result({ ...list, revision }, () => listLines(list, output, environment.wallMs()))
        output.note(listNotes(value))
        return
      }
      const query = { name, unit: options.unit ?? '', local }
      const { value, revision } = await client.getService(query)
      const service = {
        ...maskPositions(value),
        differences: value.differences.map(maskDifference),
      }
      output.result({ ...service, revision }, () =>
        serviceLines(service, output, environment.wallMs()),
      )
      output.note(
        query.unit !== '' && value.unitsTotal === 0 && 'No replica has that text in its name.',
      )
      output.note(serviceNotes(service))
    })
}
