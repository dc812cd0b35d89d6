import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { shortId } from '../../base/short-id.js'
import { changeStates, checkSummaryText } from '../../client/review/index.js'
import { ratificationText, stateText } from '../present/state.js'
import type { OpenSession } from '../command-module.js'
import { cut, table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'
import { usage } from '../../base/failures.js'
import { countOption, gather } from '../shared-options.js'
import { plainJson } from '../present/plain-json.js'
import { rolloutText } from '../present/rollout.js'
import { distanceText } from '../../base/time-text.js'
import { isOpen, openStates, type ChangeState } from '../../approval/index.js'

/** SUPERSEDED applies only to revisions. A change never ends in that state. */
const listedStates = changeStates.filter((state) => state !== 'SUPERSEDED')

interface Options {
  readonly state?: readonly string[]
  readonly open?: true
  readonly author?: string
  readonly path?: string
  readonly limit: number
  readonly local?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .option('--open', 'only waiting changes: OPEN and APPROVED')
    .option('--state <state>', `one of ${listedStates.join(', ')}; repeatable`, gather)
    .option('--author <person>', 'only changes that this person proposed')
    .option('--path <prefix>', 'only changes that touch this path or a path under it')
    .option('--limit <count>', 'show at most this many, newest first', countOption, 50)
    .option('--local', 'read from any node, without the leader; may be out of date')
    .action(async (options: Options) => {
      const { output, client, environment } = open()
      const states = statesOf(options)
      const { value, revision } = await (
        await client()
      ).listChanges({
        limit: options.limit,
        local: options.local === true,
        ...(states.length !== 0 && { states }),
        ...definedFields({ author: options.author, prefix: options.path }),
      })
      const shown = { style: output.style, nowMs: environment.wallMs() }
      output.result({ changes: plainJson(value), revision }, () => [
        ...table(
          ['CHANGE', 'STATE', 'APPROVALS', 'AUTHOR', 'AGE', 'TITLE'],
          value.map((change) => [
            shortId(change.changeId),
            stateText(change.state, output.style),
            String(change.approvals),
            escapeLine(change.author),
            distanceText(change.openedAt, Math.max(environment.wallMs(), change.openedAt)),
            environment.stdout.isTerminal
              ? cut(escapeLine(change.title), Math.max(20, output.columns - 56))
              : escapeLine(change.title),
          ]),
        ),
        ...value.flatMap(({ changeId, state, checks }) =>
          checks === undefined || !isOpen(state)
            ? []
            : `${shortId(changeId)} checks: ${checkSummaryText(checks)}`,
        ),
        ...value.flatMap(({ changeId, review }) =>
          review === undefined || review.state === 'ratified'
            ? []
            : `${shortId(changeId)} ${ratificationText(review, shown)}`,
        ),
        ...value.flatMap(({ changeId, rollout }) =>
          rollout === undefined || rollout.state === 'everywhere' || rollout.state === 'ended'
            ? []
            : `${shortId(changeId)} ${rolloutText(rollout, shown)}`,
        ),
      ])
      if (value.length === 0) output.note('No changes found.')
    })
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
