/** Draws the `top` screen: always the nodes, then as much of the rest as fits. */
import { shortId } from '../../base/short-id.js'
import { cut, table } from '../columns.js'
import { escapeLine, escapeSentence, type Style } from '../terminal-text.js'
import { incidentStateText } from '../incidents/incident-report.js'
import { lagText, roleText, verdictLines } from '../present/node-health.js'
import { ratificationText, stateText } from '../present/state.js'
import { rolloutText } from '../present/rollout.js'
import { distanceText, timeText, elapsedText } from '../../base/time-text.js'
import { evaluateCluster, lastBackupText } from '../../domain/cluster-health/index.js'
import { tookText } from '../../domain/incidents/words/index.js'
import { shownState } from '../../domain/changes/index.js'
import {
  leaderStatus,
  newestStatus,
  type PolledNode,
  type ClusterSnapshot,
  type WatchedWaitingChange,
} from './cluster-watch.js'
import type { Sort, TopView } from './view.js'

export interface Viewport {
  readonly rows: number
  readonly columns: number
  readonly style: Style
  readonly nowMs: number
}

export function drawTop(snapshot: ClusterSnapshot, view: TopView, viewport: Viewport): string[] {
  const { rows, columns, style } = viewport
  const lines = view.page === null ? clusterLines(snapshot, view, viewport) : pageLines(view, rows)
  const shown = lines.slice(0, rows - 1).map((line) => cut(line, columns))
  while (shown.length < rows - 1) shown.push('')
  return [...shown, cut(style.dim(keysText(view)), columns)]
}

/** Has no height limit, for `--once` or a pipe. */
export function printedLines(
  snapshot: ClusterSnapshot,
  view: TopView,
  viewport: Omit<Viewport, 'rows'>,
): string[] {
  return clusterLines(snapshot, view, { ...viewport, rows: Infinity })
}

export function shownChanges(
  { changes }: ClusterSnapshot,
  { filter }: TopView,
): readonly WatchedWaitingChange[] {
  return changes.filter(({ summary: { changeId, title, author, paths } }) =>
    [changeId, title, author, ...paths].some((text) => has(text, filter)),
  )
}

function pageLines({ page, scrolled }: TopView, rows: number): readonly string[] {
  return (page ?? []).slice(scrolled, scrolled + rows - 1)
}

function keysText({ page, isTyping, filter, sort }: TopView): string {
  if (isTyping) return `filter: ${escapeLine(filter)}_   enter: apply   esc: clear`
  if (page !== null) return 'up, down, space: scroll   esc: back'
  const filtered = filter === '' ? '/ filter' : `filter: ${escapeLine(filter)} (esc: clear)`
  return `q quit   s sort: ${sort}   up, down, enter: open   ${filtered}`
}

function clusterLines(snapshot: ClusterSnapshot, view: TopView, viewport: Viewport): string[] {
  const { style, nowMs } = viewport
  const newest = newestStatus(snapshot)
  const nodes = nodeLines(snapshot, view, style)
  const changes = shownChanges(snapshot, view)
  const sections: Section[] = [
    {
      title: `OPEN CHANGES ${changes.length}`,
      lines: changeLines(changes, view, viewport),
      isHeaded: true,
    },
    {
      title: 'EMERGENCIES TO RATIFY',
      lines: (newest?.unratified ?? []).map(({ changeId, title, ...review }) =>
        named(changeId, title, ratificationText(review, { style, nowMs })),
      ),
    },
    {
      title: 'STAGED ROLLOUTS',
      lines: (newest?.rollouts ?? []).map(({ changeId, title, ...rollout }) =>
        named(changeId, title, rolloutText(rollout, { style, nowMs })),
      ),
    },
    { title: 'INCIDENTS', lines: incidentLines(snapshot, viewport) },
  ]
  const top = [...headLines(snapshot, viewport), '', ...nodes]
  return [...top, ...fitted(sections, viewport.rows - 1 - top.length, style)]
}

function headLines(snapshot: ClusterSnapshot, { style, nowMs }: Viewport): string[] {
  const newest = newestStatus(snapshot)
  const leader = leaderStatus(snapshot)
  const { perSecond, problem } = snapshot
  const rate = (value: number | undefined) => (value === undefined ? '-' : value.toFixed(1))
  const led =
    leader === undefined
      ? style.red('no leader')
      : `leader ${escapeLine(leader.nodeId)}, term ${leader.term}`
  const verdict = evaluateCluster(snapshot.nodes.map(({ status }) => status))
  return [
    newest === undefined
      ? led
      : `${style.bold(escapeLine(newest.clusterName))}: ${led}, feature level ${newest.featureLevel}`,
    `${timeText(nowMs).slice(11)}   entries/s ${rate(perSecond?.entries)}   new changes/s ${rate(perSecond?.changes)}` +
      (problem === null ? '' : `   ${style.yellow(`changes are out of date (${problem})`)}`),
    // The nodes must stay on the screen, so `status` has the further reasons.
    ...verdictLines(verdict, style).slice(0, 2),
    ...(verdict.lastBackup
      ? [`last backup: ${escapeLine(lastBackupText(verdict.lastBackup))}`]
      : []),
  ]
}

