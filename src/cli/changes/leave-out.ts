/** A promotion leaves nothing out unless its author says so: with `--leave-out`, or in answer to a question. */
import { badInput, cancelled } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { leftOutTexts, type LeftOutWrite } from '../../client/changes/index.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord } from '../terminal-text.js'

const optionsMax = 5

export async function confirmLeftOut(
  session: Session,
  leftOut: readonly LeftOutWrite[],
): Promise<void> {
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
