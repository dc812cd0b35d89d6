/** Finds out before anything is signed whether a decision would be refused. */
import { partOf } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import { plainWords } from '../../domain/wording/index.js'
import { changesAtOnce, previewMessage, type OpenChange } from '../../client/changes/index.js'
import type { ReviewWord } from '../present/review.js'
import { escapeLine } from '../terminal-text.js'
import { explainClosed } from './outcome.js'
import { type Decider, isSkipped, compose } from './decider.js'

export async function checkParts(
  { session, word }: Decider,
  changes: readonly OpenChange[],
): Promise<void> {
  if (word !== 'approve' && word !== 'activate') return
  if (changes.every(({ change }) => partOf(change.changeId) === undefined)) return
  // Imported lazily, because few decisions are about a retirement or a rename.
  const { refuseOutdatedParts } = await import('../../tasks/service-lifecycle/outdated-parts.js')
  const { accessOf } = await import('../access.js')
  await refuseOutdatedParts(accessOf(session), word, changes)
}

/** Previews every decision and throws if any would be refused, so that a batch is not signed in part. */
export async function checkAll(
  decider: Decider,
  changes: readonly OpenChange[],
  isGathered: boolean,
): Promise<void> {
  const { session, word } = decider
  const check = async (found: OpenChange) => ({ found, error: await checkOne(decider, found) })
  const checked = await mapInGroups(changes, check, changesAtOnce)
  const refused = checked.flatMap(({ found, error }) =>
    error === null || isSkipped(decider, found, error) || (isGathered && error.code === 'NOT_OPEN')
      ? []
      : [{ found, error }],
  )
  const [first] = refused
  if (first === undefined) return
  if (changes.length === 1) throw first.error
  const rest = checked.flatMap(({ found: { change }, error }) =>
    error === null ? [shortId(change.changeId)] : [],
  )
  throw new CountersignError(
    first.error.code,
    [
      `Nothing was signed: you cannot ${word} ${refused.length} of these ${changes.length} changes.`,
      ...refused.map(
        ({ found: { change }, error }) =>
          `  ${shortId(change.changeId)} "${escapeLine(change.title)}": ${plainWords(error.message)}`,
      ),
    ].join('\n'),
    {
      cause: first.error,
      details: {
        next:
          rest.length === 0
            ? 'See `countersign changes --open`.'
            : `To sign only the others: countersign ${commandOf(word)} ${rest.join(' ')}${session.dirOption}`,
      },
    },
  )
}

async function checkOne(
  { session, client, word, author, signer }: Decider,
  found: OpenChange,
): Promise<CountersignError | null> {
  // A preview would need a second touch of a hardware key, and the nodes check the real decision anyway.
  if (signer.mayAskOwner === true && !session.isDryRun) return null
  const notAfter = await client.notAfter()
  const input = { ...author, notAfter, change: found.change }
  // The nodes only check that a rejection has a reason, so a placeholder is enough.
  const comment = word === 'reject' ? { comment: 'preview' } : {}
  const [message] = compose(word, { ...input, ...comment })
  const preview = await previewMessage(client, message, signer)
  if (preview.result.kind !== 'refused') return null
  const error = CountersignError.fromRefusal(preview.result.refusal)
  return error.code === 'NOT_OPEN' ? explainClosed(word, found, error) : error
}

function commandOf(word: ReviewWord): string {
  if (word === 'waive') return 'stage resume'
  return word === 'pause' || word === 'resume' ? `stage ${word}` : word
}
