import type { Command } from 'commander'
import { decodeLeaf } from '../../core/audit/index.js'
import { policyFor } from '../../core/audit/receipt/index.js'
import { CountersignError, systemCodeOf } from '../../base/errors.js'
import { toHex } from '../../core/signing/index.js'
import {
  fetchLaterNodes,
  logAddress,
  LogClient,
  type TrustedLog,
} from '../../tasks/verify-log/index.js'
import { logAccessOf, readTrustPolicy } from '../audit/trust.js'
import {
  askNodes,
  checkBackup,
  copyLog,
  lockBackup,
  logFolder,
  writeClusterFiles,
  type CopiedLog,
  dialNode,
  type BackupTarget,
  type BackupAccess,
} from '../../tasks/backups/index.js'
import { backupAgeMsMax, type BackupReport } from '../../wire/index.js'
import { reportBackup } from './backup-report.js'
import type { OpenSession } from '../command-module.js'
import { cancelled, failure, usage } from '../../base/failures.js'
import { distanceText, lengthText, parseTime, timeText } from '../../base/time-text.js'
import type { Session } from '../session.js'
import { progressLine } from '../audit/progress.js'

interface Options {
  readonly from?: string
  readonly policy?: string
  readonly maxAge?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<folder>', 'the backup folder; an existing backup gets only what is new')
    .option(
      '--max-age <time>',
      'for a schedule: replay the whole backup, and have `status` report when it is older than this; `off` ends the schedule',
    )
    .option('--from <url>', 'copy what this mirror or http://<node>/tlog has, also if it is behind')
    .option('--policy <file>', 'trust policy, for when the current membership cannot be verified')
    .addHelpText('after', remarks)
    .action(async (folder: string, options: Options) => {
      const session = open()
      const { stop, done } = session.abortOnInterrupt()
      try {
        await backUp(session, session.resolve(folder), options, stop.signal)
      } catch (thrown) {
        if (!stop.signal.aborted) throw thrown
        throw cancelled('Interrupted. Run the same command again to continue.')
      } finally {
        done()
      }
    })
}

const remarks = `
Copies the audit log, from which the whole state can be rebuilt, and verifies
that a majority of the nodes has cosigned it. It fails unless a majority confirms
that nothing newer was certified when it began.
With --as, it tells the nodes, and \`countersign status\` shows the backup's age.
If it is interrupted, run it again to continue.
A backup contains no private keys. A restore needs the CA's key (ca.key.pem):
keep that separately, offline.`

const noAnswers: BackupTarget = { answers: [], missing: [], failure: null }

async function backUp(
  session: Session,
  backup: string,
  options: Options,
  signal: AbortSignal,
): Promise<void> {
  const maxAgeMs = await readMaxAge(session, options)
  const isVerified = maxAgeMs !== undefined
  const beganMs = performance.now()
  const tell = (outcome: BackupReport['outcome'], code = ''): Promise<number> =>
    reportBackup(session, {
      outcome,
      tookMs: Math.round(performance.now() - beganMs),
      maxAgeMs: maxAgeMs ?? 0,
      failure: code,
    })
  const copied = await update(session, backup, options, signal).catch(async (thrown: unknown) => {
    const code =
      thrown instanceof CountersignError ? thrown.code : (systemCodeOf(thrown) ?? 'INTERNAL')
    // The run that holds the lock will report.
    if (isVerified && !signal.aborted && code !== 'STORE_LOCKED') await tell('failed', code)
    throw thrown
  })
  // A mirror may be any time behind, so a copy of it has no known age.
  const recordedBy = options.from === undefined ? await tell(isVerified ? 'verified' : 'copied') : 0
  report(session, backup, copied, { isVerified, recordedBy })
}

