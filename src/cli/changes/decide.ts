/**
 * `countersign approve` and the other commands that sign a decision: show, confirm, sign, send. Only what was shown is
 * signed. If a change is modified while the user reads it, the user is asked again about the new content.
 */
import type { Command } from 'commander'
import { isOfDrill, isOpen } from '../../core/approval/index.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { pushAll } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import { signAsync, type CountersignClient, type SubmitResult } from '../../client/api/index.js'
import {
  earlyEndText,
  endorses,
  movedSince,
  suspensionText,
  type Signatory,
} from '../../domain/review/index.js'
import { findSourceFailure } from '../../domain/promotions/index.js'
import { meaningOf } from '../../domain/changes/index.js'
import { refuseUnread } from '../../domain/differences/index.js'
import { rollbackNeedsText } from '../../domain/rollbacks/index.js'
import { shownTrials, trialWarning } from '../../domain/trials/index.js'
import {
  findChangeIds,
  isDrillFolder,
  refuseProductionChange,
  withPrefetched,
  type OpenChange,
} from '../../client/changes/index.js'
import type { OpenSession } from '../command-module.js'
import { cancelled, usage } from '../../base/failures.js'
import { createLog } from '../output.js'
import { decisionSheet } from '../present/change-sheet.js'
import { decisionQuestion, codeLines, commentLines, type ReviewWord } from '../present/review.js'
import { recapLines } from '../present/recap.js'
import { gistOf } from '../present/risk.js'
import { signingLines } from '../present/signing.js'
import { checkTexts } from '../sealing/check-texts.js'
import type { Session } from '../session.js'
import { notSecretTextOption } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { timeText } from '../../base/time-text.js'
import { keepsRunningText } from '../../domain/deployments/words/index.js'
import { renewalCommand } from '../../domain/wording/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { selectNamed, selectWaiting, type ChangeSelection, type Selector } from './selection.js'
import { checkCodes, codeOption } from './fingerprints.js'
import { insteadOfRollbackLines } from './switch-back.js'
import {
  explainRefused,
  refuseRollback,
  reportDecisions,
  reportSubmitted,
  type PrintedOutcome,
} from './outcome.js'
import { thenWait, waitOption, type Awaited, type WaitOptions } from './wait.js'
import { type Decider, isSkipped, type MessageInput, compose } from './decider.js'
import { readOne, readAll, readTried } from './read-decided.js'
import { checkParts, checkAll } from './check-decisions.js'

export interface DecideOptions extends WaitOptions {
  readonly all?: true
  readonly comment?: string
  readonly reason?: string
  readonly code?: readonly string[]
}

const commentOptions: Readonly<Partial<Record<ReviewWord, readonly [string, string]>>> = {
  approve: ['--comment <text>', 'a comment, stored with the approval'],
  reject: ['--reason <text>', 'why you reject it (required)'],
}

const remarks: Readonly<Partial<Record<ReviewWord, string>>> = {
  ratify: `
An emergency change takes effect with fewer approvals. Others must ratify it within the time that its rule sets,
or it is rolled back. \`countersign status\` lists the emergencies that wait.`,
  reject: `
A rejection can be a veto, which closes the change. To ask a question, use \`countersign comment\`.`,
  withdraw: `
On an active change that was proposed with --for, this brings the earlier values back now.`,
  pause: `
Readers that already have the change keep it. No others get it until \`stage resume\`.
To undo the change, use \`rollback\`. Pausing needs the same people as a rollback.`,
  resume: `
If the rollout is not paused, and its stage still waits for reports after its time, this asks to let that one stage pass
without them. That needs the same people as an approval of the change.`,
}

export function define(command: Command, open: OpenSession): void {
  const word = command.name() as ReviewWord
  const [flag, meaning] = commentOptions[word] ?? [
    '--comment <text>',
    'a comment, stored with your decision',
  ]
  command
    .argument(
      word === 'approve' ? '[change...]' : '<change...>',
      'change id or a prefix of it; give several to sign them together',
    )
    .option(flag, meaning)
    .option(...notSecretTextOption)
    .addOption(codeOption())
    .action(async (changes: readonly string[], options: DecideOptions) => {
      await thenWait(open(), options, (session) => decide(session, word, changes, options))
    })
  if (word === 'approve')
    command.option('--all', 'show all routine changes that wait for you, and ask once')
  if (word === 'approve' || word === 'activate') command.option(...waitOption())
  if (remarks[word] !== undefined) command.addHelpText('after', remarks[word])
}

