import { replicaReportsTrigger } from '../../core/approval/index.js'
import { maxOf, minOf } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import { adoptionText, nextStepTexts } from '../../domain/rollouts/words/index.js'
import {
  endedByText,
  isCleanRollback,
  measuredText,
  recoveredText,
  triggerText,
} from '../../domain/incidents/words/index.js'
import { plainWords } from '../../domain/wording/index.js'
import {
  rollbackHarmText,
  sparkline,
  type IncidentEvidence,
  type EvidenceSource,
} from '../../domain/incidents/index.js'
import type { Adoption, Straggler } from '../../domain/rollouts/index.js'
import { fact } from '../present/review.js'
import { stragglerCells, stragglerLines } from '../present/stragglers.js'
import { valueText } from './metrics.js'
import { table } from '../columns.js'
import { escapeLine, flatLines, type Style } from '../terminal-text.js'
import { distanceText, lengthText, timeText } from '../../base/time-text.js'
import {
  describeTimeline,
  type IncidentSummary,
  type DetectionView,
  type IncidentView,
} from '../../domain/queries/index.js'

interface ReadDetection {
  readonly detection: DetectionView
  readonly evidence: IncidentEvidence
}

type ShownIncident = IncidentView & { readonly adoption?: Adoption; readonly keepsRunning?: string }

export function incidentLines(
  incident: ShownIncident,
  detections: readonly ReadDetection[],
  { style, nowMs }: { readonly style: Style; readonly nowMs: number },
): string[] {
  const { changeId, title, omitted } = incident
  const began = incident.firstBadAt ?? incident.detectedAt
  const missing = stragglerLines(incident.adoption?.stragglers ?? [])
  return [
    style.bold(escapeLine(title)),
    ...fact('change', changeId),
    ...fact('state', incidentStateText(incident, style)),
    ...fact('began', `${timeText(began)} (${distanceText(began, nowMs)})`),
    ...progressFacts(incident).flatMap(([name, text]) => fact(name.toLowerCase(), text)),
    ...obstacleLines(incident),
    ...(missing.length === 0 ? [] : ['', ...missing]),
    '',
    ...table(['TIME', 'AFTER', 'INDEX', 'EVENT'], timelineRows(incident, began, '-')),
    ...(omitted === 0 ? [] : [style.dim(`and ${omitted} more detector reports`)]),
    ...detections.flatMap((one) => ['', ...evidenceLines(one)]),
    ...auditLines(incident),
  ]
}

export function incidentStateText(incident: IncidentSummary, style: Style): string {
  const { state, awaitsRecovery } = incident
  if (state === 'open' || awaitsRecovery === true) return style.red(state)
  return isCleanRollback(incident) ? style.green(state) : style.yellow(state)
}

/** Each step has its offset from `began`, such as `+25s` or `-1m`. The cells are escaped. */
function timelineRows(incident: IncidentView, began: number, noIndex: string): string[][] {
  return describeTimeline(incident).map(({ at, index, text }) => {
    const seconds = Math.round((at - began) / 1000)
    const after =
      seconds === 0 ? '0s' : `${seconds < 0 ? '-' : '+'}${lengthText(Math.abs(seconds))}`
    return [timeText(at), after, String(index ?? noIndex), escapeLine(text)]
  })
}

