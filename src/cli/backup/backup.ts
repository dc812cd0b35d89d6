import { mkdir } from 'node:fs/promises'
import type { Command } from 'commander'
import { decodeLeaf } from '../../audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { toHex } from '../../signing/index.js'
import { logAddress } from '../../client/audit-log/index.js'
import { logTokenOf, readTrustPolicy, type TrustedLog } from '../audit/trust.js'
import { copyLog, logFolder, writeClusterFiles, type CopiedLog } from '../../provisioning/index.js'
import { askNodes, dialNode, type BackupTarget } from './backup-target.js'
import type { OpenSession } from '../command-module.js'
import { cancelled, failure } from '../../base/failures.js'
import { distanceText, timeText } from '../../base/time-text.js'
import type { Session } from '../session.js'
import { progressLine } from '../audit/progress.js'

interface Options {
  readonly from?: string
  readonly policy?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<folder>', 'the backup folder; an existing backup gets only what is new')
    .option('--from <url>', 'copy what this mirror or http://<node>/tlog has, also if it is behind')
    .option('--policy <file>', 'trust policy, for when no node can prove the current membership')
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
that nothing newer was certified when it began. It only reads from the cluster.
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
  const cluster = await session.cluster()
  const from = options.from === undefined ? undefined : logAddress(options.from)
  const given =
    options.policy === undefined ? undefined : await logOfPolicy(session, options.policy)
  const isAdvisory = from !== undefined
  const target =
    isAdvisory && given ? noAnswers : await askNodes(session, { given, isAdvisory, signal })
  const [newest] = target.answers
  const log = newest ?? given
  if (log === undefined) throw target.failure ?? noNode()
  const order = target.answers.map(({ nodeId }) => nodeId).reverse()
  const nodes = cluster.nodes.toSorted((a, b) => order.indexOf(b.id) - order.indexOf(a.id))
  await mkdir(backup, { recursive: true, mode: 0o700 })
  await writeClusterFiles(backup, cluster)
  const copied = await copyLog({
    cluster,
    timeoutMs: session.isTimeoutGiven ? session.timeoutMs() : undefined,
    token: logTokenOf(session),
    dial: (address) => dialNode(session, address),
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
  report(session, backup, copied)
  const behind = (newest?.size ?? 0n) - copied.checkpoint.size
  if (behind > 0n)
    session.output.warn(
      `${copied.url} is ${behind} entries behind ${newest?.nodeId ?? ''}, and so is this backup`,
    )
}

async function logOfPolicy(session: Session, file: string): Promise<TrustedLog> {
  const policy = await readTrustPolicy(session.resolve(file))
  const [, epoch = '0'] = /\/epoch\/(\d+)$/.exec(policy.logs[0]?.key.name ?? '') ?? []
  const { nodes } = await session.cluster()
  return { policy, epoch: Number(epoch), voters: nodes.map(({ id }) => id) }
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

function report({ output, environment }: Session, backup: string, copied: CopiedLog): void {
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
    },
    () => [
      `${output.style.green('backed up')}  ${backup}: ${size} audit log entries, ${size - from} of them new`,
      entriesFrom !== 0n &&
        `  a snapshot stands for the first ${entriesFrom}, which the cluster has removed`,
      upTo !== null &&
        `  everything up to index ${upTo.revision}, ${timeText(upTo.logTime)} (${distanceText(upTo.logTime, environment.wallMs())})`,
    ],
  )
}
