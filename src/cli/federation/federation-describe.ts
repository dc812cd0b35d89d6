import type { Command } from 'commander'
import { describeCluster } from '../../tasks/federation/index.js'
import type { OpenSession } from '../command-module.js'
import { addTermOptions, termsIn, warnOfDrill, type FederationTermOptions } from './terms.js'

export function define(command: Command, open: OpenSession): void {
  addTermOptions(command)
    .addHelpText('after', remarks)
    .action(async (options: FederationTermOptions) => {
      const terms = termsIn(options)
      const session = open()
      const cluster = await session.cluster()
      warnOfDrill(session.output, cluster)
      const document = await describeCluster(await session.client({ proven: true }), cluster, terms)
      const text = JSON.stringify(document, null, 2)
      session.output.result(document, () => [text])
    })
}

const remarks = `
Run it with the folder of the cluster to follow, and give --carry. It prints the
document that \`federation follow\` proposes as /sys/federation/<name>, so the
approvers there can compare the two.`