/** Says how long each step took, if that was measured, and what the replicas run now. The texts are escaped. */
function progressFacts(incident: ShownIncident): (readonly [name: string, text: string])[] {
  const { state, endedAt, timeToDetectMs, timeToRestoreMs, awaitsRecovery, adoption } = incident
  const after = (ms: number | undefined): string | undefined => {
    const length = measuredText(ms)
    return length === undefined ? undefined : `after ${length}`
  }
  const at = state === 'rolled-back' && endedAt !== undefined ? timeText(endedAt) : undefined
  const facts = [
    ['Detected', after(timeToDetectMs)],
    ['Rolled back', after(timeToRestoreMs) ?? at],
    ['Harm', rollbackHarmText(incident)],
    ['Recovered', awaitsRecovery === true ? 'not yet' : recoveredText(incident)],
    ['Ended by', incident.endedBy === 'rollback' ? endedByText(incident) : undefined],
    ['Running', incident.keepsRunning],
    ['Replicas', adoption && adoptionText(adoption, timeText)],
    ...nextStepTexts(adoption).map((text) => ['Next', text] as const),
  ] as const
  return facts.flatMap(([name, text]) => (text === undefined ? [] : [[name, text] as const]))
}

function obstacleLines({ state, obstacle, inTheWay }: IncidentView): string[] {
  if (state === 'rolled-back') return []
  return flatLines([
    obstacle !== '' && fact('no rollback', escapeLine(plainWords(obstacle))),
    inTheWay.length > 0 &&
      fact('roll back', `${inTheWay.map((id) => shortId(id)).join(', ')} first`),
  ])
}

function evidenceLines({ detection, evidence }: ReadDetection): string[] {
  const { node, trigger, person, sources, from } = detection
  const { why, blamed } = evidence
  const origin =
    trigger === replicaReportsTrigger ? '' : ` from ${sources.map(escapeLine).join(', ')}`
  return [
    `${escapeLine(node)}: ${triggerText(trigger)}${origin} (signed by ${escapeLine(person)})`,
    ...(why === '' ? [] : [`  ${escapeLine(why)}`]),
    ...(blamed === '' ? [] : [`  why this change: ${escapeLine(blamed)}`]),
    ...stragglerLines(evidence.stragglers),
    ...evidence.sources.flatMap(({ id, samples }) =>
      samples.length === 0
        ? []
        : [
            `  ${escapeLine(id)}`,
            ...sparkline(samples, from)
              .split('\n')
              .map((line) => `  ${line}`),
          ],
    ),
  ]
}

function auditLines({ changeId, leaves, state }: IncidentView): string[] {
  if (leaves === undefined) return []
  const { activated, takenBack: rollbackLeaf, last } = leaves
  const places = [
    ...(activated === undefined ? [] : [`activation in leaf ${activated}`]),
    ...(rollbackLeaf === undefined ? [] : [`rollback in leaf ${rollbackLeaf}`]),
    ...(last === rollbackLeaf ? [] : [`latest event in leaf ${last}`]),
  ]
  const proof = `countersign receipt ${shortId(changeId)}`
  return [
    '',
    `Audit log: ${places.join(', ')}.`,
    `Get a receipt${state === 'rolled-back' ? ' that shows the rollback' : ''}: ${proof}`,
  ]
}

/**
 * Renders an incident as a self-contained HTML file, for postmortems and for people without access to the cluster. All
 * data from the cluster is escaped.
 */
