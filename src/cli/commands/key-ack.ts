import type { Command } from 'commander'
import { composeAck, sign } from '../../client/index.js'
import type { OpenSession } from '../command-module.js'

export function define(command: Command, open: OpenSession): void {
  command
    .addHelpText(
      'after',
      '\nA new key cannot sign anything else until its owner has run this command.',
    )
    .action(async () => {
      const session = open()
      const { signer } = await session.signer()
      const author = await session.author()
      const client = await session.client()
      const notAfter = await client.notAfter()
      const message = sign(composeAck({ ...author, notAfter }), signer)
      const result = await client.acknowledge(message)
      session.output.result(
        {
          person: author.person,
          keyId: signer.keyId,
          index: result.index,
          repeated: result.repeated,
        },
        () => [
          `key ${signer.keyId.slice(0, 8)} of ${author.person} is ready to use (index ${String(result.index)})`,
        ],
      )
    })
}
