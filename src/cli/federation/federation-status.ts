import type { Command } from 'commander'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import type { OpenSession } from '../command-module.js'
import type { Session } from '../session.js'
import { table } from '../columns.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { chooseRoutes, openRoutes, routeHelp } from './routes.js'
import {
  explainChange,
  findOutdated,
  readFollowed,
  survey,
  withoutOldHistory,
  type FederationRoute,
  type Surveyed,
  type FederationViewer,
} from '../../tasks/federation/index.js'
import { failureJson } from '../output.js'
import { stateText } from '../present/state.js'
import { distanceText } from '../../base/time-text.js'

interface Explained extends Surveyed {
  readonly why: string | undefined
}

interface Answer {
  readonly name: string
  readonly changes: readonly Explained[]
  readonly outdated?: readonly string[]
  readonly error?: CountersignError
}

export function define(command: Command, open: OpenSession): void {
  command.argument('[cluster...]', routeHelp).action(async (given: readonly string[]) => {
    const session = open()
    await showFederation(session, chooseRoutes(session, given))
  })
}

export async function showFederation(session: Session, texts: readonly string[]): Promise<void> {
  const { output } = session
  const viewer = await viewerOf(session)
  const routes = await openRoutes(session, texts)
  const answers = await Promise.all(routes.map((route) => answerOf(route, viewer)))
  for (const { there } of routes) there.close()
  const shown = answers.map((one) => ({ ...one, changes: withoutOldHistory(one.changes) }))
  output.result({ clusters: answers.map(answerJson) }, () => [
    ...table(
      ['CLUSTER', 'CHANGE', 'THERE', 'HERE', 'PROPOSAL', 'ROLLBACK', 'TITLE'],
      shown.flatMap((answer) =>
        answer.changes.map((one) => [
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
    ...whyLines(shown),
  ])
  output.note('Only changes that became active there since a prefix is followed are listed.')
  const leftOut = countIn(answers) - countIn(shown)
  if (leftOut > 0 && !output.json)
    output.note(`Older changes that need nothing: ${leftOut}. --json lists them.`)
  for (const { name, outdated, error } of answers) {
    for (const note of outdated ?? []) output.warn(escapeLine(note))
    if (error === undefined) continue
    session.exitCode ||= errorTable[error.code].exit
    output.warn(`${name}: ${escapeLine(error.message)} (${error.code})`)
  }
}

const countIn = (answers: readonly Answer[]): number =>
  answers.reduce((sum, { changes }) => sum + changes.length, 0)

/** A person's key is not used for previews, because the nodes would answer for that person and not for a courier. */
async function viewerOf(session: Session): Promise<FederationViewer> {
  const governance = await readGovernance(await session.client(), (await session.cluster()).genesis)
  const isService = governance.governed.person(session.person() ?? '')?.kind === 'service'
  const courier = isService ? await session.signer() : undefined
  return { nowMs: session.environment.wallMs(), governance, courier }
}

async function answerOf(route: FederationRoute, viewer: FederationViewer): Promise<Answer> {
  const { name } = route
  try {
    const followed = await readFollowed(route)
    const outdated = await findOutdated(route, followed)
    const changes: Explained[] = []
    for (const one of await survey(route, followed))
      changes.push({ ...one, why: await explainChange(route, followed, one, viewer) })
    return { name, outdated, changes }
  } catch (thrown) {
    return { name, changes: [], error: CountersignError.from(thrown) }
  }
}

function whyLines(answers: readonly Answer[]): readonly string[] {
  const lines = answers.flatMap(({ name, changes }) =>
    changes.flatMap(({ there, why }) =>
      why === undefined ? [] : escapeLine(`${name} ${shortId(there.changeId)}: ${why}`),
    ),
  )
  return lines.length === 0 ? [] : ['', ...lines]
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
    changes: changes.map(({ there, here, back, next, dueAt, note, why, lacking }) => ({
      there: shortJson(there),
      ...(here.last && { here: shortJson(here.last) }),
      ...(back.last && { takenBackBy: shortJson(back.last) }),
      next,
      dueAt,
      note,
      why,
      lacking,
    })),
  }
}

function shortJson({ changeId, state, title, activatedIndex }: ChangeSummary): object {
  return { changeId, state, title, ...(activatedIndex !== undefined && { activatedIndex }) }
}
