import type { Command } from 'commander'
import { shortOrigin } from '../../core/audit/index.js'
import { whyNotTrusted } from '../../core/audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import type { LogReplay } from '../../domain/queries/index.js'
import { toHex } from '../../core/signing/index.js'
import { logAccessOf, resolveGenesis, newestLogUrl } from './trust.js'
import {
  openLogSource,
  replayLog,
  restoreNames,
  type LogSource,
} from '../../tasks/verify-log/index.js'
import type { OpenSession } from '../command-module.js'
import { restoreOption } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { timeText } from '../../base/time-text.js'

interface Options {
  readonly genesis?: string
  readonly restore?: readonly string[]
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '[place]',
      'mirror folder or log address, e.g. http://<node>/tlog (default: a node of the cluster)',
    )
    .option('--genesis <file>', 'genesis.json to trust (default: the one in the cluster folder)')
    .option(...restoreOption)
    .addHelpText('after', remarks)
    .action(async (named: string | undefined, options: Options) => {
      const session = open()
      const { output } = session
      const genesis = await resolveGenesis(session, options.genesis)
      const ofFolder = options.genesis === undefined ? (await session.cluster()).restores : []
      const restores = [...ofFolder, ...restoreNames(options.restore)]
      const place = named ?? (await newestLogUrl(session))
      const source = await openLogSource(place, session.resolve, logAccessOf(session))
      const { size } = source.signed.checkpoint
      const replayed = await replayLog(source, genesis, (leaves) => {
        output.progress(`${leaves} of ${size} leaves`)
      })
      const { replay } = replayed
      const undecided = replayed.undecided ?? whyRestoreUntrusted(replay, restores)
      const result = resultOf(source, replay, undecided)
      if (undecided !== null) {
        output.note(linesOf(replay))
        const message = `${place}, ${extentText(result)}: ${undecided}`
        throw new CountersignError('REPLAY_UNDECIDED', message, { details: { ...result } })
      }
      output.result(result, () => [
        `${output.style.green('valid')}  ${escapeLine(place)}: ${extentText(result)} in ${escapeLine(shortOrigin(result.origin))}`,
        ...linesOf(replay),
      ])
    })
}

const remarks = `
Replays the log in a new state machine and checks every signature, decision and
policy. The replay must produce the same leaves, states and tree.

Exit codes:
   9  REPLAY_DIFFERS: a leaf breaks the rules; the first one is named
  10  REPLAY_UNDECIDED: data is missing, so not all leaves were verified`

/** A restore needs explicit trust, because its signers can put anything into the state. */
function whyRestoreUntrusted({ epoch }: LogReplay, restores: readonly string[]): string | null {
  if (epoch === null || restores.includes(epoch.name)) return null
  return whyNotTrusted(epoch.name, 'option')
}

/** Sizes are uint64, which JSON numbers cannot hold, so they are strings. */
function resultOf({ signed }: LogSource, replay: LogReplay, undecided: string | null) {
  const { checkpoint } = signed
  const { machine, unchecked, older, epoch } = replay
  const status = machine?.status() ?? null
  return {
    verdict: undecided === null ? 'valid' : 'undecided',
    origin: checkpoint.origin,
    size: String(checkpoint.size),
    root: toHex(checkpoint.root),
    judged: String(unchecked?.from ?? replay.size),
    unjudged: unchecked,
    older,
    epoch,
    post: toHex(machine?.audit()?.post ?? new Uint8Array()),
    logTime: status?.logTime ?? null,
    changesByState: status?.changesByState ?? null,
  }
}

function extentText({ judged: verified, size }: ReturnType<typeof resultOf>): string {
  return verified === size
    ? `all ${size} leaves verified`
    : `${verified} of ${size} leaves verified`
}

function linesOf({ machine, unchecked, older, epoch }: LogReplay): readonly string[] {
  const lines: string[] = []
  if (epoch !== null) {
    const by = epoch.signers?.join(', ') ?? 'people who are not in genesis'
    lines.push(`  the cluster was restored: epoch ${epoch.epoch}, signed by ${by}`)
  }
  if (older !== null) {
    lines.push(
      `  the cluster is older than its log: ${older.records} records existed at entry ${older.index}.`,
      '  The log cannot show who approved them.',
    )
  }
  if (unchecked !== null) {
    const { from, signatures, unknownKeys } = unchecked
    lines.push(
      `  from leaf ${from} on, only signatures were checked: ${signatures} valid, ${unknownKeys} by unknown keys`,
    )
  }
  if (machine !== null) {
    const { logTime, changesByState, endedChanges: ended = 0 } = machine.status()
    const states = {
      ...changesByState,
      ROLLED_BACK: changesByState.ROLLED_BACK - ended,
      ENDED: ended,
    }
    lines.push(`  log time ${timeText(logTime)}; changes: ${statesText(states)}`)
  }
  return lines
}

function statesText(states: Readonly<Record<string, number>>): string {
  const some = Object.entries(states).filter(([, count]) => count > 0)
  return some.map(([state, count]) => `${count} ${state}`).join(', ') || 'none'
}
