/** Derives webhook notices from the applied state, so that every leader sends the same ones. */
import {
  openStates,
  unitReportsTrigger,
  keepsRunningText,
  type ChangeState,
} from '../../approval/index.js'
import { shortId } from '../../base/short-id.js'
import { readEvidence } from '../../incidents/index.js'
import { decodeDetached, type Json } from '../../signing/index.js'
import type {
  ChangeSummary,
  ChangeView,
  CheckState,
  HealingView,
  IncidentSummary,
  IncidentView,
  LiveChange,
  Milestones,
  RunningRollout,
} from '../../state-machine/index.js'
import type { WebhookEvent } from '../config/index.js'
import type { ConfigReads } from '../ports/index.js'
import {
  approvalPatienceMs,
  checkPatienceMs,
  expiryNoticeMsMax,
  scannedMax,
  noticeLifeMs,
  pathsListedMax,
  patienceMs,
  reportsPatienceMs,
  unitsNamedMax,
} from './limits.js'

/** Notices hold only titles, paths and names, never values. */
export function noticesIn(reads: ConfigReads, scan: NoticeScan): readonly Notice[] {
  return [
    ...reads.incidents({ limit: scannedMax }).flatMap((one) => ofIncident(reads, one, scan)),
    ...reads
      .changes({ states: ['OPEN'], limit: scannedMax })
      .flatMap((change) => ofOpenChange(reads, change, scan)),
    ...changeNotices(reads, scan),
    ...reads.healing().episodes.flatMap((episode) => ofUnhealthyNode(reads, episode, scan)),
    ...reads.live().flatMap((change) => ofStages(reads, change, scan)),
    ...reads
      .status()
      .rollouts.flatMap((rollout) =>
        (rollout.state === 'paused' ? ofPause : ofMissingReports)(reads, rollout, scan),
      ),
  ]
}

function ofIncident(
  reads: ConfigReads,
  incident: IncidentSummary,
  scan: NoticeScan,
): readonly Notice[] {
  const { changeId, state, title, trigger, beganIndex, detectedAt, endedAt } = incident
  const what = named(changeId, title)
  const cause = trigger === unitReportsTrigger ? 'failed units' : trigger
  const because = cause === undefined ? '' : ` because of ${cause}`
  const problem = cause === undefined ? 'a problem' : `the problem with ${cause}`
  const noticeFor = (type: NoticeType, draft: Omit<NoticeDraft, 'type' | 'data' | 'key'>) =>
    noticeOf(reads, scan, {
      ...draft,
      type,
      key: changeId,
      data: () => ({ changeId, title, state, signal: trigger ?? null }),
    })
  if (state === 'rolled-back') {
    const { recoveredAt, timeToRecoverMs = 0 } = incident
    const recovered =
      recoveredAt === undefined
        ? []
        : noticeFor('incident.recovered', {
            index: beganIndex,
            at: recoveredAt,
            text: `${what} is undone: its units run the old values again, after ${(timeToRecoverMs / 1000).toFixed(1)} s.`,
          })
    if (endedAt === undefined || endedAt < scan.nowMs - noticeLifeMs) return recovered
    const { timeline = [], detections = [] } = reads.incident(changeId) ?? {}
    const back = timeline.find((step) => step.what === 'rolled-back')
    if (back === undefined) return recovered
    const text = () => {
      const running = keepsRunningText(reads.change(changeId)?.paths ?? [])
      const sentence = `${what} was rolled back${because} by ${back.by.join(', ')}.${failedUnitsText(detections)}`
      return running === undefined ? sentence : `${sentence} ${running}`
    }
    return [
      ...noticeFor('incident.rolled-back', { index: back.index, at: back.at, text }),
      ...recovered,
    ]
  }
  if (state === 'frozen') {
    const { timeline = [], detections = [] } = reads.incident(changeId) ?? {}
    const isBlamed = detections.some(({ scorePpm }) => scorePpm > 0)
    const why = isBlamed
      ? `probably causes ${problem} and could not be rolled back`
      : `is one of several that may cause ${problem}`
    const text = `${what} ${why}. Its paths are frozen. Run "countersign incident show ${shortId(changeId)}".`
    return timeline
      .filter((step) => step.what === 'frozen')
      .flatMap(({ index, at }) => noticeFor('incident.frozen', { index, at, text }))
  }
  if (scan.nowMs < detectedAt + patienceMs) return []
  const text = `${what} probably causes ${problem} and was not rolled back. Run "countersign incident show ${shortId(changeId)}".`
  return noticeFor('incident.open', { index: beganIndex, at: detectedAt, text })
}

