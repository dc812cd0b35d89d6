import type { Command } from 'commander'
import { openSealed } from '../../client/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { provenOption } from '../shared-options.js'
import { readIdentities } from './identities.js'

interface Options {
  readonly identity?: string
  readonly proven?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<path>', 'e.g. /prod/payments/token')
    .option('--identity <file>', 'identity file of the service (default: $COUNTERSIGN_IDENTITY)')
    .addOption(provenOption())
    .action(async (path: string, { identity, proven }: Options) => {
      const session = open()
      const identities = await readIdentities(session, identity)
      const client = await session.client({ proven: proven === true })
      const { value: entry, revision } = await client.get(path)
      const { content } = entry
      if (content.kind !== 'sealed') {
        throw badInput(`The value at ${path} is not sealed.`, `Read it: countersign get ${path}`)
      }
      const secret = textOf(await openSealed(path, content, identities))
      session.output.result({ path, value: secret, revision }, () => [])
      // Add a line break only at a terminal. A file must get the exact secret.
      const end = session.environment.stdout.isTerminal ? '\n' : ''
      if (!session.output.json) session.environment.stdout.write(secret + end)
    })
}

function textOf(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    throw badInput(
      'The secret is binary, not UTF-8 text.',
      'Open it with the age program: see docs/sealed-values.md.',
    )
  }
}
