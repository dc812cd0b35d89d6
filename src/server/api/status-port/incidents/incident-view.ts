/** An incident (a change that was blamed or rolled back) without its signed messages, which the audit log has. */
import { makeDeliveryCheck } from '../../../../core/approval/index.js'
import { maxOf } from '../../../../base/lists.js'
import { keepsRunningText } from '../../../../domain/deployments/words/index.js'
import type { Steps } from '../../../../base/steps.js'
import { medianOf } from '../../../../domain/incidents/index.js'
import type { ConfigReads, MetricFacts, MetricsPort } from '../../../node/ports/index.js'
import { decodeDetached, type Json } from '../../../../core/signing/index.js'
import type {
  ChangeView,
  DetectionView,
  IncidentView,
  RolledBack,
} from '../../../../domain/queries/index.js'
import { changesPage, rowsOf } from '../../reading/index.js'
import {
  candidatesShownMax,
  incidentChangesScannedMax,
  incidentAfterMs,
  incidentBeforeMs,
  incidentMsMax,
  seriesShownMax,
} from '../limits.js'
import { isRolledBack } from '../../../../domain/changes/index.js'

export interface IncidentAnswer extends Omit<IncidentView, 'detections'> {
  /** The proposal and the approvals that were counted. */
  readonly before: readonly StepBefore[]
  readonly detections: readonly DetectionAnswer[]
  /** What the rollback of a deployment leaves as it is. */
  readonly keepsRunning?: string
}

export interface RollbacksAnswer {
  readonly rollbacks: readonly RolledBack[]
  readonly revision: number
}

export interface StepBefore {
  readonly what: 'proposed' | 'approved'
  readonly at: number
  readonly index: number
  readonly by: string
}

interface DetectionAnswer extends Omit<DetectionView, 'detached' | 'envelope' | 'messageDigest'> {
  /** Null if the evidence is not stored. */
  readonly evidence: Json | null
}

/** Returns undefined if the change was neither blamed nor rolled back. */
export function incidentAnswer(
  reads: Pick<ConfigReads, 'incident' | 'change'>,
  changeId: string,
): IncidentAnswer | undefined {
  const incident = reads.incident(changeId)
  if (incident === undefined) return undefined
  const change = reads.change(changeId)
  const keepsRunning = change && isRolledBack(change) ? keepsRunningText(change.paths) : undefined
  return {
    ...incident,
    ...(keepsRunning !== undefined && { keepsRunning }),
    before: stepsBefore(change),
    detections: incident.detections.map(
      ({ detached, envelope: _envelope, messageDigest: _digest, ...detection }) => ({
        ...detection,
        evidence: evidenceIn(detached),
      }),
    ),
  }
}

function stepsBefore(change: ReturnType<ConfigReads['change']>): readonly StepBefore[] {
  if (change === undefined) return []
  const { activation, decisions, openedAt: at, openedIndex: index, author: by } = change
  const counted = new Set(activation?.counted.map(({ messageDigest }) => messageDigest))
  const approvals = decisions
    .filter(({ messageDigest }) => counted.has(messageDigest))
    .map(({ person, ...decision }) => ({
      ...({ what: 'approved', at: decision.at, index: decision.index, by: person } as const),
    }))
  return [{ what: 'proposed', at, index, by }, ...approvals.slice(0, candidatesShownMax)]
}

/** The evidence was checked against its signed digest when the detector's message was applied. */
function evidenceIn([part]: DetectionView['detached']): Json | null {
  const decoded = part === undefined ? null : decodeDetached(part)
  return decoded?.kind === 'ok' ? decoded.value : null
}

/**
 * This node's data from around an incident: raw samples, replicas (the instances that report them) with and without the
 * change, and other changes activated then. Samples are kept only in memory, for about an hour. The evidence that
 * detectors signed stays with the incident.
 */
export interface IncidentMetrics {
  /** The node that collected the samples. */
  readonly nodeId: string
  readonly from: number
  readonly to: number
  /** Metrics that a detector named come first. */
  readonly signals: readonly MetricAround[]
  /** In order of activation, including the incident's own change. */
  readonly wentLive: readonly Activation[]
}

export interface MetricAround extends Pick<
  MetricFacts,
  'name' | 'unit' | 'direction' | 'intervalMs'
> {
  /** True if a detector named this metric. */
  readonly isBlamed: boolean
  readonly sources: readonly SourceAround[]
}

interface SourceAround {
  readonly id: string
  readonly times: readonly number[]
  /** Null where the source was queried and had no value. */
  readonly values: readonly (number | null)[]
  /** Null if the source does not distinguish replicas, or if the change was not staged. */
  readonly units: ReplicasAround | null
}

/** The median of each group in each interval. Null where no unit of the group reported a value. */
interface ReplicasAround {
  readonly times: readonly number[]
  readonly withChange: readonly (number | null)[]
  readonly others: readonly (number | null)[]
}

interface Activation {
  readonly changeId: string
  readonly title: string
  readonly at: number
  readonly index: number
}

interface Window {
  readonly from: number
  readonly to: number
}