/** Leaves out the units' reasons, which may quote values, and names that a chat program could read as markup. */
function failedUnitsText(detections: IncidentView['detections']): string {
  const [part] = detections.find(({ trigger }) => trigger === unitReportsTrigger)?.detached ?? []
  const decoded = part === undefined ? null : decodeDetached(part)
  if (decoded?.kind !== 'ok') return ''
  const named = readEvidence(decoded.value)
    .stragglers.filter(({ unit }) => /^[\w.-]{1,64}$/.test(unit))
    .slice(0, unitsNamedMax)
    .map(({ unit, state }) => `${unit} (${state})`)
  return named.length === 0 ? '' : ` Among the units: ${named.join(', ')}.`
}

function ofOpenChange(
  reads: ConfigReads,
  { changeId, title, author, paths, revision, openedAt, openedIndex }: ChangeSummary,
  scan: NoticeScan,
): readonly Notice[] {
  const isFirst = revision === 1
  if (isFirst && openedAt < scan.nowMs - noticeLifeMs) return []
  const change = (): ChangeView | undefined => reads.change(changeId)
  const at = isFirst ? openedAt : (change()?.revisions.at(-1)?.at ?? openedAt)
  if (scan.nowMs < at + approvalPatienceMs) return []
  return noticeOf(reads, scan, {
    type: 'approval.wanted',
    index: openedIndex,
    key: `${changeId}-${revision}`,
    at,
    text: `${author} asks for approval of the change ${shortId(changeId)} "${title}".`,
    data: () => {
      const people = candidatesOf(change()?.explanation)
      return { changeId, title, revision, author, paths: paths.slice(0, pathsListedMax), people }
    },
  })
}

/** Reports only the autopilot's actions, not those of operators. */
function ofUnhealthyNode(
  reads: ConfigReads,
  { node, action, by, symptoms, index, at, standby, released }: HealingView['episodes'][number],
  scan: NoticeScan,
): readonly Notice[] {
  if (by === 'people') return []
  const data = () => ({ node, symptoms, standby: standby ?? null })
  const noticeFor = (type: NoticeType, draft: Pick<NoticeDraft, 'index' | 'at' | 'text'>) =>
    noticeOf(reads, scan, { ...draft, type, key: node, data })
  if (action === 'replace') {
    const text = `The node ${node} is down. ${standby ?? ''} has replaced it. Add a new standby.`
    return noticeFor('node.replaced', { index, at, text })
  }
  const why = symptoms.join(', ')
  const text = `The node ${node} is isolated because of ${why}. It votes, but serves no clients. Run "countersign status".`
  const isolated = noticeFor('node.isolated', { index, at, text })
  if (released === undefined) return isolated
  const again = `The node ${node} serves clients again. It was isolated because of ${why}.`
  return [...isolated, ...noticeFor('node.released', { ...released, text: again })]
}

/** Skips the first stage, which is the activation and has its own notice. */
function ofStages(
  reads: ConfigReads,
  { changeId, title, rollout }: LiveChange,
  scan: NoticeScan,
): readonly Notice[] {
  const { moves = [], stages = [] } = rollout ?? {}
  return moves.slice(1).flatMap(({ stage, index, at }) => {
    const place = `stage ${stage + 1} of ${stages.length}`
    const now = stage === stages.length - 1 ? 'everybody' : place
    return noticeOf(reads, scan, {
      type: 'rollout.moved',
      index,
      key: `${changeId}-${stage}`,
      at,
      text: `${named(changeId, title)} has reached ${now}.`,
      data: () => ({ changeId, title, stage, stages: stages.length }),
    })
  })
}

function ofPause(
  reads: ConfigReads,
  { changeId, title, stage, stages }: RunningRollout,
  scan: NoticeScan,
): readonly Notice[] {
  const { paused, moves = [] } = reads.change(changeId)?.rollout ?? {}
  if (paused === undefined) return []
  const { at, by, emergency } = paused
  const why =
    emergency === undefined ? `by ${by.join(', ')}` : 'because an emergency change overwrote it'
  return noticeOf(reads, scan, {
    // A rollout may be paused twice at the same stage, so the key has the time.
    type: 'rollout.paused',
    index: moves.at(-1)?.index ?? 0,
    key: `${changeId}-${at}`,
    at,
    data: () => ({ changeId, title, stage, stages }),
    text: `${named(changeId, title)} is paused ${why}. It reaches no more readers until it is resumed.`,
  })
}

