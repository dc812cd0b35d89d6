import type { Command } from 'commander'
import { isDrillName, type FederatedCluster } from '../../core/approval/index.js'
import { readSigners } from '../../tasks/federation/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput, usage } from '../../base/failures.js'
import { gather } from '../shared-options.js'

interface Options {
  readonly carry: readonly string[]
  readonly after: string
  readonly need: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .requiredOption(
      '--carry <prefix[=prefix]>',
      'paths whose changes the other cluster imports, as FROM or FROM=TO; repeatable',
      gather,
    )
    .option('--after <duration>', 'how long a change must be active here first', '0s')
    .option('--need <count>', 'how many people of this cluster must have approved a change', '2')
    .addHelpText('after', remarks)
    .action(async ({ carry, after, need }: Options) => {
      const session = open()
      const { clusterId, name, restores } = await session.cluster()
      if (restores.some(isDrillName)) {
        session.output.warn(
          'this describes a restore drill. A cluster that follows it takes what is approved in the drill',
        )
      }
      // The other cluster will trust this document, so every value in it is verified.
      const client = await session.client({ proven: true })
      const { revision } = await client.listChanges({ limit: 1 })
      const count = Number(need)
      if (!Number.isSafeInteger(count))
        throw usage('--need must be a whole number.', 'Write --need 2.')
      const document: FederatedCluster = {
        name,
        clusterId,
        ...(await readSigners(client)),
        need: count,
        carry: carry.map(prefixesIn),
        after,
        since: revision,
      }
      const text = JSON.stringify(document, null, 2)
      session.output.result(document, () => [text])
    })
}

const remarks = `
Run it with the folder of the cluster to follow. The people of the other cluster
review the output and propose it there as /sys/federation/<name>. It lists the
current nodes and people: create it again when they change.`

function prefixesIn(text: string): FederatedCluster['carry'][number] {
  const [from = '', to = from, ...more] = text.split('=')
  if (from.endsWith('/') && to.endsWith('/') && more.length === 0) return { from, to }
  throw badInput(
    `"${text}" is not a path prefix that ends with "/".`,
    'Write it like /prod/payments/=/prod/payments/.',
  )
}
