import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import {
  accountOption,
  clusterFor,
  ownerOf,
  usesOf,
  writeKeyRequest,
  usesOption,
  clusterIdOption,
} from './key-request-file.js'
import { readAccounts } from '../../tasks/provisioning/index.js'
import { openNamedKey, defaultKeyFile } from './own-key.js'

interface Options {
  readonly uses: string
  readonly account?: readonly string[]
  readonly clusterId?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[person]', 'owner of the key (default: --as)')
    .option(...usesOption)
    .option(...clusterIdOption)
    .option(...accountOption)
    .addHelpText(
      'after',
      '\nUse it for a key that was created without a cluster, or for another cluster.\nWorks offline.',
    )
    .action(async (argument: string | undefined, options: Options) => {
      const session = open()
      const person = ownerOf(session, argument)
      const uses = usesOf(options.uses)
      const accounts = readAccounts(options.account)
      const cluster = await clusterFor(session, options.clusterId)
      const named = session.options.key ?? defaultKeyFile(session, person)
      const key = await openNamedKey(session, named, { person })
      await writeKeyRequest(session, { ...key, person, uses, accounts }, cluster)
    })
}
