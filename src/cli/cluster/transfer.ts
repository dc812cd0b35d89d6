import path from 'node:path'
import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { usage } from '../../base/failures.js'
import type { Session } from '../session.js'

interface Options {
  readonly to?: string
  readonly config?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .option('--to <node>', 'the new leader (default: the most up-to-date voter)')
    .option('--config <file>', 'node.json of any member (default: the first node in <dir>)')
    .addHelpText(
      'after',
      '\nRun this on a machine that has the files of a node. It connects to the peer' +
        '\nport with the certificate of that node.',
    )
    .action(async (options: Options) => {
      const session = open()
      const { output } = session
      const file = await configOf(session, options)
      output.progress('asking the leader to hand over ...')
      // Imported lazily, so that other commands do not load the server.
      const { transferLeadership } = await import('../../server/start/index.js')
      const result = await transferLeadership(file, {
        to: options.to ?? null,
        deadlineMs: session.timeoutMs(),
      })
      output.result({ ...result }, () => [
        result.leader === result.before
          ? `${escapeLine(result.leader)} is already the leader (term ${result.term})`
          : `${escapeLine(result.leader)} is now the leader (term ${result.term}), taking over from ${escapeLine(result.before)}`,
      ])
    })
}

async function configOf(session: Session, options: Options): Promise<string> {
  if (options.config !== undefined) return session.resolve(options.config)
  const { nodes } = await session.cluster()
  const first = nodes.find(({ joined }) => joined !== true) ?? nodes[0]
  if (first !== undefined) return path.join(session.directory, 'nodes', first.id, 'node.json')
  throw usage(
    'The cluster directory lists no nodes.',
    'Pass the node.json of a member: `--config FILE`.',
  )
}
