import type { Command } from 'commander'
import { gather } from '../shared-options.js'
import type { Session } from '../session.js'
import { usage } from '../../base/failures.js'
import { progressLine } from '../audit/progress.js'
import { endedCluster, type EndedCluster, type SourceOptions } from '../../tasks/backups/index.js'

export function addSourceOptions(command: Command): Command {
  return command
    .option('--backup <folder>', 'restore from this backup')
    .option(
      '--survivor <node.json>',
      'restore from this stopped node; repeatable: the one with the newest log is used',
      gather,
    )
}

export async function loadSource(
  session: Session,
  source: SourceOptions,
  survivorOptions?: Parameters<typeof endedCluster>[2],
): Promise<EndedCluster> {
  const { backup, survivor = [] } = source
  if ((backup === undefined) === (survivor.length === 0)) {
    throw usage('Use either --backup or --survivor to say what to restore from.')
  }
  const context = {
    cluster: await session.cluster(),
    resolve: session.resolve,
    onVerified: progressLine(session),
  }
  return endedCluster(context, source, survivorOptions)
}
