import path from 'node:path'
import type { Command } from 'commander'
import { readOldCluster } from '../../core/approval/index.js'
import { beginEpoch } from '../../core/state-machine/index.js'
import { verifyStrict, withSignatures } from '../../core/signing/index.js'
import { endDataDirectory } from '../../server/storage/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { addSourceOptions, loadSource } from './source-options.js'
import {
  createRestoredNodes,
  livingNodes,
  oldClusterAnswers,
  readRestoreFile,
  restoreFileOf,
  restoreJson,
  writeRestoreFile,
  type SourceOptions,
} from '../../tasks/backups/index.js'

export function define(command: Command, open: OpenSession): void {
  addSourceOptions(command)
    .argument('[files...]', 'copies of restore.json that other people have signed')
    .addHelpText('after', remarks)
    .action(async (files: readonly string[], options: SourceOptions) => {
      const session = open()
      const { output, directory } = session
      const { file, body, name, signed: first } = await readRestoreFile(restoreFileOf(session))
      let signed = first
      for (const copy of files) {
        const other = await readRestoreFile(session.resolve(copy))
        if (Buffer.compare(other.signed.body, first.body) !== 0) {
          throw badInput(
            `${copy} describes a different restore than ${file}.`,
            'Ask for a signature on the latest restore.json.',
          )
        }
        signed = withSignatures(signed, other.signed.signatures)
      }
      await writeRestoreFile(file, signed)
      const places = body.nodes.map(({ id, address }) => `${id} at ${address}`)
      const ended = await loadSource(session, options, {
        successor: { epoch: body.epoch, nodes: places },
      })
      const begun = beginEpoch(ended, signed, verifyStrict)
      const living = await livingNodes(ended, await session.cluster(), session.route.via)
      const { old } = readOldCluster(body.reason)
      if (living.length > 0 && old !== 'gone' && old !== 'lives') {
        throw oldClusterAnswers(
          living,
          'Stop these nodes and run this again. If you cannot stop them, people must sign that ' +
            'the old cluster is gone: `countersign restore prepare --old-cluster-is-gone`.',
        )
      }
      await createRestoredNodes(directory, ended.clusterId, { ...begun, name }, (id) => {
        output.progress(`creating ${id}`)
      })
      // After a drill, the surviving nodes keep running in the old cluster.
      for (const { dataDirectory } of old === 'lives' ? [] : ended.survivors) {
        await endDataDirectory(dataDirectory, body.epoch, places)
      }
      const { signers } = begun
      output.result({ directory, signers, ...restoreJson(body, signed) }, () => [
        `restored  epoch ${body.epoch}, by ${signers.join(', ')}`,
        ...body.nodes.map(({ id }) => `  ${path.join(directory, 'nodes', id)}`),
        `  name  ${name}`,
      ])
      output.note(
        'Redactions, read restrictions and making the cluster private are lost if they came after the backup. If there were any, keep readers away from the new nodes until you have repeated them.',
        'Next: move each folder to its machine and run `countersign node --config <folder>/node.json` there.',
        'A node that made its own keys gets only `data` from there, and runs `countersign key ack --node` with its enrolment first.',
        old === 'lives'
          ? 'This drill counts only with this cluster.json. Do not hand that file to production.'
          : 'Propose lost values again before replicas get the new cluster.json. Then hand it out: it names this restore. Verifiers that have only genesis.json need --restore with the name above.',
        'Then follow docs/operating/backup.md: update the witnesses, take a new backup and look for lost changes.',
      )
    })
}

const remarks = `
If it is interrupted, run it again to continue. It marks the data of surviving
nodes as ended, so that they cannot start again (except in a drill).`