/** Returns 0 for `off`. */
async function readMaxAge(
  session: Session,
  { maxAge, from }: Options,
): Promise<number | undefined> {
  if (maxAge === undefined) return undefined
  if (from !== undefined) {
    throw usage(
      'A backup with --from may be behind, so it cannot have --max-age.',
      'Leave out --from.',
    )
  }
  const ms = maxAge === 'off' ? 0 : Math.round(parseTime(maxAge))
  if (maxAge !== 'off' && (ms < 1000 || ms > backupAgeMsMax)) {
    throw usage(
      `--max-age must be from 1s to ${lengthText(backupAgeMsMax / 1000)}, or off.`,
      'Allow for a missed run, such as 3h for an hourly backup.',
    )
  }
  // The nodes take no report without a key. This finds the only one, or says what is missing.
  session.actAs((await session.signer()).person)
  return ms
}

async function update(
  session: Session,
  backup: string,
  options: Options,
  signal: AbortSignal,
): Promise<CopiedLog> {
  const plan = await planCopy(session, options, signal)
  const lock = await lockBackup(backup)
  try {
    const copied = await copy(session, backup, plan, signal)
    if (options.maxAge !== undefined) await verify(session, backup, copied, signal)
    return copied
  } finally {
    await lock.close()
  }
}

/** Reads everything from the disk again, as a restore would. */
async function verify(
  session: Session,
  backup: string,
  copied: CopiedLog,
  signal: AbortSignal,
): Promise<void> {
  const progress = progressLine(session)
  const { checkpoint } = await checkBackup(backup, (leaves, size) => {
    signal.throwIfAborted()
    progress(leaves, size)
  })
  if (checkpoint.origin === copied.checkpoint.origin) return
  throw failure(
    'INPUT_INVALID',
    `${backup} also holds a later restore of this cluster, from which a restore would start.`,
    'Use the cluster.json of the restored cluster, or back up into a new folder.',
  )
}

interface CopyPlan {
  readonly from: string | undefined
  readonly target: BackupTarget
  readonly log: TrustedLog
}

function nodeAccess(session: Session, cluster: BackupAccess['cluster']): BackupAccess {
  return {
    cluster,
    addresses: session.options.address ?? [],
    timeoutMs: session.timeoutMs(),
    connect: (options) =>
      session.environment.connect({ ...options, readAsIfPrivate: session.readAsIfPrivate }),
  }
}

async function planCopy(
  session: Session,
  options: Options,
  signal: AbortSignal,
): Promise<CopyPlan> {
  const from = options.from === undefined ? undefined : logAddress(options.from)
  const given =
    options.policy === undefined ? undefined : await logOfPolicy(session, options.policy)
  const isAdvisory = from !== undefined
  if (isAdvisory && given) return { from, target: noAnswers, log: given }
  const request = {
    given: given && (await withLatestNodes(session, given, signal)),
    isAdvisory,
    signal,
  }
  const target = await askNodes(nodeAccess(session, await session.cluster()), request)
  const log = target.answers[0] ?? given
  if (log === undefined) throw target.failure ?? noNode()
  return { from, target, log }
}

async function copy(
  session: Session,
  backup: string,
  { from, target, log }: CopyPlan,
  signal: AbortSignal,
): Promise<CopiedLog> {
  const cluster = await session.cluster()
  const isAdvisory = from !== undefined
  const [newest] = target.answers
  const order = target.answers.map(({ nodeId }) => nodeId).reverse()
  const nodes = cluster.nodes.toSorted((a, b) => order.indexOf(b.id) - order.indexOf(a.id))
  await writeClusterFiles(backup, cluster)
  const copied = await copyLog({
    cluster,
    timeoutMs: session.isTimeoutGiven ? session.timeoutMs() : undefined,
    access: logAccessOf(session),
    dial: (address) => dialNode(nodeAccess(session, cluster), address),
    wallMs: () => session.environment.wallMs(),
    onProgress: progressLine(session),
    folder: logFolder(backup, log.epoch),
    policy: log.policy,
    signal,
    urls: from === undefined ? nodes.map(({ status }) => `http://${status}/tlog`) : [from],
    reached: isAdvisory || target.missing !== null ? undefined : newest?.size,
    newestNode: newest?.address,
  })
  if (!isAdvisory && target.missing !== null) throw unconfirmed(backup, copied, target.missing)
  const behind = (newest?.size ?? 0n) - copied.checkpoint.size
  if (behind > 0n)
    session.output.warn(
      `${copied.url} is ${behind} entries behind ${newest?.nodeId ?? ''}, and so is this backup`,
    )
  return copied
}

