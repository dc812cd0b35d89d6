import { setTimeout as delay } from 'node:timers/promises'
import type { Command } from 'commander'
import { shortOrigin } from '../../core/audit/index.js'
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { toHex } from '../../core/signing/index.js'
import { hideFolder, LogMirror } from '../../server/storage/index.js'
import { isLogClosed } from './closed-log.js'
import { logAccessOf, resolveMirror, resolveTrustPolicy, newestLogUrl } from './trust.js'
import {
  everySecondsMax,
  followOnce,
  logAddress,
  LogClient,
  type FollowRound,
} from '../../tasks/verify-log/index.js'
import { progressLine } from './progress.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { usage } from '../../base/failures.js'
import { failureJson, type Output } from '../output.js'
import { countOption } from '../shared-options.js'
import type { Session } from '../session.js'

interface Options {
  readonly policy?: string
  readonly mirror?: string
  readonly every?: number
  readonly once?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '[url]',
      'address of the log, e.g. http://<node>/tlog (default: a node of the cluster)',
    )
    .option('--policy <file>', 'trust policy (default: a majority of the nodes of the cluster)')
    .option(
      '--mirror <dir>',
      'folder for the copy of the log (default: mirror in the cluster folder)',
    )
    .option('--every <seconds>', 'time between checks (default: 60)', countOption)
    .option('--once', 'check once and exit')
    .addHelpText('after', remarks)
    .action(async (url: string | undefined, options: Options) => {
      if (options.once === true && options.every !== undefined) {
        throw usage('Use either --once or --every, not both.')
      }
      if ((options.every ?? 0) > everySecondsMax) {
        throw usage(`--every can be at most ${everySecondsMax} seconds.`)
      }
      await monitor(open(), url === undefined ? undefined : logAddress(url), options)
    })
}

const remarks = `
Exit codes:
  11     the log contradicts itself; the evidence is in <mirror>/alarms/
  8      the log is not reachable
  9, 10  the trust policy does not accept the checkpoint
Without --once, 8, 9 and 10 are only warnings, and the monitor tries again.

With --json each event is one line. result.event is one of:
  started, fetching, grew, unchanged, unavailable, refused, stopped.`

async function monitor(
  session: Session,
  named: string | undefined,
  options: Options,
): Promise<void> {
  const { output, environment } = session
  if (options.once !== true) environment.runAs('daemon')
  const policy = await resolveTrustPolicy(session, options.policy, { isOnline: true })
  const url = named ?? (await newestLogUrl(session))
  const mirror = await LogMirror.open(resolveMirror(session, options.mirror))
  const { stop, done } = session.abortOnInterrupt()
  const { signal } = stop
  try {
    printStarted(output, url, mirror)
    const access = logAccessOf(session)
    // A mirror is made to be served, but not once the log asks for a token. A redaction can bring that at any time.
    if (await isLogClosed(session, url, signal)) await hideFolder(mirror.directory)
    const token = async (): Promise<string | undefined> => {
      await hideFolder(mirror.directory)
      return access.token?.(url)
    }
    const client = new LogClient({ url, signal, wait, access: { ...access, token } })
    const checkOnce = (): Promise<FollowRound> =>
      followOnce({
        client,
        mirror,
        policy,
        url,
        signal,
        wait,
        wallMs: () => environment.wallMs(),
        onFetched: progressLine(session, (fetched) => {
          if (output.json) output.result({ event: 'fetching', ...fetched }, () => [])
        }),
      })
    if (options.once === true) printRound(output, await checkOnce())
    else await checkRepeatedly(output, checkOnce, (options.every ?? 60) * 1000, signal)
  } catch (thrown) {
    if (!signal.aborted || thrown instanceof CountersignError) throw thrown
  } finally {
    done()
    await mirror.close()
  }
  if (signal.aborted) output.result({ event: 'stopped' }, () => ['stopped'])
}

/** Ends only when interrupted, or on an error that a retry cannot fix. */
async function checkRepeatedly(
  output: Output,
  checkOnce: () => Promise<FollowRound>,
  everyMs: number,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    try {
      printRound(output, await checkOnce())
    } catch (thrown) {
      if (!(thrown instanceof CountersignError) || !transientCodes.includes(thrown.code))
        throw thrown
      output.warn(`${thrown.code}: ${escapeLine(thrown.message)}`)
      const event = thrown.code === 'LOG_UNAVAILABLE' ? 'unavailable' : 'refused'
      if (output.json) output.result({ event, error: failureJson(thrown) }, () => [])
    }
    await wait(everyMs, signal)
  }
}

/** Errors that mean neither damage nor a contradiction, so the next checkpoint may be valid. */
const transientCodes: readonly ErrorCode[] = [
  'LOG_UNAVAILABLE',
  'CHECKPOINT_MALFORMED',
  'CHECKPOINT_INVALID',
  'CHECKPOINT_UNDECIDED',
]

const wait = (ms: number, signal: AbortSignal): Promise<void> => delay(ms, undefined, { signal })

function printStarted(output: Output, url: string, { directory, held: stored }: LogMirror): void {
  const origin = stored?.checkpoint.origin ?? null
  const size = stored === null ? null : String(stored.checkpoint.size)
  output.result({ event: 'started', url, mirror: directory, origin, size }, () => [
    origin === null
      ? `following ${escapeLine(url)} into a new mirror`
      : `following ${escapeLine(url)} from entry ${String(size)} of ${escapeLine(shortOrigin(origin))}`,
  ])
}

function printRound(output: Output, { from, checkpoint }: FollowRound): void {
  const { origin, size, root } = checkpoint
  const facts = { origin, from: String(from), size: String(size), root: toHex(root) }
  if (from === size) {
    output.result({ event: 'unchanged', ...facts }, () => [`unchanged  ${facts.size} entries`])
    return
  }
  output.result({ event: 'grew', ...facts }, () => [`grew       ${facts.from} -> ${facts.size}`])
}
