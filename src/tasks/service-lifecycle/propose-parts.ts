/** Proposes the parts of one change after one question. If the nodes refuse a part, the earlier ones are withdrawn. */
import { randomBytes } from 'node:crypto'
import { limits, partIds, type Hex16 } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { failure, withAdvice } from '../../base/failures.js'
import {
  composeChange,
  onBaseOf,
  withdrawOwn,
  type ComposedChange,
  type AuthorAccess,
} from '../../client/changes/index.js'
import { signAsync } from '../../client/api/index.js'
import { partTitle } from '../../domain/promotions/index.js'
import { plainWords } from '../../domain/wording/index.js'
import type { LifecycleDialog } from './dialog.js'
import type { Holdings } from './holdings.js'
import type { LifecyclePart } from './parts.js'

/** What the author says about a retirement or a rename. */
export interface ChangeTexts {
  readonly title?: string | undefined
  readonly reason?: string | undefined
  readonly ticket?: string | undefined
}

interface Whole extends ChangeTexts {
  readonly title: string
  readonly parts: readonly LifecyclePart[]
  /** Sentences to show before the question. */
  readonly remarks: readonly string[]
  /** The active changes that have added or removed the service. */
  readonly dependsOn: readonly Hex16[]
}

export interface ProposedParts {
  /** The part that stands for the whole. */
  readonly changeId: Hex16
  readonly changes: readonly {
    readonly changeId: Hex16
    readonly contentDigest: string
    readonly title: string
  }[]
  readonly remarks: readonly string[]
}

/** Parts of one retirement or rename. Exceeded: `TOO_LARGE`. Unlisted. */
const partsMax = limits.dependsOnMax

export async function proposeParts(
  access: AuthorAccess,
  dialog: LifecycleDialog,
  holdings: Holdings,
  whole: Whole,
): Promise<ProposedParts> {
  const { title, parts, remarks } = whole
  if (parts.length > partsMax) {
    throw failure(
      'TOO_LARGE',
      `This needs ${parts.length} parts, and ${partsMax} are allowed.`,
      'Take one environment at a time, by naming its prefix.',
    )
  }
  const ids = partIds(randomBytes(8).toString('hex'), parts.length)
  const compose = (part: LifecyclePart, at: number, isUnstaged: boolean): Promise<ComposedChange> =>
    composePart(access, holdings, whole, { part, ids: ids.slice(0, at + 1), isUnstaged })
  const composed: ComposedChange[] = []
  for (const [at, part] of parts.entries()) {
    const change = await compose(part, at, true)
    const refusal = await dialog.refusalOf(change)
    // A later part depends on changes that do not exist yet, and the nodes check only its author before that.
    const isFinal =
      at === 0 ? refusal?.code !== 'STAGES_REQUIRED' : refusal?.code === 'AUTHOR_NOT_ALLOWED'
    if (refusal !== undefined && isFinal) throw refusedPart(part, refusal)
    composed.push(change)
  }
  await dialog.confirm({ title, changes: composed, remarks })
  const sent: ComposedChange[] = []
  for (const [at, part] of parts.entries()) {
    try {
      sent.push(
        await sendWithStagesIfNeeded(access, dialog, composed[at], () => compose(part, at, false)),
      )
    } catch (thrown) {
      await withdrawParts(access, dialog, ids.slice(0, at), 'A later part was not proposed.')
      throw refusedPart(part, CountersignError.from(thrown))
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
  return { changeId, changes, remarks }
}

function refusedPart({ what }: LifecyclePart, error: CountersignError): CountersignError {
  return withAdvice(
    error,
    `Nothing has changed. ${error.code === 'TICKET_REQUIRED' ? 'Add --ticket URL' : 'Correct that'}, and run this again.`,
    `Cannot ${what}. ${plainWords(error.message)}`,
  )
}

/** `ids` end with the part's own. It depends on all earlier parts, so it waits if any of them is undone. */
async function composePart(
  access: AuthorAccess,
  { entries, sources }: Holdings,
  { title, reason, ticket, parts, dependsOn }: Whole,
  {
    part: { what, ...fields },
    ids,
    isUnstaged,
  }: { readonly part: LifecyclePart; readonly ids: readonly Hex16[]; readonly isUnstaged: boolean },
): Promise<ComposedChange> {
  // What is written meanwhile must make the part stale, and not be undone by it.
  const client = onBaseOf([...entries, ...sources], null, await access.client())
  const request = {
    asserts: [],
    ...fields,
    ...definedFields({ reason, ticket }),
    title: partTitle(title, ids.length, parts.length, what).slice(0, limits.titleBytesMax),
    dependsOn: [...dependsOn, ...ids.slice(0, -1)],
    // Undoing one part alone would leave a service without settings, or settings without rules.
    rollback: { plan: 'none' as const },
    isUnstaged,
  }
  return composeChange(client, request, await access.author(), { changeId: ids.at(-1) ?? '' })
}

/** Only the nodes know whether others may read the settings, and they can tell only once the earlier parts exist. */
async function sendWithStagesIfNeeded(
  access: AuthorAccess,
  dialog: LifecycleDialog,
  plain: ComposedChange | undefined,
  withStages: () => Promise<ComposedChange>,
): Promise<ComposedChange> {
  const client = await access.client()
  const { signer } = await access.signer()
  try {
    if (plain !== undefined)
      return await client.propose(await signAsync(plain.message, signer)).then(() => plain)
  } catch (thrown) {
    if (CountersignError.from(thrown).code !== 'STAGES_REQUIRED') throw thrown
  }
  const staged = await withStages()
  await dialog.confirm({
    title: staged.message.body.title,
    changes: [staged],
    remarks: ['Other programs may read these paths, so this part goes out in stages.'],
  })
  await client.propose(await signAsync(staged.message, signer))
  return staged
}

/** The user has agreed to the whole, so this asks nothing. */
export async function withdrawParts(
  access: AuthorAccess,
  { onLeftOpen }: LifecycleDialog,
  ids: readonly Hex16[],
  comment: string,
): Promise<void> {
  const client = await access.client()
  for (const id of ids)
    await withdrawOwn(access, client, (await client.getChange(id)).value, { comment, onLeftOpen })
}