async function logOfPolicy(session: Session, file: string): Promise<TrustedLog> {
  const policy = await readTrustPolicy(session.resolve(file))
  const [, epoch = '0'] = /\/epoch\/(\d+)$/.exec(policy.logs[0]?.key.name ?? '') ?? []
  const { nodes } = await session.cluster()
  return { policy, epoch: Number(epoch), voters: nodes.map(({ id }) => id) }
}

/** The nodes are asked for their checkpoints before anything is copied, so the policy must know today's nodes by then. */
async function withLatestNodes(
  session: Session,
  log: TrustedLog,
  signal: AbortSignal,
): Promise<TrustedLog> {
  const { nodes } = await session.cluster()
  const origin = log.policy.logs[0]?.key.name ?? ''
  const asking = {
    signal,
    wait: () => Promise.resolve(),
    timeoutMs: session.eachNodeMs,
    isImpatient: true,
    access: logAccessOf(session),
  }
  const proofs = await Promise.all(
    nodes.map(({ status }) => {
      const client = new LogClient({ ...asking, url: `http://${status}/tlog` })
      return fetchLaterNodes(client, null, { origin, policy: log.policy })
    }),
  )
  const [longest = null] = proofs
    .filter((proof) => proof !== null)
    .sort((a, b) => b.handovers.length - a.handovers.length)
  return { ...log, policy: policyFor({ origin }, log.policy, longest) }
}

function noNode(): CountersignError {
  return new CountersignError('UNREACHABLE', 'No node of the cluster answers.')
}

function unconfirmed(
  backup: string,
  { checkpoint }: CopiedLog,
  missing: readonly string[],
): CountersignError {
  const size = String(checkpoint.size)
  return failure(
    'NO_QUORUM',
    `${backup} has ${size} audit log entries, but newer ones may exist: ${missing.join(', ')} did not confirm.`,
    'Check `countersign status`, and that cluster.json lists these nodes. To take what one node has, add --from http://<node>/tlog.',
    { folder: backup, size, missing },
  )
}

function report(
  { output, environment, person }: Session,
  backup: string,
  copied: CopiedLog,
  { isVerified, recordedBy }: { readonly isVerified: boolean; readonly recordedBy: number },
): void {
  const { from, url, entriesFrom } = copied
  const { origin, size, root } = copied.checkpoint
  const leaf = decodeLeaf(copied.lastLeaf)
  const upTo = leaf.kind === 'ok' ? { revision: leaf.value.ri, logTime: leaf.value.ts } : null
  output.result(
    {
      folder: backup,
      url,
      origin,
      from: String(from),
      size: String(size),
      root: toHex(root),
      revision: upTo?.revision ?? null,
      logTime: upTo?.logTime ?? null,
      entriesFrom: String(entriesFrom),
      isVerified,
      recordedBy,
    },
    () => [
      `${output.style.green('backed up')}  ${backup}: ${size} audit log entries, ${size - from} of them new`,
      entriesFrom !== 0n &&
        `  a snapshot stands for the first ${entriesFrom}, which the cluster has removed`,
      upTo !== null &&
        `  everything up to index ${upTo.revision}, ${timeText(upTo.logTime)} (${distanceText(upTo.logTime, environment.wallMs())})`,
      isVerified && '  replayed and verified',
      person() === undefined && '  `countersign status` shows only backups that are made with --as',
    ],
  )
}
