/** `history` of a prefix: a row for each activation, stage, rollback and restore. */
import { epochStartIndex, isAtOrBelow, type Path } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { firstFew } from '../../base/wording.js'
import { readTimeline, type HistoryRequest, type Reasons } from '../../client/changes/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { ChangeListed, TimelineEvent } from '../../domain/queries/index.js'
import { changeRowLines, unfinishedLines } from '../present/change-rows.js'
import { plainJson } from '../present/plain-json.js'
import { reasonLines } from '../present/reason.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { readServiceNames } from './service-names.js'
import { warnOfUnreadable } from './unreadable.js'
import { isRolledBack } from '../../domain/changes/index.js'

export async function showPrefixHistory(
  session: Session,
  request: HistoryRequest,
  reasons: Reasons,
): Promise<void> {
  const { output } = session
  const { prefix, from, local } = request
  const client = await session.client()
  const [timeline, servicesOf] = await Promise.all([
    readTimeline(client, request),
    readServiceNames(client, local),
  ])
  const changes = await mapInGroups(timeline.changes, async (change) => {
    const found = await reasons.ofChange(change.changeId)
    const rollbackReason = isRolledBack(change) ? found.rollbackReason : undefined
    return { ...change, ...definedFields({ reason: found.reason, rollbackReason }) }
  })
  const byId = new Map(changes.map((change) => [change.changeId, change]))
  const rows = timeline.events.map((event) => {
    const change = byId.get(event.changeId)
    const paths = (change?.paths ?? []).filter((path) => isAtOrBelow(path, prefix))
    return { event, change, paths, services: servicesOf(paths) }
  })
  const events = rows.map(({ event, services }) => ({ ...event, services }))
  const shown = [...new Set(rows.flatMap(({ change }) => change ?? []))]
  const { revision, hasMore, searched } = timeline
  output.result({ changes: plainJson(changes), events, hasMore, revision }, () => [
    ...changeRowLines(session, ['CHANGE', 'TIME', 'EVENT', 'SERVICE', 'BY'], rows.map(rowOf), {
      titleMayMove: true,
    }),
    ...shown.flatMap(({ changeId, title, reason, rollbackReason, standing }) => [
      ...(standing === undefined
        ? []
        : [`${shortId(changeId)} used the standing approval ${escapeLine(standing)}`]),
      ...reasonLines(`${shortId(changeId)} reason`, reason, title),
      ...reasonLines(`${shortId(changeId)} rolled back`, rollbackReason, title),
    ]),
    ...unfinishedLines(session, shown),
  ])
  const since = from === 0 ? '' : ` since ${timeText(from)}`
  output.note(
    rows.length === 0 &&
      `Nothing that you may read took effect under ${escapeLine(prefix)}${since}.`,
    hasMore && `There are more events${since}. Raise --limit to see them.`,
  )
  if (searched !== undefined)
    output.warn(
      `only the last ${searched} proposals were searched. Give a longer prefix to reach older ones.`,
    )
  await warnOfUnreadable(session, prefix, { local })
}

interface Row {
  readonly event: TimelineEvent
  readonly change: ChangeListed | undefined
  readonly paths: readonly Path[]
  readonly services: readonly string[]
}

function rowOf({
  event,
  change,
  paths,
  services,
}: Row): Parameters<typeof changeRowLines>[2][number] {
  const { kind, at, changeId, title, node, by } = event
  if (kind === 'restore') {
    return { cells: ['-', timeText(at), 'restored', '(all)', '-'], title: 'From a backup' }
  }
  const names = (all: readonly string[]): string =>
    firstFew([...new Set(all)], 2, escapeLine) || '-'
  const where = node ?? names(services.length > 0 ? services : paths.map(folderOf))
  const difference = node === undefined ? (change?.difference ?? '') : ''
  return {
    cells: [
      shortId(changeId),
      timeText(at),
      eventText(event, change),
      escapeLine(where),
      names(by),
    ],
    title,
    difference: kind === 'rollback' && difference !== '' ? undoneText(difference) : difference,
  }
}

/** Matches the difference of one plain value, such as `DEBUG "off" -> "on"`. */
const oneValue = /^(\S+) ("[^"]*"|[\w.-]+) -> ("[^"]*"|[\w.-]+)$/

/** The difference is that of the change. It is not simply turned round, because a rollback plan may write other values. */
function undoneText(difference: string): string {
  return oneValue.test(difference)
    ? difference.replace(oneValue, '$1 $3 undone (before it: $2)')
    : `the undone change was: ${difference}`
}

/** Stands in for a service that is not registered, as `/prod/shop/` does. */
function folderOf(path: Path): string {
  return `${path.split('/').slice(0, -1).slice(0, 3).join('/')}/`
}

function eventText(
  { kind, stage, isEmergency, isEnd, by, index }: TimelineEvent,
  change: ChangeListed | undefined,
): string {
  if (stage !== undefined) return `stage ${stage.number} of ${stage.of}`
  if (isEnd === true) return 'ended'
  if (kind === 'rollback') {
    const isLapse = isEmergency && by.length === 0 && index !== epochStartIndex(index)
    return isLapse ? 'rolled back, not ratified' : 'rolled back'
  }
  if (kind !== 'activation') return escapeLine(kind)
  if (change?.kind === 'rollback') return 'rollback'
  return isEmergency ? 'emergency' : 'activated'
}