export function incidentPage(
  incident: ShownIncident,
  detections: readonly ReadDetection[],
): string {
  const { changeId, title, state, endedAt } = incident
  const began = incident.firstBadAt ?? incident.detectedAt
  const facts = [
    ['Change', changeId],
    ['State', state],
    ['Began', timeText(began)],
    ...progressFacts(incident),
  ] as const
  const over = incident.awaitsRecovery === true ? undefined : (incident.recoveredAt ?? endedAt)
  const marks = { activatedAt: incident.activatedAt, began, endedAt: over ?? null }
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${escaped(title)}</title>
<style>${css}</style>
<h1>${escaped(title)}</h1>
<dl>${facts.map(([name, value]) => `<dt>${name}<dd>${asHtml(value)}`).join('')}</dl>
${stragglerTable(incident.adoption?.stragglers ?? [])}
<h2>Timeline</h2>
${htmlTable(['Time', 'After', 'Log index', 'Event'], timelineRows(incident, began, ''))}
<h2>What the detectors saw</h2>
${detections.length === 0 ? '<p>No detector reported this incident.' : detections.map((one) => detectionPart(one, marks)).join('\n')}
</html>
`
}

interface Marks {
  readonly activatedAt: number
  readonly began: number
  readonly endedAt: number | null
}

function detectionPart({ detection, evidence }: ReadDetection, marks: Marks): string {
  const plots = evidence.sources
    .filter(({ samples }) => samples.length > 1)
    .map((source) => plot(source, evidence.unit, marks))
  return [
    `<h3>${escaped(`${triggerText(detection.trigger)} on ${detection.node}`)}</h3>`,
    `<p>${escaped(evidence.why)}`,
    stragglerTable(evidence.stragglers),
    ...plots,
  ].join('\n')
}

function stragglerTable(stragglers: readonly Straggler[]): string {
  if (stragglers.length === 0) return ''
  return htmlTable(
    ['Replica', 'State', 'Since', 'Reporter', 'Reason'],
    stragglers.map(stragglerCells),
  )
}

function htmlTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = rows.map((cells) => `<tr><td>${cells.map(asHtml).join('<td>')}`)
  return `<table><tr><th>${head.join('<th>')}\n${lines.join('\n')}\n</table>`
}

const width = 720
const height = 160
const margin = 24

/** Plots one source as SVG, with a vertical line for each mark in its time range. */
function plot({ id, samples }: EvidenceSource, unit: string, marks: Marks): string {
  const times = samples.map(({ at }) => at)
  const values = samples.map(({ value }) => value)
  const first = minOf(times)
  const last = maxOf(times)
  const least = minOf(values)
  const most = maxOf(values)
  const x = (at: number): string =>
    (margin + ((at - first) / (last - first || 1)) * (width - 2 * margin)).toFixed(1)
  const y = (value: number): string =>
    (height - margin - ((value - least) / (most - least || 1)) * (height - 2 * margin)).toFixed(1)
  // The marks are often seconds apart, so each label has its own position.
  const moments = [
    [marks.activatedAt, 'took effect', 'end', margin - 8],
    [marks.began, 'went bad', 'start', margin - 8],
    [marks.endedAt, 'ended', 'start', height - 8],
  ] as const
  const lines = moments.flatMap(([at, name, anchor, textY]) =>
    at === null || at < first || at > last
      ? []
      : [
          `<line x1="${x(at)}" x2="${x(at)}" y1="${margin}" y2="${height - margin}"/>`,
          `<text x="${x(at)}" y="${textY}" text-anchor="${anchor}">${name}</text>`,
        ],
  )
  const points = samples.map(({ at, value }) => `${x(at)},${y(value)}`).join(' ')
  const range = `${id}: ${valueText(least, '')} to ${valueText(most, unit)}`
  return `<figure><svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${escaped(range)}">
${lines.join('')}<polyline points="${points}"/></svg><figcaption>${escaped(range)}</figcaption></figure>`
}

const css = `
body{font:16px/1.5 system-ui,sans-serif;max-width:48rem;margin:2rem auto;padding:0 1rem;color:#222;background:#fff}
table{border-collapse:collapse}th,td{text-align:left;padding:.2rem 1rem .2rem 0;border-bottom:1px solid #ccc;vertical-align:top}
dl{display:grid;grid-template-columns:max-content 1fr;gap:.2rem 1rem}dd{margin:0;overflow-wrap:anywhere}
figure{margin:1rem 0}svg{width:100%}polyline{fill:none;stroke:#1a5fb4;stroke-width:2}
line{stroke:#c01c28;stroke-dasharray:4}svg text{font-size:12px}td:nth-child(-n+2){white-space:nowrap}`

function escaped(text: string): string {
  return asHtml(escapeLine(text))
}

function asHtml(line: string): string {
  const entities = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#39;' } as const
  return line.replace(/[&<>"']/g, (found) => entities[found as keyof typeof entities])
}
