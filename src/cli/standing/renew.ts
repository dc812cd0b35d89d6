/** Proposes the renewals of several standing approvals, on their present terms, after one question. */
import { standingPathOf } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { counted } from '../../base/wording.js'
import {
  composeChange,
  isDrillFolder,
  readTerms,
  refuseProductionChange,
  titleOfTerms,
  type ComposedChange,
} from '../../client/changes/index.js'
import { signAsync } from '../../client/api/index.js'
import { plainWords } from '../../domain/wording/index.js'
import { standingText } from '../../domain/governance/index.js'
import { putDocument } from '../../client/changes/governed-documents.js'
import { dryRunJson, foresee, refusalIn } from '../changes/foresee.js'
import { failureJson } from '../output.js'
import { signingLines } from '../present/signing.js'
import type { Session } from '../session.js'
import type { TextOptions } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { findDue, type DueStanding } from './due.js'

/** A renewal has either `changeId` or `error`. */
export interface Renewal {
  readonly name: string
  readonly changeId?: string
  readonly error?: CountersignError
}

export function remarksOf({ output }: Session): Record<'warn' | 'note', (text: string) => void> {
  return { warn: output.warn, note: (text) => output.note(text) }
}

/** `countersign allow --renew` without a name. */
export async function renewDue(session: Session, texts: TextOptions): Promise<void> {
  const { output } = session
  const { approvals } = (await (await session.client()).listStanding()).value
  const all = await proposeRenewals(session, await findDue(session, approvals), texts)
  const renewals = renewalsJson(all)
  const ids = all.flatMap(({ changeId }) => changeId ?? [])
  const lines = [...renewalLines(all), ...(ids.length === 0 ? [] : [approveAllLine(session, ids)])]
  const error = all.find((one) => one.error !== undefined)?.error
  if (error === undefined) {
    output.result({ renewals }, () =>
      all.length === 0 ? ['There is no renewal to propose.'] : lines,
    )
    return
  }
  output.note(lines)
  const next = 'Run the command again for the rest. `countersign allow NAME --renew` can alter one.'
  throw failure(error.code, `Not every renewal was proposed. ${error.message}`, next, { renewals })
}

/** One that the nodes refuse does not stop the others. */
export async function proposeRenewals(
  session: Session,
  due: readonly DueStanding[],
  { title, reason }: TextOptions,
): Promise<readonly Renewal[]> {
  const { output } = session
  const client = await session.client()
  const { signer } = await session.signer()
  const author = await session.author()
  const drafts: (ComposedChange & { readonly name: string })[] = []
  const renewals: Renewal[] = []
  for (const { view, text, isRenewable } of due) {
    output.note(isRenewable ? text : `Left out: ${text}`)
    if (!isRenewable) continue
    const { name } = view
    const document = await readTerms({ ...remarksOf(session), client }, {}, view)
    const request = {
      ops: [putDocument(standingPathOf(name), document)],
      title: title ?? titleOfTerms(name, true),
      ...definedFields({ reason, ticket: session.options.ticket }),
      asserts: [],
      dependsOn: [],
    }
    const composed = await composeChange(client, request, author)
    const preview = await foresee(session, composed)
    const error = refusalIn(preview)
    if (error === undefined) {
      drafts.push({ name, ...composed, preview })
      output.note(`  Its renewal: ${escapeLine(standingText(document, timeText))}`)
    } else if (session.isDryRun) throw error
    else {
      renewals.push({ name, error })
      output.note(`  Its renewal would be refused: ${escapeLine(plainWords(error.message))}`)
    }
  }
  const body = drafts[0]?.message.body
  if (body === undefined) return renewals
  if (isDrillFolder(await session.cluster())) refuseProductionChange(body)
  output.note(await signingLines(session, body))
  await session.confirm(`Propose ${counted(drafts.length, 'renewal')}?`, () => ({
    changes: drafts.map((one) => dryRunJson(one, one.preview)),
  }))
  for (const { name, message } of drafts) {
    try {
      await client.propose(await signAsync(message, signer))
      renewals.push({ name, changeId: message.body.changeId })
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      renewals.push({ name, error })
      // The remaining ones would wait for the same nodes.
      if (errorTable[error.code].retryable) break
    }
  }
  return renewals
}

export function renewalsJson(renewals: readonly Renewal[]): readonly object[] {
  return renewals.map(({ error, ...rest }) => ({
    ...rest,
    ...(error && { error: failureJson(error) }),
  }))
}

export function renewalLines(renewals: readonly Renewal[]): readonly string[] {
  return renewals.map(({ name, changeId = '', error }) =>
    error === undefined
      ? `${shortId(changeId)} proposes to renew ${escapeLine(name)}.`
      : escapeLine(`The renewal of ${name} failed: ${plainWords(error.message)}`),
  )
}

export function approveAllLine({ dirOption }: Session, ids: readonly string[]): string {
  const all = ids.map((id) => shortId(id)).join(' ')
  return `Ask the approvers to review all in one step: countersign approve ${all}${dirOption}`
}
