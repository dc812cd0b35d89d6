/** The labels that stand for fields of a report (docs/reference/unit-reports.md#labels-for-fields). Only this file knows them. */
import { definedFields } from '../../base/defined-fields.js'
import {
  artifactOf,
  attemptHealths,
  detailNames,
  limits,
  parseReadMode,
  textBytesOf,
  type Label,
  type ReportDetails,
  type ReportedAttempt,
  type ReportedTurn,
  type ReplicaReport,
} from '../../core/approval/index.js'
import type { KnownReplica } from './types.js'

export type Details = ReportDetails & Pick<KnownReplica, 'processes'>

const ownPrefix = 'countersign/'

/** Returns the details of a report, whether it has them as fields or as labels. A field wins. */
export function detailsOf(report: ReplicaReport): Details {
  const fields = definedFields(report, detailNames)
  const own = report.labels?.filter(({ name }) => name.startsWith(ownPrefix)) ?? []
  return own.length === 0 ? fields : { ...detailsIn(own), ...fields }
}

/** Adds a relay's count of the processes under one name, unless the nodes would then refuse the report. */
export function withProcesses(report: ReplicaReport, processes: number): ReplicaReport {
  if (processes < 2) return report
  const label = { name: `${ownPrefix}processes`, value: String(processes) }
  const marked = { ...report, labels: [...(report.labels ?? []), label] }
  const fits =
    marked.labels.length <= limits.readerLabelsMax &&
    textBytesOf(marked) <= limits.reportedUnitBytesMax
  return fits ? marked : report
}

function detailsIn(labels: readonly Label[]): Details {
  /** A text that is too long for one label goes on in the next of the same name. */
  function read<Value>(name: string, parse: (text: string) => Value): Value | undefined {
    const parts = labels.filter((label) => label.name === ownPrefix + name)
    return parts.length === 0 ? undefined : parse(parts.map(({ value }) => value).join(''))
  }
  return definedFields({
    artifact: read('artifact', artifactOf),
    readMode: read('reads', parseReadMode),
    isWaiting: read('waiting', () => true),
    ahead: read('ahead', (text) => text.split(' ').map(Number)),
    early: read('early', (text) => text.split(' ').map(Number)),
    turn: read('turn', parseTurn),
    comparison: read('comparison', parseAttempt),
    isOnlyWritten: read('written', () => true),
    driftedAt: read('drifted', (text) => Number(text) || 0),
    processes: read('processes', (text) => Number.parseInt(text) || 1),
  })
}

function parseTurn(text: string): ReportedTurn | undefined {
  const [state, revision, ...alone] = text.split(' ')
  if (state !== 'waiting' && state !== 'taking') return undefined
  return {
    state,
    revision: Number(revision) || 0,
    ...(alone.length > 0 && { alone: alone.map(Number) }),
  }
}

function parseAttempt(text: string): ReportedAttempt | undefined {
  const [kind, changeId = '', state] = text.split(' ')
  if (kind === 'offer' || kind === 'ended') return { kind }
  const health = attemptHealths.find((one) => one === state)
  return health !== undefined && (kind === 'earlier' || kind === 'approved')
    ? { kind, changeId, health }
    : undefined
}
