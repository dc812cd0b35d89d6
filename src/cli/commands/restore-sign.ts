import type { Command } from 'commander'
import { planEpoch } from '../../state-machine/index.js'
import { CountersignError } from '../../base/errors.js'
import { messageDigest, pae, shortCode, withSignatures } from '../../signing/index.js'
import { codeOption, isCodeOf } from '../changes/open-change.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../failures.js'
import { endedCluster } from '../restore/ended-cluster.js'
import {
  readRestoreFile,
  restoreFileOf,
  restoreJson,
  restoreLines,
  unsigned,
  writeRestoreFile,
} from '../restore/restore-file.js'

interface Options {
  readonly backup?: string
  readonly code?: readonly string[]
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[file]', 'the restore document (default: <dir>/restore.json)')
    .option('--backup <folder>', 'first verify it against your own backup')
    .addHelpText('after', remarks)
    .option(...codeOption)
    .action(async (given: string | undefined, { backup, code = [] }: Options) => {
      const session = open()
      const { output } = session
      const { person, signer } = await session.signer()
      const { clusterId } = await session.cluster()
      const path = given === undefined ? restoreFileOf(session) : session.resolve(given)
      const { file, signed, body } = await readRestoreFile(path)
      if (body.clusterId !== clusterId) {
        throw badInput(
          `${file} belongs to another cluster.`,
          'Point --dir to the folder of that cluster.',
        )
      }
      const digest = messageDigest(signed.type, signed.body)
      if (code.length > 0 && !code.some((each) => isCodeOf(each, digest))) {
        const message = `The short code of ${file} is ${shortCode(digest)}, not ${code.join(' or ')}.`
        throw new CountersignError('CONTENT_MISMATCH', message, {
          details: { next: 'Ask the person who gave you the code which document they mean.' },
        })
      }
      if (backup !== undefined) {
        const ended = await endedCluster(session, { backup })
        if (Buffer.compare(unsigned(planEpoch(ended, body)).body, signed.body) !== 0) {
          const message = `${backup} does not have the state that this document restores.`
          throw new CountersignError('CONTENT_MISMATCH', message, {
            details: { next: 'One of the two is older or wrong. Find out which before you sign.' },
          })
        }
      }
      output.note(...restoreLines(body, signed), '')
      await session.confirm(`Sign this restore as ${person}?`)
      const signature = await signer.sign(pae(signed.type, signed.body))
      const now = await readRestoreFile(path)
      if (Buffer.compare(now.signed.body, signed.body) !== 0) {
        const message = `${file} was replaced by another document while you were reading.`
        throw new CountersignError('CONTENT_MISMATCH', message, {
          details: { next: 'Nothing was signed. Run the same command again and read the new one.' },
        })
      }
      // With the signatures that have come meanwhile.
      const next = withSignatures(now.signed, [{ keyId: signer.keyId, signature }])
      await writeRestoreFile(file, next)
      const count = next.signatures.length
      output.result({ file, person, ...restoreJson(body, next) }, () => [
        `signed by ${person}: ${file} has ${String(count)} ${count === 1 ? 'signature' : 'signatures'}`,
      ])
      output.note('Next: send the file to the next signer, or back to the person who prepared it.')
    })
}

const remarks = `
Before you sign, compare the short code with the person who asked you, and make
sure that the old nodes are really gone.`
