import type { Command } from 'commander'
import { openSealed, openSealedJson, type CountersignClient } from '../../client/api/index.js'
import { hasPlaceholder, openWithParts } from '../../domain/formats/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { provenOption } from '../shared-options.js'
import { readAtOneRevision } from '../values/get-as-file.js'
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
      if (content.kind !== 'sealed' && !hasPlaceholder(content.value)) {
        throw badInput(`The value at ${path} is not sealed.`, `Read it: countersign get ${path}`)
      }
      const secret =
        content.kind === 'sealed'
          ? textOf(await openSealed(path, content, identities))
          : await openList(client, path, identities)
      session.output.result({ path, value: secret, revision }, () => [])
      // Add a line break only at a terminal. A file must get the exact secret.
      const end = session.environment.stdout.isTerminal ? '\n' : ''
      if (!session.output.json) session.environment.stdout.write(secret + end)
    })
}

async function openList(
  client: CountersignClient,
  list: string,
  identities: string,
): Promise<string> {
  const { entries } = await readAtOneRevision(client, list, {})
  const contents = new Map(entries.map(({ path, content }) => [path, content]))
  const whole = contents.get(list)
  if (whole === undefined || whole.kind === 'sealed')
    throw badInput(`${list} changed while it was read.`, 'Try again.')
  return openWithParts(
    list,
    whole.value,
    (path) => contents.get(path),
    async (path, part) =>
      part.kind === 'sealed' ? openSealedJson(path, part, identities) : part.value,
  )
}

function textOf(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    throw badInput(
      'The secret is binary, not UTF-8 text.',
      'Open it with the age program: see docs/guides/secrets.md.',
    )
  }
}