function ofMissingReports(
  reads: ConfigReads,
  { changeId, title, stage, stages, until = Infinity }: RunningRollout,
  scan: NoticeScan,
): readonly Notice[] {
  const at = until + reportsPatienceMs
  if (at > scan.nowMs || at < scan.nowMs - noticeLifeMs) return []
  const change = reads.change(changeId)
  const holds = change?.explanation.blocked ?? []
  if (!holds.some(({ details }) => details?.['waitsFor'] === 'reports')) return []
  return noticeOf(reads, scan, {
    type: 'rollout.overdue',
    index: change?.rollout?.moves.at(-1)?.index ?? 0,
    key: `${changeId}-${stage}`,
    at,
    data: () => ({ changeId, title, stage, stages }),
    text: `${named(changeId, title)} still waits for reports of units in stage ${stage + 1} of ${stages}. Run "countersign show ${shortId(changeId)}" to see which.`,
  })
}

/** Endings that no person decided. A withdrawal needs no notice. */
const endings: Readonly<Partial<Record<ChangeState, string>>> = {
  EXPIRED: 'has expired. Propose it again if it is still needed.',
  STALE: 'cannot take effect, because somebody changed one of its values first. Propose it again.',
  VOIDED: 'cannot take effect, because people or policies have changed. Propose it again.',
}

/** Builds the notices (approved, active, rejected, expiring, closed) for the newest and recently updated changes. */
function changeNotices(reads: ConfigReads, scan: NoticeScan): readonly Notice[] {
  const latest = reads.changes({ limit: scannedMax })
  const open = reads.changes({ states: openStates, limit: scannedMax })
  const summaries = new Map([...latest, ...open].map((change) => [change.changeId, change]))
  const older = [...scan.touched].flatMap((changeId) =>
    summaries.has(changeId) ? [] : (reads.change(changeId) ?? []),
  )
  return [...summaries.values(), ...older].flatMap((change) => ofChange(reads, change, scan))
}

interface Step {
  readonly type: NoticeType
  /** Undefined if the step has not happened. */
  readonly at: number | undefined
  readonly text: string | (() => string)
  readonly data?: NoticeDraft['data']
}

function ofChange(reads: ConfigReads, change: ChangeSummary, scan: NoticeScan): readonly Notice[] {
  const { changeId, title, author, sponsor, revision, openedIndex, paths } = change
  const key = `${changeId}-${revision}`
  return stepsOf(reads, change, scan.nowMs).flatMap(({ type, at, text, data }) => {
    if (at === undefined) return []
    return noticeOf(reads, scan, {
      type,
      at,
      text,
      key,
      index: openedIndex,
      data: () => ({
        changeId,
        title,
        revision,
        author,
        sponsor: sponsor ?? null,
        paths: paths.slice(0, pathsListedMax),
        ...data?.(),
      }),
    })
  })
}

function stepsOf(reads: ConfigReads, change: ChangeSummary, nowMs: number): readonly Step[] {
  const { changeId, title, state, activatedIndex } = change
  const milestones = reads.milestones(changeId)
  const { approvedAt, activatedAt, closedAt } = milestones
  const what = named(changeId, title)
  const from = (word: 'approve' | 'reject'): string[] => peopleWho(word, reads.change(changeId))
  const ending = endings[state]
  return [
    {
      type: 'change.approved',
      at: approvedAt,
      text: () => `${what} has all approvals it needs, from ${from('approve').join(', ')}.`,
      data: () => ({ approvedBy: from('approve') }),
    },
    {
      type: 'change.active',
      at: activatedAt,
      text: `${what} is active.`,
      data: () => ({ activatedIndex: activatedIndex ?? 0 }),
    },
    {
      type: 'change.rejected',
      at: state === 'REJECTED' ? closedAt : undefined,
      text: () =>
        `${what} was rejected by ${from('reject').join(', ')}. Run "countersign show ${shortId(changeId)}" to see the reason.`,
      data: () => ({ rejectedBy: from('reject') }),
    },
    {
      type: 'change.closed',
      at: ending === undefined ? undefined : closedAt,
      text: `${what} ${ending ?? ''}`,
      data: () => ({ state }),
    },
    expiryOf(reads, change, { ...milestones, nowMs }),
    ...checkStepsOf(change, { ...milestones, nowMs }),
  ]
}

