/** `--promote`: takes the values of a change from the environment that a rule's `promote` names. */
import { durationMs, limits, type Ms } from '../../approval/index.js'
import { badInput } from '../../base/failures.js'
import { lengthText } from '../../base/time-text.js'
import {
  compareEnvironments,
  environmentsOf,
  readPolicies,
  requiredStanding,
  standingSince,
} from '../../client/changes/index.js'
import type { CountersignClient, ProposedOp } from '../../client/index.js'
import type { EntryView } from '../../queries/index.js'
import { table } from '../columns.js'
import { namesOf } from '../present/diff.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

interface Promoted {
  readonly op: ProposedOp
  readonly source: EntryView
  readonly requiredMs: Ms
}

/** Returns the writes that make the targets equal to their sources. It never deletes, and copies no sealed value. */
export async function promotedOps(
  session: Session,
  places: readonly string[],
): Promise<ProposedOp[]> {
  if (places.length === 0) return []
  const client = await session.client()
  const found = new Map<string, Promoted>()
  for (const place of places) {
    for (const each of await promotedAt(session, client, place)) found.set(each.op.path, each)
  }
  if (found.size === 0) {
    throw badInput(
      `There is nothing to promote at ${places.join(', ')}.`,
      'Compare both sides with `countersign diff PREFIX`. A prefix ends with a slash.',
    )
  }
  if (found.size > limits.opsMax) {
    throw badInput(
      `${found.size} values differ, and a change holds at most ${limits.opsMax}.`,
      'Promote narrower prefixes, one change for each. `countersign diff PREFIX` lists the values.',
    )
  }
  const promoted = [...found.values()]
  if (!session.output.json)
    session.output.note(...(await standingLines(session, client, promoted)), '')
  return promoted.map(({ op }) => op)
}

async function promotedAt(
  { output }: Session,
  client: CountersignClient,
  place: string,
): Promise<Promoted[]> {
  const governed = await readPolicies(client)
  const { differences, sealed, sources } = await compareEnvironments(
    client,
    environmentsOf(governed, place),
  )
  const required = requiredStanding(
    governed,
    differences.map(({ path }) => path),
  )
  const covered = differences.filter(({ path }) => required.has(path))
  const isSealed = ({ before, after }: (typeof covered)[number]): boolean =>
    after !== undefined && (before?.kind === 'sealed' || after.kind === 'sealed')
  const leftOut: readonly (readonly [string, readonly { readonly path: string }[]])[] = [
    [
      'sealed, so not copied (use --seal)',
      [...sealed.map((path) => ({ path })), ...covered.filter(isSealed)],
    ],
    [
      'only in the target, so kept (use --delete)',
      covered.filter(({ after }) => after === undefined),
    ],
    [
      'under no rule with promote, so left out',
      differences.filter(({ path }) => !required.has(path)),
    ],
  ]
  for (const [why, items] of leftOut) {
    if (items.length > 0) output.note(`${why}: ${namesOf(items.map(({ path }) => path))}`)
  }
  return covered.flatMap((item): Promoted[] => {
    const { path, after } = item
    const source = sources.get(path)
    if (source === undefined || after === undefined || after.kind === 'sealed' || isSealed(item))
      return []
    const op = {
      action: 'put',
      path,
      value: after.value,
      ...(after.kind === 'detached' && { detach: true }),
    } as const
    return [{ op, source, requiredMs: Math.max(...(required.get(path) ?? []).map(durationMs)) }]
  })
}

async function standingLines(
  { environment }: Session,
  client: CountersignClient,
  promoted: readonly Promoted[],
): Promise<string[]> {
  const length = (ms: Ms): string => lengthText(Math.floor(Math.max(0, ms) / 1000)) || '0s'
  // Values of one revision have stood equally long.
  const since = new Map<number, Ms | undefined>()
  const rows: string[][] = []
  for (const { source, requiredMs } of promoted) {
    if (!since.has(source.modRevision))
      since.set(source.modRevision, await standingSince(client, source))
    const at = since.get(source.modRevision)
    const stood = at === undefined ? 'still in its stages' : length(environment.wallMs() - at)
    rows.push([escapeLine(source.path), stood, length(requiredMs)])
  }
  return table(['TAKEN FROM', 'HAS STOOD', 'REQUIRED'], rows)
}
