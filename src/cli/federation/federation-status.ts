import type { Command } from 'commander'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeSummary } from '../../queries/index.js'
import type { OpenSession } from '../command-module.js'
import { table } from '../columns.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { openRoutes } from './routes.js'
import { readFollowed, survey, type Route, type Surveyed } from '../../client/federation/index.js'
import { failureJson } from '../output.js'
import { stateText } from '../present/state.js'
import { distanceText } from '../../base/time-text.js'

type Answer =
  | { readonly name: string; readonly changes: readonly Surveyed[] }
  | { readonly name: string; readonly error: CountersignError }

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '<cluster...>',
      'NAME=FOLDER: its name under /sys/federation/, and the folder with its public files',
    )
    .action(async (texts: readonly string[]) => {
      const session = open()
      const { output } = session
      const routes = await openRoutes(session, texts)
      const answers = await Promise.all(routes.map(answerOf))
      for (const { there } of routes) there.close()
      output.result({ clusters: answers.map(answerJson) }, () =>
        table(
          ['CLUSTER', 'CHANGE', 'THERE', 'HERE', 'PROPOSAL', 'ROLLBACK', 'TITLE'],
          answers.flatMap((answer) =>
            'error' in answer
              ? []
              : answer.changes.map((one) => [
                  answer.name,
                  shortId(one.there.changeId),
                  stateText(one.there.state, output.style),
                  hereText(one, session.environment.wallMs(), output.style),
                  one.here.last?.changeId.slice(0, 8) ?? '-',
                  one.back.last?.changeId.slice(0, 8) ?? '-',
                  escapeLine(one.there.title),
                ]),
          ),
        ),
      )
      for (const answer of answers) {
        if (!('error' in answer)) continue
        const { name, error } = answer
        output.warn(`${name}: ${escapeLine(error.message)} (${error.code})`)
      }
    })
}

async function answerOf(route: Route): Promise<Answer> {
  const { name } = route
  try {
    return { name, changes: await survey(route, await readFollowed(route)) }
  } catch (thrown) {
    return { name, error: CountersignError.from(thrown) }
  }
}

function hereText({ here, dueAt }: Surveyed, nowMs: number, style: Style): string {
  if (dueAt !== undefined && dueAt > nowMs) return distanceText(dueAt, nowMs)
  return here.last === undefined ? '-' : stateText(here.last.state, style)
}

function answerJson(answer: Answer): object {
  const { name } = answer
  if ('error' in answer) return { name, error: failureJson(answer.error) }
  return {
    name,
    changes: answer.changes.map(({ there, here, back, next, dueAt }) => ({
      there: shortJson(there),
      ...(here.last && { here: shortJson(here.last) }),
      ...(back.last && { takenBackBy: shortJson(back.last) }),
      next,
      ...(dueAt !== undefined && { dueAt }),
    })),
  }
}

function shortJson({ changeId, state, title, activatedIndex }: ChangeSummary): object {
  return { changeId, state, title, ...(activatedIndex !== undefined && { activatedIndex }) }
}
