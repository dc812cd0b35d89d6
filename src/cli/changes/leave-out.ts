/** A promotion leaves nothing out unless its author says so: with `--leave-out`, or in answer to a question. */
import type { Path } from '../../core/approval/index.js'
import { badInput, cancelled } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { leftOutTexts, type LeftOut } from '../../client/changes/index.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord } from '../terminal-text.js'

interface Write {
  readonly changeId?: string
  readonly source?: Path
  readonly path?: Path | undefined
}

/** `place` is a path or prefix on either side, or `rest-of:CHANGE` for all that is not taken from that change. */
export function isAt(place: string, { changeId, source, path }: Write): boolean {
  const id = /^rest-of:([0-9a-f]{4,})$/.exec(place)?.[1]
  if (id !== undefined) return changeId?.startsWith(id) === true
  return [path, source].some((one) =>
    place.endsWith('/') ? one?.startsWith(place) : one === place,
  )
}

const optionsMax = 5

export async function confirmLeftOut(session: Session, leftOut: readonly LeftOut[]): Promise<void> {
  if (leftOut.length === 0) return
  const places = leftOut.map(
    ({ changeId, source, path }) =>
      (leftOut.length <= optionsMax ? (path ?? source) : undefined) ??
      `rest-of:${shortId(changeId)}`,
  )
  const instead = leftOut.some(({ why }) => why === 'secret')
    ? 'Give each secret for the target with --seal PATH=FILE.'
    : 'Add what is missing with --promote, --set or --delete.'
  await askToLeaveOut(session, leftOutTexts(leftOut).join(' '), { instead, places })
}

/** `--yes` is no answer, because the author gave it before knowing what would be missing. */
export async function askToLeaveOut(
  { environment, output }: Session,
  fact: string,
  { instead, places }: { readonly instead: string; readonly places: readonly string[] },
): Promise<void> {
  if (!environment.stdinIsTerminal || output.json) {
    const options = [...new Set(places)].map((place) => `--leave-out ${shellWord(place)}`)
    throw badInput(fact, `${instead} Or, to go on without it, add: ${options.join(' ')}`)
  }
  output.warn(escapeLine(`${fact} ${instead}`))
  const answer = await environment.ask('Promote without it? [y/N] ')
  if (!/^y(es)?$/i.test(answer?.trim() ?? '')) throw cancelled('Cancelled. Nothing was sent.')
}
