import type { Command } from 'commander'
import { isDrill, type RecoverBody } from '../../core/approval/index.js'
import type { RestoreDocument } from '../../core/audit/receipt/index.js'
import { counted } from '../../base/wording.js'
import { planEpoch } from '../../core/state-machine/index.js'
import { CountersignError } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { messageDigest, pae, shortCode, withSignatures } from '../../core/signing/index.js'
import { codeOption, isCodeOf } from '../changes/fingerprints.js'
import type { OpenSession } from '../command-module.js'
import { badInput, usage } from '../../base/failures.js'
import { clocksDifferMs } from '../nodes/read-clocks.js'
import {
  notedSource,
  readRestoreFile,
  restoreFileOf,
  restoreJson,
  restoreLines,
  standingAtRestore,
  unsigned,
  writeRestoreFile,
  type SourceOptions,
  type StandingAtRestore,
} from '../../tasks/backups/index.js'
import type { Session } from '../session.js'
import { gather } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { timeText } from '../../base/time-text.js'
import { restoreMachine } from '../../domain/queries/index.js'
import { loadSource } from './source-options.js'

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
    .addOption(codeOption())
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
        const message = `The fingerprint of ${file} is ${shortCode(digest)}, not ${code.join(' or ')}.`
        throw new CountersignError('CONTENT_MISMATCH', message, {
          details: {
            next: 'Ask the person who gave you the fingerprint which document they mean.',
          },
        })
      }
      refuseFuture(body, session.environment.wallMs())
      const { lines, ...replayed } = await verifyState(session, restore, options)
      const known = {
        ...replayed,
        nowMs: session.environment.wallMs(),
        isBrief: output.detail === 'brief',
      }
      output.note(restoreLines(body, signed, known), lines, '')
      await session.confirm(`Sign this restore as ${person}?`)
      const signature = await signer.sign(pae(signed.type, signed.body))
      const now = await readRestoreFile(path)
      if (Buffer.compare(now.signed.body, signed.body) !== 0) {
        const message = `${file} was replaced by another document while you were reading.`
        throw new CountersignError('CONTENT_MISMATCH', message, {
          details: { next: 'Nothing was signed. Run the same command again and read the new one.' },
        })
      }
      // Keep the signatures that others added while the user was reading.
      const next = withSignatures(now.signed, [{ keyId: signer.keyId, signature }])
      await writeRestoreFile(file, next)
      output.result({ file, person, ...restoreJson(body, next) }, () => [
        `signed by ${person}: ${file} has ${counted(next.signatures.length, 'signature')}`,
      ])
      output.note('Next: send the file to the next signer, or back to the person who prepared it.')
    })
}

/**
 * Refuses a restore dated in the future. A future `logTime` would shorten the wait before new keys count, and a future
 * `at` would make edges (read-only replicas) treat the restore as fresh for longer.
 */
function refuseFuture({ at, logTime }: RecoverBody, nowMs: number): void {
  const latest = Math.max(at, logTime)
  if (latest <= nowMs + clocksDifferMs) return
  throw badInput(
    `Nothing was signed: the restore is dated ${timeText(latest)}, which is in the future.`,
    "Check this computer's clock. If it is right, have the restore prepared again with a correct clock.",
  )
}

interface StateVerification {
  /** Output lines that describe how the state was verified. */
  readonly lines: readonly string[]
  readonly replayedMs?: number
  readonly standing?: StandingAtRestore
}

/** Replays the source and checks that it leads to the restored state. Throws CONTENT_MISMATCH or USAGE. */
async function verifyState(
  session: Session,
  { file, body, signed }: RestoreDocument & { readonly file: string },
  options: Options,
): Promise<StateVerification> {
  const isGiven = options.backup !== undefined || options.survivor !== undefined
  if (isGiven && options.unverified)
    throw usage('Use --unverified without --backup and --survivor.')
  const source = isGiven ? options : options.unverified ? null : await notedSource(file)
  if (source === null) {
    if (options.unverified || isDrill(body)) {
      const lines = [
        '  state         NOT VERIFIED: it may hold values, people and keys that nobody approved,',
        '                and be older than it says',
      ]
      return { lines }
    }
    throw usage(
      'Nothing was signed: the state of this restore has to be verified first.',
      'Add --backup <folder> or --survivor <node.json>, with a copy of what it was prepared from.',
    )
  }
  const ended = await loadSource(session, source, { withLeaves: true })
  const from = escapeLine(ended.from)
  const planned = planEpoch(ended, { ...body, term: Math.max(body.term, ended.term + 1) })
  if (Buffer.compare(unsigned(planned).body, signed.body) !== 0) {
    const message = `${ended.from} does not have the state that this document restores.`
    throw new CountersignError('CONTENT_MISMATCH', message, {
      details: { next: 'One of the two is older or wrong. Find out which before you sign.' },
    })
  }
  const { replayedMs } = ended
  invariant(replayedMs !== null, 'A verified source was not replayed.')
  // A surviving node's stored log time (the cluster's clock) is not in the state root, and advances without new leaves.
  const machine = restoreMachine(ended.genesis, ended.clusterId, ended.records)
  const logTime = Math.max(machine.status().logTime, replayedMs)
  const lines = [
    `  state         verified: the audit log of ${from} leads to it`,
    ...(ended.older === null
      ? []
      : [`                except for ${ended.older.records} records that are older than that log`]),
    ...(body.logTime > replayedMs + clocksDifferMs
      ? [
          `  TIME          not proven: that log ends at ${timeText(replayedMs)}. Ask whether anything happened since`,
        ]
      : []),
    ...(logTime > body.logTime
      ? [`  CLOCK         set back: the cluster's time was ${timeText(logTime)}`]
      : []),
  ]
  return { lines, replayedMs, standing: standingAtRestore(machine.reads, body.logTime) }
}

const remarks = `
Before you sign, compare the fingerprint with the person who asked you, and make
sure that the old nodes are really gone. Compare each node fingerprint with the operator
of that node.

The state in the document is verified from genesis, by replaying the audit log of
--backup or --survivor. So a copy from the preparer will do. Where the restore
was prepared, its source is found without an option. A drill needs none.`