/** Returns undefined if the change was neither blamed nor rolled back. */
export function* metricsAround(
  now: () => ConfigReads,
  signals: Pick<MetricsPort, 'list' | 'samplesOf' | 'roundsOf' | 'readerOf'> | undefined,
  { changeId, nowMs }: { readonly changeId: string; readonly nowMs: number },
): Steps<Omit<IncidentMetrics, 'nodeId'> | undefined> {
  const incident = now().incident(changeId)
  const change = now().change(changeId)
  if (incident === undefined || change === undefined) return undefined
  const window = windowOf(incident, nowMs)
  const blamed = new Set(incident.detections.map(({ trigger }) => trigger))
  const seed = now().delivered(changeId)?.delivery.seed
  const watched = new Set([...blamed, ...(change.wayBack?.triggers ?? [])])
  const collected = signals?.list().filter(({ name }) => watched.has(name)) ?? []
  let left = seriesShownMax
  const shown = collected
    .sort((a, b) => Number(blamed.has(b.name)) - Number(blamed.has(a.name)))
    .flatMap((facts) => {
      const sources = facts.sources.slice(0, left)
      left -= sources.length
      return sources.length === 0 || signals === undefined
        ? []
        : [metricAround({ facts, signals, change, seed, window }, blamed.has(facts.name), sources)]
    })
  return { ...window, signals: shown, wentLive: yield* activationsIn(now, incident, window) }
}

/** Starts just before the activation (later, if the trouble began long after) and ends just after the incident. */
function windowOf(incident: IncidentView, nowMs: number): Window {
  const { activatedAt, firstBadAt, detectedAt, endedAt } = incident
  const began = firstBadAt ?? detectedAt
  const from = Math.max(activatedAt, began - incidentMsMax / 2) - incidentBeforeMs
  return { from, to: Math.min(nowMs, (endedAt ?? nowMs) + incidentAfterMs, from + incidentMsMax) }
}

interface MetricContext {
  readonly facts: MetricFacts
  readonly signals: Pick<MetricsPort, 'samplesOf' | 'roundsOf' | 'readerOf'>
  readonly change: ChangeView
  readonly seed: string | undefined
  readonly window: Window
}

function metricAround(
  context: MetricContext,
  isBlamed: boolean,
  sources: MetricFacts['sources'],
): MetricAround {
  const { facts, signals, window } = context
  const { name, unit, direction, intervalMs } = facts
  return {
    name,
    unit,
    direction,
    intervalMs,
    isBlamed,
    sources: sources.map(({ id, units }) => {
      const samples = signals.samplesOf(name, id, window.from, window.to)
      return {
        id,
        times: samples.map(({ at }) => at),
        values: samples.map(({ value }) => orNull(value)),
        units: units === null ? null : replicasAround(context, id),
      }
    }),
  }
}

/** Before the activation, replicas are grouped as in the first stage, to show that both groups behaved alike then. */
function replicasAround({ facts, signals, change, seed, window }: MetricContext, source: string) {
  const { plan = [], moves = [], selections } = change.rollout ?? {}
  if (plan.length < 2 || moves.length === 0) return null
  const readerOf = (unit: string) => signals.readerOf(facts.name, source, unit)
  const has = moves.map((_, stage) => {
    const end = moves[stage + 1]?.index ?? Infinity
    const selected = selections && { selections: selections.filter(({ index }) => index < end) }
    const begun = moves.slice(0, stage + 1)
    return makeDeliveryCheck(
      { changeId: change.changeId, seed, stages: plan, moves: begun, ...selected },
      readerOf,
    )
  })
  const rounds = signals
    .roundsOf(facts.name, source, window.from)
    .filter(({ at }) => at <= window.to)
  const sides = rounds.map(({ at, values }) => {
    const stage = Math.max(
      0,
      moves.findLastIndex((move) => move.at <= at),
    )
    const sideOf = (hasChange: boolean): number | null => {
      const side = [...values].flatMap(([unit, value]) =>
        has[stage]?.(unit) === hasChange && Number.isFinite(value) ? value : [],
      )
      return side.length === 0 ? null : medianOf(side)
    }
    return { at, withChange: sideOf(true), others: sideOf(false) }
  })
  return {
    times: sides.map(({ at }) => at),
    withChange: sides.map(({ withChange }) => withChange),
    others: sides.map(({ others }) => others),
  }
}

/**
 * Examines only the last `incidentChangesScannedMax` proposals, so it can miss a change that was proposed long before.
 */
function* activationsIn(
  now: () => ConfigReads,
  incident: IncidentView,
  { from, to }: Window,
): Steps<readonly Activation[]> {
  const last = maxOf(incident.timeline.map(({ index }) => index))
  const filter = { limit: incidentChangesScannedMax, before: last + 1 }
  const summaries = yield* changesPage(now, filter, (summary) => summary)
  const ids = summaries
    .filter(({ activatedIndex }) => activatedIndex !== undefined)
    .map(({ changeId }) => changeId)
  const found = yield* rowsOf(now, [...new Set([...ids, incident.changeId])], (changeId) => {
    const { title = '', activation } = now().change(changeId, undefined, 'latest') ?? {}
    if (activation === undefined || activation.at < from || activation.at > to) return undefined
    return { changeId, title, at: activation.at, index: activation.index }
  })
  return found.toSorted((a, b) => a.index - b.index)
}

const orNull = (value: number): number | null => (Number.isFinite(value) ? value : null)