export async function decide(
  session: Session,
  asked: ReviewWord,
  texts: readonly string[],
  options: DecideOptions,
): Promise<readonly Awaited[]> {
  if ((options.all === true) === texts.length > 0) {
    throw usage(
      'Name the changes, or give --all instead.',
      '`countersign inbox` lists what waits for you.',
    )
  }
  const { signer } = await session.signer()
  const author = await session.author()
  const client = await session.client()
  const asks = session.options.yes !== true || session.isDryRun
  // The client caches the cluster's time. Fetching it in parallel with the reads saves a round trip.
  client.notAfter().catch(() => undefined)
  const how = { asker: author.person, showsDiff: !session.output.json }
  const { reader, selection } = await withPrefetched(client, texts, how, async () => {
    const ids = await changesNamed(session, client, texts)
    const skipsActive = asked === 'approve' && ids.length > 1
    const reader: Decider = { session, client, word: asked, author, signer, skipsActive }
    const selector: Selector = {
      session,
      person: author.person,
      read: (some) => (asked === 'approve' ? readTried : readAll)(reader, some),
    }
    const selection = options.all
      ? await selectWaiting(selector)
      : await selectNamed(selector, asked, ids, options.code ?? [])
    return { reader, selection }
  })
  const read = selection.changes
  if (read.length === 0) {
    reportDecisions(session, asked, [], { skipped: selection.leftOut })
    session.output.note(
      `No routine change waits for the approval of ${author.person}.`,
      selection.notes,
    )
    return []
  }
  const waives = asked === 'resume' && read.every(({ change }) => change.waiver !== undefined)
  const word = waives ? 'waive' : asked
  const decider: Decider = { ...reader, word }
  checkCodes(read, options.code ?? [])
  const cluster = await session.cluster()
  const isDrill = isDrillFolder(cluster) || read.some(({ opened }) => isOfDrill(opened.body))
  if (isDrill) for (const { opened } of read) refuseProductionChange(opened.body)
  for (const { opened } of read) refuseUnread(word, opened)
  if (word === 'rollback') for (const { change } of read) refuseRollback(change, author.person)
  await checkParts(decider, read)
  // Check first, so that the user does not review a change in vain or sign only part of a batch.
  if (asks || read.length > 1) await checkAll(decider, read, selection.isGathered)
  const signatory = { ...author, notAfter: await client.notAfter() }
  await show(decider, read, signatory, selection.notes)
  for (const text of selection.warnings ?? []) createLog(session).warn(text)
  if (commonMeaning(word, read) === 'reject' && asks) {
    session.output.note('To only ask a question, use `countersign comment`.')
  }
  const comment = await commentOf(session, word, options)
  session.output.note(commentLines(word, comment))
  const agreed = asks ? await confirmUnchanged(decider, selection, signatory) : read
  // A revision that arrived while the user was reading may be a production change.
  if (isDrill) for (const { opened } of agreed) refuseProductionChange(opened.body)
  if (asks) await checkParts(decider, agreed)

  const outcomes: PrintedOutcome[] = []
  const active: OpenChange[] = []
  for (const found of agreed) {
    if (isSkipped(decider, found)) {
      active.push(found)
      continue
    }
    const before = outcomes.at(-1)?.result
    const isUnavailable = before instanceof CountersignError && errorTable[before.code].retryable
    // After a retryable error, skip the remaining changes: they would wait for the same nodes.
    const result = isUnavailable
      ? before
      : await signOne(decider, found, { ...signatory, ...(comment !== undefined && { comment }) })
    const isClosed = result instanceof CountersignError && result.code === 'NOT_OPEN'
    // A rejection that comes too late must fail, because the change may be active.
    if (isClosed && isSkipped(decider, found, result)) active.push(found)
    else if (isClosed && selection.isGathered && word === 'approve')
      session.output.warn(closedText(found))
    else outcomes.push({ found, result })
  }
  const [only] = outcomes
  if (only === undefined || read.length > 1 || selection.leftOut !== undefined)
    reportDecisions(session, word, outcomes, {
      skipped: selection.leftOut,
      active,
      all: options.all,
    })
  else if (only.result instanceof CountersignError) throw only.result
  else await reportOne(decider, only.found, only.result)
  if (word === 'approve') repeatTrialWarnings(session, outcomes)
  return [...outcomes.map(({ found }) => found), ...active].map(({ change: { changeId } }) => ({
    changeId,
    of: word === 'rollback' ? 'rollback' : 'change',
  }))
}

