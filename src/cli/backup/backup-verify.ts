import type { Command } from 'commander'
import { isDrillName } from '../../core/approval/index.js'
import { toHex } from '../../core/signing/index.js'
import { progressLine } from '../audit/progress.js'
import { checkBackup, refuseUnnamed } from '../../tasks/backups/index.js'
import type { OpenSession } from '../command-module.js'
import { distanceText, timeText } from '../../base/time-text.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<folder>', 'a folder written by `countersign backup`')
    .addHelpText('after', remarks)
    .action(async (folder: string) => {
      const session = open()
      const { output, environment } = session
      const { cluster, checkpoint, machine, epoch, older } = await checkBackup(
        session.resolve(folder),
        progressLine(session),
      )
      if (epoch !== null && isDrillName(epoch.name)) refuseUnnamed(folder, epoch, cluster.restores)
      const { logTime, appliedIndex, changesByState } = machine.status()
      const nodes = machine.membership().nodes.map(({ id }) => id)
      const undecided = changesByState.OPEN + changesByState.APPROVED
      const result = {
        folder,
        clusterId: cluster.clusterId,
        name: cluster.name,
        size: String(checkpoint.size),
        root: toHex(checkpoint.root),
        revision: appliedIndex,
        logTime,
        changesByState,
        nodes,
        epoch,
        older,
      }
      output.result(result, () => [
        `${output.style.green('valid')}  ${folder}: all ${result.size} audit log entries verified`,
        older !== null &&
          `  begins    with the state at index ${older.index}, which a majority of the nodes has cosigned`,
        `  cluster   ${cluster.name} ${cluster.clusterId}`,
        `  up to     index ${appliedIndex}, ${timeText(logTime)} (${distanceText(logTime, environment.wallMs())})`,
        `  changes   ${changesByState.ACTIVE} active, ${undecided} open`,
        `  nodes     ${nodes.join(', ')}`,
        epoch !== null && `  restore   ${epoch.name}`,
      ])
      if (epoch !== null && !cluster.restores.includes(epoch.name)) {
        output.warn(
          `this cluster was restored earlier. To restore from this backup, confirm that restore with its signers and add "restores": ["${epoch.name}"] to cluster.json`,
        )
      }
    })
}

const remarks = `
Works offline. It replays the whole audit log and checks every hash, signature
and decision, as a restore does. It trusts the genesis.json in the backup, so
compare the cluster id with the one that \`countersign genesis\` shows, and the
name of a restore with the one in your cluster.json.`
