/** Proposes the parts of one change after one question. If the nodes refuse a part, the earlier ones are withdrawn. */
import { randomBytes } from 'node:crypto'
import { limits, partIds, type Hex16 } from '../../../approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { CountersignError } from '../../../base/errors.js'
import { failure, withAdvice } from '../../../base/failures.js'
import { shortId } from '../../../base/short-id.js'
import { composeChange, verifiedSheet, type ComposedChange } from '../../../changes/index.js'
import { signAsync } from '../../../client/index.js'
import { partTitle, plainWords } from '../../../review/index.js'
import { withdrawOutdated } from '../../deployments/withdraw-outdated.js'
import { proposalQuestion, reviewLines } from '../../present/review.js'
import { signingLines } from '../../present/signing.js'
import type { Session } from '../../session.js'
import { onBaseOf } from '../../settings/prepare-changes.js'
import { escapeLine } from '../../terminal-text.js'
import type { Holdings } from './holdings.js'
import type { Part } from './parts.js'

export interface Whole {
  readonly title: string
  readonly reason: string | undefined
  readonly parts: readonly Part[]
  /** Sentences to show before the question. */
  readonly remarks: readonly string[]
  /** The active changes that have added or removed the service. */
  readonly dependsOn: readonly Hex16[]
  readonly json?: object
}

/** Parts of one retirement or rename. Exceeded: `TOO_LARGE`. Unlisted. */
const partsMax = limits.dependsOnMax

export async function proposeParts(
  session: Session,
  holdings: Holdings,
  whole: Whole,
): Promise<void> {
  const { output } = session
  const { title, parts, remarks } = whole
  if (parts.length > partsMax) {
    throw failure(
      'TOO_LARGE',
      `This needs ${parts.length} parts, and ${partsMax} are allowed.`,
      'Take one environment at a time, by naming its prefix.',
    )
  }
  const ids = partIds(randomBytes(8).toString('hex'), parts.length)
  const compose = (part: Part, at: number, isUnstaged: boolean): Promise<ComposedChange> =>
    composePart(session, holdings, whole, { part, ids: ids.slice(0, at + 1), isUnstaged })
  const composed: ComposedChange[] = []
  for (const [at, part] of parts.entries()) composed.push(await compose(part, at, true))
  await confirm(session, title, composed, remarks)
  const sent: ComposedChange[] = []
  for (const [at, part] of parts.entries()) {
    try {
      sent.push(await sendWithStagesIfNeeded(session, composed[at], () => compose(part, at, false)))
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      await withdrawParts(session, ids.slice(0, at), 'A later part was not proposed.')
      throw withAdvice(
        error,
        `Nothing has changed. ${error.code === 'TICKET_REQUIRED' ? 'Add --ticket URL' : 'Correct that'}, and run this again.`,
        `Cannot ${part.what}. ${plainWords(error.message)}`,
      )
    }
  }
  const changes = sent.map(({ message: { body, digest } }) => ({
    changeId: body.changeId,
    contentDigest: digest,
    title: body.title,
  }))
  // The part that adds or removes the service is the one from which approvers' programs prove the others.
  const changeId =
    sent.find(({ message }) => message.body.kind !== 'config')?.message.body.changeId ??
    ids[0] ??
    ''
  output.result({ changeId, state: 'OPEN', changes, remarks, ...whole.json }, () => [
    `change ${changeId}  OPEN`,
  ])
  output.note(`Ask the approvers to run: countersign approve ${ids.map(shortId).join(' ')}`)
}

/** `ids` end with the part's own. It depends on all earlier parts, so it waits if any of them is undone. */
async function composePart(
  session: Session,
  { entries, sources }: Holdings,
  { title, reason, parts, dependsOn }: Whole,
  {
    part: { what, ...fields },
    ids,
    isUnstaged,
  }: { readonly part: Part; readonly ids: readonly Hex16[]; readonly isUnstaged: boolean },
): Promise<ComposedChange> {
  // What is written meanwhile must make the part stale, and not be undone by it.
  const client = onBaseOf([...entries, ...sources], null, await session.client())
  const request = {
    asserts: [],
    ...fields,
    ...definedFields({ reason, ticket: session.options.ticket }),
    title: partTitle(title, ids.length, parts.length, what).slice(0, limits.titleBytesMax),
    dependsOn: [...dependsOn, ...ids.slice(0, -1)],
    // Undoing one part alone would leave a service without settings, or settings without rules.
    rollback: { plan: 'none' as const },
    isUnstaged,
  }
  return composeChange(client, request, await session.author(), { changeId: ids.at(-1) ?? '' })
}

async function confirm(
  session: Session,
  title: string,
  changes: readonly ComposedChange[],
  remarks: readonly string[],
): Promise<void> {
  const { output } = session
  const { remarkStyle: style, detail } = output
  for (const { reviewed } of changes) {
    output.note(
      reviewLines(await verifiedSheet(session, reviewed, !output.json), { style, detail }),
      '',
    )
  }
  output.note(remarks.map((text) => style.yellow(escapeLine(text))))
  if (changes[0] !== undefined) output.note(await signingLines(session, changes[0].message.body))
  await session.confirm(proposalQuestion([{ title }]))
}

/** Only the nodes know whether others may read the settings, and they can tell only once the earlier parts exist. */
async function sendWithStagesIfNeeded(
  session: Session,
  plain: ComposedChange | undefined,
  withStages: () => Promise<ComposedChange>,
): Promise<ComposedChange> {
  const client = await session.client()
  const { signer } = await session.signer()
  try {
    if (plain !== undefined)
      return await client.propose(await signAsync(plain.message, signer)).then(() => plain)
  } catch (thrown) {
    if (CountersignError.from(thrown).code !== 'STAGES_REQUIRED') throw thrown
  }
  const staged = await withStages()
  await confirm(
    session,
    staged.message.body.title,
    [staged],
    ['Other programs may read these paths, so this part goes out in stages.'],
  )
  await client.propose(await signAsync(staged.message, signer))
  return staged
}

/** The user has agreed to the whole, so this asks nothing. */
export async function withdrawParts(
  session: Session,
  ids: readonly Hex16[],
  comment: string,
): Promise<void> {
  const client = await session.client()
  const unasked = { ...session, confirm: () => Promise.resolve() }
  for (const id of ids)
    await withdrawOutdated(unasked, client, (await client.getChange(id)).value, comment)
}