function nodeLines(snapshot: ClusterSnapshot, { filter, sort }: TopView, style: Style): string[] {
  const leader = leaderStatus(snapshot)
  const newest = newestStatus(snapshot)
  const links = new Map(leader?.peers.map((peer) => [peer.nodeId, peer]))
  const symptoms = new Map((leader ?? newest)?.health.map((each) => [each.nodeId, each.symptoms]))
  const leaderless = leader === undefined ? ['no leader'] : []
  const lagOf = (node: PolledNode) =>
    links.get(node.name)?.lag ?? (node.status === null ? Infinity : 0)
  const nodes = snapshot.nodes
    .filter(({ name, address }) => has(name, filter) || has(address, filter))
    .sort(orders(lagOf)[sort])
  // A filter that matches no node is meant for changes, so show all nodes.
  const rows = (nodes.length === 0 ? snapshot.nodes : nodes).map((node) => {
    const { name, status, problem } = node
    const link = links.get(name)
    const linked =
      link === undefined
        ? '-'
        : link.connected
          ? 'up'
          : style.red(`down ${elapsedText(link.silentMs)}`)
    const lag = link === undefined ? '-' : lagText(link)
    if (status === null) {
      return [
        escapeLine(name),
        style.red('no answer'),
        lag,
        linked,
        '?',
        '?',
        style.red(problem === 'UNREACHABLE' ? '' : (problem ?? '')),
      ]
    }
    return [
      escapeLine(name),
      roleText(status, style),
      lag,
      linked,
      String(status.appliedIndex),
      String(status.auditLog?.certifiedSize ?? '-'),
      healthText(
        [...(symptoms.get(name) ?? []), ...leaderless],
        newest?.isolated.includes(name) === true,
        style,
      ),
    ]
  })
  return table(['NODE', 'ROLE', 'LAG', 'LINK', 'APPLIED', 'CERTIFIED', 'HEALTH'], rows)
}

function healthText(symptoms: readonly string[], isIsolated: boolean, style: Style): string {
  const bad = [...(isIsolated ? ['ISOLATED'] : []), ...symptoms.map(escapeLine)]
  return bad.length === 0 ? 'healthy' : style.yellow(bad.join(', '))
}

type Order = (a: PolledNode, b: PolledNode) => number

function orders(lagOf: (node: PolledNode) => number): Readonly<Record<Sort, Order>> {
  const name: Order = (a, b) => (a.name < b.name ? -1 : 1)
  const rank = ({ status }: PolledNode) => (status === null ? 2 : status.role === 'leader' ? 0 : 1)
  return {
    name,
    lag: (a, b) => (lagOf(a) === lagOf(b) ? name(a, b) : lagOf(b) > lagOf(a) ? 1 : -1),
    role: (a, b) => rank(a) - rank(b) || name(a, b),
  }
}

/** One long title must not push every difference off the screen. */
const titleColumnsMax = 40

function changeLines(
  changes: readonly WatchedWaitingChange[],
  { selected }: TopView,
  { rows, style, nowMs }: Viewport,
): string[] {
  const chosen =
    rows === Infinity
      ? undefined
      : (changes.find(({ summary }) => summary.changeId === selected) ?? changes[0])
  return table(
    ['  CHANGE', 'STATE', 'MISSING', 'AUTHOR', 'AGE', 'TITLE', 'DIFFERENCE'],
    changes.map((change) => {
      const { changeId, author, openedAt, title, difference = '' } = change.summary
      const isChosen = change === chosen
      return [
        isChosen ? style.bold(`> ${shortId(changeId)}`) : `  ${shortId(changeId)}`,
        stateText(shownState(change.summary), style),
        escapeLine(change.missing ?? '...'),
        escapeLine(author),
        elapsedText(nowMs - openedAt),
        cut(escapeLine(title), rows === Infinity ? Infinity : titleColumnsMax),
        escapeSentence(difference),
      ]
    }),
  )
}

function incidentLines({ incidents }: ClusterSnapshot, { style, nowMs }: Viewport): string[] {
  return table(
    [],
    incidents.map((incident) => [
      `  ${shortId(incident.changeId)}`,
      incidentStateText(incident, style),
      escapeLine(incident.trigger ?? '-'),
      distanceText(incident.detectedAt, Math.max(nowMs, incident.detectedAt)),
      incident.awaitsRecovery === true
        ? 'not recovered yet'
        : `time to restore ${tookText(incident.timeToRestoreMs)}`,
      escapeLine(incident.title),
    ]),
  )
}

interface Section {
  readonly title: string
  readonly lines: readonly string[]
  /** True if the first line is a table heading. */
  readonly isHeaded?: true
}

/** Fits the sections into `rows`. Each gets its title and two lines, and the remaining rows go to them in order. */
function fitted(sections: readonly Section[], rows: number, style: Style): string[] {
  const filled = sections.filter(({ lines }) => lines.length > 0)
  const least = filled.map(({ lines, isHeaded }) => Math.min(lines.length, isHeaded ? 3 : 2))
  let left = rows - least.reduce((sum, count) => sum + count + 2, 0)
  return filled.flatMap(({ title, lines }, at) => {
    const minimum = least[at] ?? 0
    const more = Math.max(0, Math.min(lines.length - minimum, left))
    left -= more
    const shown = lines.slice(0, minimum + more)
    const hidden = lines.length - shown.length
    const rest = hidden === 0 ? '' : style.dim(` (${hidden} more)`)
    return ['', `${style.bold(title)}${rest}`, ...shown]
  })
}

function named(changeId: string, title: string, what: string): string {
  return `  ${shortId(changeId)} "${escapeLine(title)}" ${what}`
}

function has(text: string, part: string): boolean {
  return text.toLowerCase().includes(part.toLowerCase())
}
