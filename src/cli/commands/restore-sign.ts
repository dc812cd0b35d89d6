import type { Command } from 'commander'
import { isDrill } from '../../approval/index.js'
import type { RestoreDocument } from '../../audit/receipt/index.js'
import { planEpoch, restoreMachine } from '../../state-machine/index.js'
import { CountersignError } from '../../base/errors.js'
import { messageDigest, pae, shortCode, withSignatures } from '../../signing/index.js'
import { codeOption, isCodeOf } from '../changes/open-change.js'
import type { OpenSession } from '../command-module.js'
import { badInput, usage } from '../failures.js'
import { endedCluster, type SourceOptions } from '../restore/ended-cluster.js'
import {
  readRestoreFile,
  restoreFileOf,
  restoreJson,
  restoreLines,
  unsigned,
  writeRestoreFile,
} from '../restore/restore-file.js'
import { notedSource } from '../restore/restore-source.js'
import type { Session } from '../session.js'
import { gather } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { timeText } from '../time.js'

interface Options extends SourceOptions {
  readonly unverified?: true
  readonly code?: readonly string[]
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[file]', 'the restore document (default: <dir>/restore.json)')
    .option('--backup <folder>', 'verify the state against this backup')
    .option(
      '--survivor <node.json>',
      'verify the state against a copy of this stopped node; repeatable',
      gather,
    )
    .option(
      '--unverified',
      'sign without verifying the state; its preparer can then put any value into it',
    )
    .addHelpText('after', remarks)
    .option(...codeOption)
    .action(async (given: string | undefined, options: Options) => {
      const { code = [] } = options
      const session = open()
      const { output } = session
      const { person, signer } = await session.signer()
      const { clusterId } = await session.cluster()
      const path = given === undefined ? restoreFileOf(session) : session.resolve(given)
      const restore = await readRestoreFile(path)
      const { file, signed, body } = restore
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
      const verified = await verifyState(session, restore, options)
      output.note(...restoreLines(body, signed), ...verified, '')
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

/** Returns the lines that say how the state was verified. Throws CONTENT_MISMATCH, USAGE. */
async function verifyState(
  session: Session,
  { file, body, signed }: RestoreDocument & { readonly file: string },
  options: Options,
): Promise<readonly string[]> {
  const isGiven = options.backup !== undefined || options.survivor !== undefined
  if (isGiven && options.unverified)
    throw usage('Use --unverified without --backup and --survivor.')
  const source = isGiven ? options : options.unverified ? null : await notedSource(file)
  if (source === null) {
    if (options.unverified || isDrill(body)) {
      return [
        '  state         NOT VERIFIED: it may hold values, people and keys that nobody approved',
      ]
    }
    throw usage(
      'Nothing was signed: the state of this restore has to be verified first.',
      'Add --backup <folder> or --survivor <node.json>, with a copy of what it was prepared from.',
    )
  }
  const ended = await endedCluster(session, source, { withLeaves: true })
  const from = escapeLine(ended.from)
  const planned = planEpoch(ended, { ...body, term: Math.max(body.term, ended.term + 1) })
  if (Buffer.compare(unsigned(planned).body, signed.body) !== 0) {
    const message = `${ended.from} does not have the state that this document restores.`
    throw new CountersignError('CONTENT_MISMATCH', message, {
      details: { next: 'One of the two is older or wrong. Find out which before you sign.' },
    })
  }
  const { logTime } = restoreMachine(ended.genesis, ended.clusterId, ended.records).status()
  return [
    `  state         verified: the audit log of ${from} leads to it`,
    ...(ended.older === null
      ? []
      : [
          `                except for ${String(ended.older.records)} records that are older than that log`,
        ]),
    ...(logTime > body.logTime
      ? [`  CLOCK         set back: the cluster's time was ${timeText(logTime)}`]
      : []),
  ]
}

const remarks = `
Before you sign, compare the short code with the person who asked you, and make
sure that the old nodes are really gone.

The state in the document is verified from genesis, by replaying the audit log of
--backup or --survivor. So a copy from the preparer will do. Where the restore
was prepared, its source is found without an option. A drill needs none.`
