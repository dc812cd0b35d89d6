import path from 'node:path'
import type { Command } from 'commander'
import { readOldCluster } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { beginEpoch } from '../../state-machine/index.js'
import { verifyStrict, withSignatures } from '../../signing/index.js'
import { endDataDirectory } from '../../storage/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../failures.js'
import {
  addSourceOptions,
  endedCluster,
  foundNodes,
  livingNodes,
  livingText,
  type SourceOptions,
} from '../restore/ended-cluster.js'
import {
  readRestoreFile,
  restoreFileOf,
  restoreJson,
  writeRestoreFile,
} from '../restore/restore-file.js'

export function define(command: Command, open: OpenSession): void {
  addSourceOptions(command)
    .argument('[files...]', 'copies of the document that others have signed')
    .addHelpText('after', remarks)
    .action(async (files: readonly string[], options: SourceOptions) => {
      const session = open()
      const { output, directory } = session
      const { file, body, signed: first } = await readRestoreFile(restoreFileOf(session))
      let signed = first
      for (const copy of files) {
        const other = await readRestoreFile(session.resolve(copy))
        if (Buffer.compare(other.signed.body, first.body) !== 0) {
          throw badInput(`${copy} is another document than ${file}.`, 'Have the last one signed.')
        }
        signed = withSignatures(signed, other.signed.signatures)
      }
      await writeRestoreFile(file, signed)
      const ended = await endedCluster(session, options)
      const begun = beginEpoch(ended, signed, verifyStrict)
      const living = await livingNodes(ended, await session.cluster())
      const { old } = readOldCluster(body.reason)
      if (living.length > 0 && old !== 'gone' && old !== 'lives') {
        throw new CountersignError(
          'OLD_CLUSTER_ANSWERS',
          `The old cluster still answers: ${livingText(living)}. Two clusters would answer for one.`,
          {
            details: {
              nodes: living.map(({ id }) => id),
              next:
                'Switch these nodes off, and call this again. If they are beyond your reach, people have to sign that ' +
                'the old cluster is gone: `countersign restore prepare --old-cluster-is-gone`.',
            },
          },
        )
      }
      await foundNodes(directory, ended.clusterId, begun, (id) => {
        output.progress(`founding ${id}`)
      })
      const places = body.nodes.map(({ id, address }) => `${id} at ${address}`)
      // After a drill they go on with their cluster.
      for (const { dataDirectory } of old === 'lives' ? [] : ended.survivors) {
        await endDataDirectory(dataDirectory, body.epoch, places)
      }
      const { signers } = begun
      output.result({ directory, signers, ...restoreJson(body, signed) }, () => [
        `restored  epoch ${String(body.epoch)}, by ${signers.join(', ')}`,
        ...body.nodes.map(({ id }) => `  ${path.join(directory, 'nodes', id)}`),
      ])
      output.note(
        'Next: move each folder to its machine and start `countersign node --config <folder>/node.json`.',
        'Then follow docs/operating.md#backup-and-restore: tell the witnesses, take a new backup, look for what is lost.',
      )
    })
}

const remarks = `
Interrupted, it goes on where it was: call it again. The data of survivors is marked as ended, and their
nodes refuse to start with it.`
