import { Option, type Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { shortId } from '../../base/short-id.js'
import { changeStates, shownState } from '../../domain/changes/index.js'
import { checkSummaryText } from '../../domain/checks/index.js'
import { groupWaiting, linkedTitle } from '../../domain/promotions/index.js'
import { summariesBesideTrials } from '../../domain/trials/index.js'
import { stateText } from '../present/state.js'
import type { OpenSession } from '../command-module.js'
import { changeRowLines, unfinishedLines } from '../present/change-rows.js'
import { addListOptions, showWaiting, type ListOptions } from './inbox.js'
import type { Session } from '../session.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { usage } from '../../base/failures.js'
import { gather } from '../shared-options.js'
import { plainJson } from '../present/plain-json.js'
import { distanceText } from '../../base/time-text.js'
import { isOpen, openStates, type ChangeState } from '../../core/approval/index.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import { trialMarks } from '../present/trials.js'

/** SUPERSEDED applies only to revisions. A change never ends in that state. */
const listedStates = changeStates.filter((state) => state !== 'SUPERSEDED')

interface Options extends ListOptions {
  readonly waiting?: true
  readonly state?: readonly string[]
  readonly open?: true
  readonly author?: string
  readonly path?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .addOption(
      new Option('--waiting', 'what waits for you, the most urgent first').conflicts([
        'open',
        'state',
        'author',
        'path',
      ]),
    )
    .option('--open', 'only open changes: OPEN and APPROVED')
    .option('--state <state>', `one of ${listedStates.join(', ')}; repeatable`, gather)
    .option('--author <person>', 'only changes that this person proposed')
    .option('--path <prefix>', 'only changes that touch this path or a path under it')
  addListOptions(command).action((options: Options) =>
    (options.waiting === true ? showWaiting : showChanges)(open(), options),
  )
}

async function showChanges(session: Session, options: Options): Promise<void> {
  const { output, environment } = session
  const states = statesOf(options)
  const client = await session.client()
  const { value, revision } = await client.listChanges({
    limit: options.limit,
    withDifference: true,
    local: options.local === true,
    ...(states.length !== 0 && { states }),
    ...definedFields({ author: options.author, prefix: options.path }),
  })
  const rows = options.open === true ? groupWaiting(value) : value.map((change) => [change])
  output.result({ changes: plainJson(value), revision }, () => [
    ...changeRowLines(
      session,
      ['CHANGE', 'STATE', 'APPROVALS', 'AUTHOR', 'AGE'],
      rows.flatMap((linked) =>
        linked.slice(0, 1).map((change) => ({
          ...change,
          title: linkedTitle(linked),
          cells: [
            linked.map(({ changeId }) => shortId(changeId)).join(' '),
            stateText(shownState(change), output.style),
            linked.map(approvalsText).join(', '),
            escapeLine(change.author),
            distanceText(change.openedAt, Math.max(environment.wallMs(), change.openedAt)),
          ],
        })),
      ),
    ),
    ...value.flatMap((change) => (isOpen(change) ? resultLines(change, output.style) : [])),
    ...unfinishedLines(session, value),
  ])
  if (value.length === 0) output.note('No changes found.')
}

function resultLines(change: ChangeSummary, style: Style): string[] {
  const checks = checkSummaryText(summariesBesideTrials(change.checks, change.trials))
  const marks = [...trialMarks(change, style), ...(checks === '' ? [] : [`checks: ${checks}`])]
  return marks.map((mark) => `${shortId(change.changeId)} ${mark}`)
}

function approvalsText({ approvals, standing, activatedIndex }: ChangeSummary): string {
  if (standing === undefined) return String(approvals)
  return approvals === 0 && activatedIndex !== undefined ? 'standing' : `${approvals}+standing`
}

function statesOf(options: Options): ChangeState[] {
  const wanted = options.open === true ? openStates : (options.state ?? [])
  return wanted.map((text) => {
    const state = listedStates.find((each) => each === text.toUpperCase())
    if (state === undefined)
      throw usage(`"${text}" is not a state.`, `Use one of ${listedStates.join(', ')}.`)
    return state
  })
}