/** With `--yes`, no question has named the trial, and the review may have scrolled away. */
function repeatTrialWarnings(
  { output, dirOption }: Session,
  outcomes: readonly PrintedOutcome[],
): void {
  for (const { found } of outcomes) {
    const warning = trialWarning(shownTrials(found.change))
    if (warning === undefined) continue
    const id = shortId(found.change.changeId)
    output.note(
      `${output.remarkStyle.yellow(warning)}, and you have approved ${id} all the same. See: countersign show ${id}${dirOption}`,
    )
  }
}

function closedText({ change }: OpenChange): string {
  return `Change ${shortId(change.changeId)} "${escapeLine(change.title)}" was decided or replaced meanwhile, and needs your approval no more.`
}

function commonMeaning(
  word: ReviewWord,
  changes: readonly OpenChange[],
): ReturnType<typeof meaningOf> {
  const [first = word, other] = new Set(changes.map(({ change }) => meaningOf(word, change)))
  return other === undefined ? first : word
}

async function signOne(
  decider: Decider,
  found: OpenChange,
  shown: Omit<MessageInput, 'change'>,
): Promise<SubmitResult | CountersignError> {
  const { client, word, signer } = decider
  const { change, opened } = found
  const { contentDigest } = opened
  const [message, call] = compose(word, { ...shown, change, contentDigest })
  return client[call](await signAsync(message, signer)).catch((thrown: unknown) =>
    explainRefused(word, thrown, found, () => readOne(decider, change.changeId)),
  )
}

async function changesNamed(
  { output }: Session,
  client: CountersignClient,
  texts: readonly string[],
): Promise<readonly string[]> {
  const ids = await findChangeIds(client, texts)
  const once = [...new Set(ids)]
  if (once.length < ids.length) {
    output.note('A change is listed more than once. It is signed only once.', '')
  }
  return once
}

async function reportOne(
  { session, client, word, author }: Decider,
  { opened, change, leftOut }: OpenChange,
  result: SubmitResult,
): Promise<void> {
  const { output } = session
  const after = await reportSubmitted(
    session,
    client,
    result,
    opened.contentDigest,
    {},
    { leftOut },
  )
  if (word === 'withdraw' && after?.end?.state === 'running') {
    output.note('Recorded. It ends early once as many people have asked as a rollback needs.')
  }
  if (word === 'rollback' && result.state === 'ACTIVE' && change.wayBack !== undefined) {
    output.note('Recorded. The change stays active until enough people ask for the rollback:')
    output.note(`  ${rollbackNeedsText(change.wayBack)}`)
  }
  const running = result.state === 'ROLLED_BACK' ? keepsRunningText(change.paths) : undefined
  if (running !== undefined) output.note(running)
  if (word === 'reject' && change.standingApproval !== undefined) {
    const name = escapeLine(change.standingApproval.name)
    output.note(`${name} is suspended. To propose its renewal: ${renewalCommand(name)}`)
  } else if (word === 'reject' && result.state !== 'REJECTED') {
    output.note(rejectionText(change, author.person))
  }
}

function rejectionText({ rules, explanation }: ChangeView, person: string): string {
  if (explanation.hasNoVeto === person) {
    return 'Recorded. The change takes away your own rights, so you have no veto.'
  }
  const vetoes = rules.flatMap(({ rule }) => rule.veto ?? [])
  if (vetoes.length === 0)
    return 'Recorded. This policy has no veto, so others can still approve it.'
  const needs = new Set(vetoes.map(({ count, group }) => `${count} from ${escapeLine(group)}`))
  return `Recorded. Others can still approve it. Rejections needed for a veto: ${[...needs].join(' or ')}.`
}

