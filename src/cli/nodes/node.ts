import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import path from 'node:path'
import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { usage } from '../../base/failures.js'
import type { Session } from '../session.js'

export function define(command: Command, open: OpenSession): void {
  command
    // Not a `requiredOption`, because commander would require it of the subcommands too.
    .option(
      '--config <file>',
      'the node.json to use (default: ./node.json, or the only one in <dir>/nodes)',
    )
    .addHelpText(
      'after',
      '\nThe node logs JSON lines on stdout and stops cleanly on SIGTERM or SIGINT.',
    )
    .action(async (options: { readonly config?: string }) => {
      const session = open()
      session.environment.runAs('daemon')
      const config =
        options.config === undefined ? await ownNode(session) : session.resolve(options.config)
      // Imported lazily, so that other commands do not load the server.
      const { runNode } = await import('../../server/start/index.js')
      await runNode(config)
    })
}

/** Finds the node.json to run: the one in the working directory, or else the only one in the cluster folder. */
async function ownNode({ directory, resolve, output }: Session): Promise<string> {
  const nodes = path.join(directory, 'nodes')
  const ids = await readdir(nodes).catch(() => [])
  const files = [resolve('node.json'), ...ids.map((id) => path.join(nodes, id, 'node.json'))]
  const [first, ...others] = files.filter((file) => existsSync(file))
  if (first === undefined || (others.length > 0 && first !== files[0])) {
    throw usage(
      first === undefined
        ? 'There is no node.json here.'
        : `${nodes} has several nodes: ${ids.join(', ')}. Choose one with --config.`,
      'Add `--config <folder of the node>/node.json`. `countersign up` runs all nodes of a folder.',
    )
  }
  output.note(`Running ${escapeLine(first)}`)
  return first
}