/** These name the checks and leave out their texts, which may quote values. */
function checkStepsOf(
  { changeId, title, checks = [] }: ChangeSummary,
  { checkFailedAt, waitsForCheckSince = Infinity, nowMs }: Milestones & { readonly nowMs: number },
): readonly Step[] {
  const namesIn = (...states: readonly CheckState[]): string[] => [
    ...new Set(checks.filter(({ state }) => states.includes(state)).map(({ name }) => name)),
  ]
  const [failed, pending] = [namesIn('failed'), namesIn('missing', 'outdated')]
  const overdueAt = waitsForCheckSince + checkPatienceMs
  return [
    {
      type: 'check.failed',
      at: checkFailedAt,
      text: () =>
        `${named(changeId, title)} has failed these checks: ${failed.join(', ')}. Run "countersign show ${shortId(changeId)}" to see why.`,
      data: () => ({ checks: failed }),
    },
    {
      type: 'check.overdue',
      at: overdueAt <= nowMs ? overdueAt : undefined,
      text: () =>
        `${named(changeId, title)} is approved, and still waits for these checks: ${pending.join(', ')}. See whether their services are running.`,
      data: () => ({ checks: pending }),
    },
  ]
}

/** The notice is due when a quarter of the change's lifetime is left, but at most a day before it expires. */
function expiryOf(
  reads: ConfigReads,
  { changeId, title, openedAt }: ChangeSummary,
  { approvedAt, expiresAt = Infinity, nowMs }: Milestones & { readonly nowMs: number },
): Step {
  const at = expiresAt - Math.min(expiryNoticeMsMax, (expiresAt - (approvedAt ?? openedAt)) / 4)
  const time = (): string => new Date(expiresAt).toISOString()
  const unless = approvedAt === undefined ? 'it is approved' : 'it takes effect'
  return {
    type: 'change.expiring',
    at: at <= nowMs ? Math.round(at) : undefined,
    text: () => `${named(changeId, title)} expires at ${time()} unless ${unless}.`,
    data: () => ({
      expiresAt: time(),
      people: candidatesOf(reads.change(changeId)?.explanation),
    }),
  }
}

/** Returns the people whose last decision on the current revision is `word`. */
function peopleWho(word: 'approve' | 'reject', change: ChangeView | undefined): string[] {
  const those = change?.decisions.filter(({ revision }) => revision === change.revision) ?? []
  const latest = new Map(those.map(({ person, decision }) => [person, decision]))
  return [...latest].flatMap(([person, decision]) => (decision === word ? [person] : []))
}

export type NoticeType = WebhookEvent

export interface Notice {
  /** Derived from the event, so it is the same on every node and in every attempt. */
  readonly id: string
  readonly type: NoticeType
  /** Log time. */
  readonly at: number
  /** The JSON payload. */
  readonly body: string
}

interface NoticeScan {
  readonly nowMs: number
  /** True if the notice still has to be sent. Other notices are not built. */
  readonly isNew: (id: string, type: NoticeType) => boolean
  /** Recently updated changes. The set may be incomplete. */
  readonly touched: ReadonlySet<string>
}

function named(changeId: string, title: string): string {
  return `The change ${shortId(changeId)} "${title}"`
}

function candidatesOf(explanation: ChangeView['explanation'] | undefined): string[] {
  const required = explanation?.seats ?? []
  return [...new Set(required.flatMap(({ candidates }) => candidates))].sort()
}

interface NoticeDraft {
  readonly type: NoticeType
  /** Index of the entry that caused the event, or that opened the change. */
  readonly index: number
  /** Distinguishes the events of one entry. */
  readonly key: string
  /** Log time. */
  readonly at: number
  /** A sentence for human readers. */
  readonly text: string | (() => string)
  readonly data: () => Readonly<Record<string, Json>>
}

function noticeOf(
  reads: ConfigReads,
  { nowMs, isNew }: NoticeScan,
  draft: NoticeDraft,
): readonly Notice[] {
  const { type, index, key, at, text, data } = draft
  if (at < nowMs - noticeLifeMs) return []
  const { clusterId, clusterName } = reads.status()
  // Dots separate the parts of the signed text, so the id must have none.
  const id = [clusterId.slice(0, 16), index, key, type.replace('.', '-')].join('-')
  if (!isNew(id, type)) return []
  const body = JSON.stringify({
    type,
    timestamp: new Date(at).toISOString(),
    text: typeof text === 'string' ? text : text(),
    data: { clusterId, clusterName, index, ...data() },
  })
  return [{ id, type, at, body }]
}