async function commentOf(
  session: Session,
  word: ReviewWord,
  options: DecideOptions,
): Promise<string | undefined> {
  const given = options.reason ?? options.comment
  if (given !== undefined && given.trim() !== '') return given
  if (word !== 'reject') return undefined
  const missing = usage(
    'Give a reason for the rejection.',
    'Add --reason "...". To only ask a question, use `countersign comment`.',
  )
  if (!session.environment.stdinIsTerminal || session.output.json) throw missing
  const answer = await session.environment.ask('Reason for the rejection: ')
  if (answer === null) throw cancelled('Cancelled. Nothing was sent.')
  if (answer.trim() === '') throw missing
  await checkTexts(session, { reason: answer })
  return answer
}

/** Asks again if a change was modified before the user answered. */
async function confirmUnchanged(
  decider: Decider,
  { changes: read, isGathered }: ChangeSelection,
  signatory: Signatory,
): Promise<readonly OpenChange[]> {
  const { session, word } = decider
  const { output } = session
  let shown = read
  for (;;) {
    const prompted = shown.map((found) => {
      const { change } = found
      const isApproval = word === 'approve' || word === 'ratify'
      return {
        title: change.title,
        ...(endorses(word) && {
          trials: shownTrials(change),
          sourceFailure: findSourceFailure(found)?.text,
        }),
        ...(isApproval && { ...gistOf(change), warnings: change.warnings }),
      }
    })
    await session.confirm(decisionQuestion(commonMeaning(word, shown), prompted))
    const ids = shown.map(({ change }) => change.changeId)
    // The old values are verified already, so no receipt is needed.
    const how = { asker: decider.author.person, showsDiff: false }
    const now = await withPrefetched(decider.client, ids, how, () => readAll(decider, ids))
    for (const { opened } of now) refuseUnread(word, opened)
    await checkAll(decider, now, isGathered)
    const moved = now.flatMap((found, at) => {
      if (isGathered && !isOpen(found.change)) return []
      if (isSkipped(decider, found)) return []
      const before = shown[at]
      const moves = before === undefined ? [] : movedSince(before, found, word, timeText)
      return moves.length === 0 ? [] : [{ found, moves }]
    })
    if (moved.length === 0) {
      // Take the newer view for its sequence number. The signed content stays the one that was shown.
      return shown.map((each, at) => ({ ...each, change: now[at]?.change ?? each.change }))
    }
    for (const { found, moves } of moved) {
      // `checkAll` misses a closed change if the nodes do not support previews, so refuse it here.
      const closed = moves.find(({ what }) => what === 'state')
      if (closed !== undefined) throw new CountersignError('NOT_OPEN', closed.text)
      output.note('')
      await show(decider, [found], signatory)
      const texts = moves.map(({ text }) => output.remarkStyle.yellow(text))
      output.note('Nothing was signed yet.', texts, '')
    }
    shown = now
  }
}

async function show(
  { session, author, word }: Decider,
  changes: readonly OpenChange[],
  signatory: Signatory,
  notes: readonly string[] = [],
): Promise<void> {
  const { output, environment } = session
  const { remarkStyle: style, detail } = output
  const options = { word, person: author.person, style, detail, nowMs: environment.wallMs() }
  const [first] = changes
  const only = changes.length === 1 ? first?.reviewed : undefined
  const printed: string[] = []
  for (const [at, found] of changes.entries()) {
    const sheet = decisionSheet(found, { ...options, above: changes.slice(0, at) })
    pushAll(printed, sheet)
    output.note(sheet)
    if (word === 'rollback')
      output.note(await insteadOfRollbackLines(session, author.person, found))
    const meaning = meaningOf(word, found.change)
    output.note(meaning === 'end' && earlyEndText, meaning === 'suspend' && suspensionText)
    if (only === undefined) output.note(codeLines(found.reviewed, options), '')
  }
  output.note(endorses(word) && recapLines(changes, printed, style), notes)
  const asserts = first?.opened.body.asserts ?? []
  output.note(await signingLines(session, { ...signatory, asserts }, only))
}
