import type { Command } from 'commander'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import type { OpenSession } from '../command-module.js'
import { table } from '../columns.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { openRoutes, routeHelp } from './routes.js'
import {
  findOutdated,
  readFollowed,
  survey,
  type Route,
  type Surveyed,
} from '../../tasks/federation/index.js'
import { failureJson } from '../output.js'
import { stateText } from '../present/state.js'
import { distanceText } from '../../base/time-text.js'

interface Answer {
  readonly name: string
  readonly changes: readonly Surveyed[]
  readonly outdated?: readonly string[]
  readonly error?: CountersignError
}

export function define(command: Command, open: OpenSession): void {
  command.argument('<cluster...>', routeHelp).action(async (texts: readonly string[]) => {
    const session = open()
    const { output } = session
    const routes = await openRoutes(session, texts)
    const answers = await Promise.all(routes.map(answerOf))
    for (const { there } of routes) there.close()
    output.result({ clusters: answers.map(answerJson) }, () =>
      table(
        ['CLUSTER', 'CHANGE', 'THERE', 'HERE', 'PROPOSAL', 'ROLLBACK', 'TITLE'],
        answers.flatMap((answer) =>
          answer.changes.map((one) => [
            answer.name,
            shortId(one.there.changeId),
            stateText(one.there.state, output.style),
            hereText(one, session.environment.wallMs(), output.style),
            one.here.last?.changeId.slice(0, 8) ?? '-',
            one.back.last?.changeId.slice(0, 8) ?? '-',
            escapeLine(titleText(one)),
          ]),
        ),
      ),
    )
    for (const { name, outdated, error } of answers) {
      for (const note of outdated ?? []) output.warn(escapeLine(note))
      if (error === undefined) continue
      session.exitCode ||= errorTable[error.code].exit
      output.warn(`${name}: ${escapeLine(error.message)} (${error.code})`)
    }
  })
}

async function answerOf(route: Route): Promise<Answer> {
  const { name } = route
  try {
    const followed = await readFollowed(route)
    const outdated = await findOutdated(route, followed)
    return { name, outdated, changes: await survey(route, followed) }
  } catch (thrown) {
    return { name, changes: [], error: CountersignError.from(thrown) }
  }
}

function titleText({ there: { title }, note }: Surveyed): string {
  return note === undefined ? title : `(${note}) ${title}`
}

function hereText({ here, dueAt }: Surveyed, nowMs: number, style: Style): string {
  if (dueAt !== undefined && dueAt > nowMs) return distanceText(dueAt, nowMs)
  return here.last === undefined ? '-' : stateText(here.last.state, style)
}

function answerJson({ name, changes, outdated, error }: Answer): object {
  if (error !== undefined) return { name, error: failureJson(error) }
  return {
    name,
    outdated,
    changes: changes.map(({ there, here, back, next, dueAt, note, lacking }) => ({
      there: shortJson(there),
      ...(here.last && { here: shortJson(here.last) }),
      ...(back.last && { takenBackBy: shortJson(back.last) }),
      next,
      dueAt,
      note,
      lacking,
    })),
  }
}

function shortJson({ changeId, state, title, activatedIndex }: ChangeSummary): object {
  return { changeId, state, title, ...(activatedIndex !== undefined && { activatedIndex }) }
}
