import { setTimeout as delay } from 'node:timers/promises'
import type { Command } from 'commander'
import { decodeLeaf, type TrustPolicy } from '../../audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { toHex } from '../../signing/index.js'
import { LogMirror } from '../../storage/index.js'
import { followOnce, type Round } from '../audit/follow-log.js'
import { logAddress, LogClient } from '../audit/log-client.js'
import { progressLine } from '../audit/log-source.js'
import { readTrustPolicy, trustedLog, type TrustedLog } from '../audit/trust.js'
import { keepMaterial, logFolder } from '../restore/backup-folder.js'
import type { OpenSession } from '../command-module.js'
import { cancelled } from '../failures.js'
import { distanceText, timeText } from '../time.js'
import type { Session } from '../session.js'

interface Options {
  readonly from?: string
  readonly policy?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<folder>', 'the backup folder; an existing backup gets only what is new')
    .option('--from <url>', 'http://<node>/tlog or a mirror (default: the first node that answers)')
    .option('--policy <file>', 'trust policy, for when no node can prove the current membership')
    .addHelpText('after', remarks)
    .action(async (folder: string, options: Options) => {
      const session = open()
      const { environment } = session
      const backup = session.resolve(folder)
      const cluster = await session.cluster()
      const { policy, epoch } =
        options.policy === undefined
          ? await trustedLog(session)
          : await logOfPolicy(session.resolve(options.policy))
      const urls =
        options.from === undefined
          ? cluster.nodes.map(({ status }) => `http://${status}/tlog`)
          : [logAddress(options.from)]
      await keepMaterial(backup, cluster)
      const stop = new AbortController()
      const done = environment.onInterrupt(() => {
        stop.abort()
      })
      const mirror = await LogMirror.open(logFolder(backup, epoch))
      try {
        const { round, url } = await fromAny(session, { mirror, policy, urls, signal: stop.signal })
        await report(session, { backup, mirror, round, url })
      } catch (thrown) {
        if (!stop.signal.aborted) throw thrown
        throw cancelled('Interrupted. Run the same command again to continue.')
      } finally {
        done()
        await mirror.close()
      }
    })
}

const remarks = `
Copies the audit log, from which the whole state can be rebuilt, and verifies
that a majority of the nodes has cosigned it. It only reads from the cluster.
If it is interrupted, run it again to continue.
A backup contains no private keys. A restore needs the CA's key (ca.key.pem):
keep that separately, offline.`

async function logOfPolicy(file: string): Promise<TrustedLog> {
  const policy = await readTrustPolicy(file)
  const [, epoch = '0'] = /\/epoch\/(\d+)$/.exec(policy.logs[0]?.key.name ?? '') ?? []
  return { policy, epoch: Number(epoch) }
}

interface Wanted {
  readonly mirror: LogMirror
  readonly policy: TrustPolicy
  readonly urls: readonly string[]
  readonly signal: AbortSignal
}

/** A node that is away does not keep the others from being asked. */
async function fromAny(
  session: Session,
  { mirror, policy, urls, signal }: Wanted,
): Promise<{ readonly round: Round; readonly url: string }> {
  const wait = (ms: number, until: AbortSignal): Promise<void> =>
    delay(ms, undefined, { signal: until })
  let away: CountersignError | null = null
  for (const url of urls) {
    const client = new LogClient({ url, signal, wait })
    const followed = followOnce({
      ...{ client, mirror, policy, url, signal, wait },
      wallMs: () => session.environment.wallMs(),
      onFetched: progressLine(session),
    })
    try {
      return { round: await followed, url }
    } catch (thrown) {
      if (!(thrown instanceof CountersignError) || thrown.code !== 'LOG_UNAVAILABLE') throw thrown
      away = thrown
    }
  }
  throw away ?? new CountersignError('LOG_UNAVAILABLE', 'The cluster has no node to ask.')
}

async function report(
  { output, environment }: Session,
  {
    backup,
    mirror,
    round: { from, checkpoint },
    url,
  }: { readonly backup: string; readonly mirror: LogMirror; readonly round: Round; url: string },
): Promise<void> {
  const { origin, size, root } = checkpoint
  const leaf = decodeLeaf(await mirror.tiles.entry(size - 1n))
  const upTo = leaf.kind === 'ok' ? { revision: leaf.value.ri, logTime: leaf.value.ts } : null
  output.result(
    {
      ...{ folder: backup, url, origin, from: String(from), size: String(size) },
      ...{ root: toHex(root), revision: upTo?.revision ?? null, logTime: upTo?.logTime ?? null },
    },
    () => [
      `${output.style.green('backed up')}  ${backup}: ${String(size)} audit log entries, ${String(size - from)} of them new`,
      ...(upTo === null
        ? []
        : [
            `  everything up to revision ${String(upTo.revision)}, ${timeText(upTo.logTime)} (${distanceText(upTo.logTime, environment.wallMs())})`,
          ]),
    ],
  )
}
