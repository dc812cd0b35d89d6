/** Decides about all recent changes of one service, since one of them may explain what the others cannot. */
import type { Hex16, Ms } from '../../../core/approval/index.js'
import { recoveredWithinMs, reportedWithinMs } from '../accidents.js'
import { provenMs } from '../services.js'
import { isEvidence } from '../stage-evidence.js'
import { isReached } from '../replica-progress.js'
import type { VerdictKind } from '../types.js'
import type { ComparisonSymptom } from './comparison.js'
import {
  decideAfterRollback,
  decideVerdict,
  isDecisive,
  readRequests,
  type VerdictContext,
} from './decide.js'
import { ServiceComparisons, type ComparisonCandidate } from './service-comparisons.js'
import type { ServiceSurvey, SurveySight, ReplicaSurvey } from './survey.js'
import { hadRunWell } from './health.js'
import { countAfterRollback, type VerdictTableRow } from './table.js'

/** One change, as one service has it. */
export interface VerdictEntry extends ServiceSurvey, Pick<VerdictContext, 'protection'> {
  readonly survey: ReplicaSurvey
}

/** Its `requests` are set only if the verdict rests on them. */
export interface VerdictFinding extends VerdictEntry {
  readonly kind: VerdictKind
  /** True if the replicas can compare. If not, a failure that lasts is enough for a rollback. */
  readonly canCompare: boolean
  /** `closed`: the stage must select no further replica. `failing`: it should try the change on one that fails. */
  readonly selection: 'usual' | 'closed' | 'failing'
}

interface Past {
  /** When the whole service last seemed to fail for one reason. */
  outageAt: Ms
  /** Since when only the replicas without the change have been failing. */
  forwardSince: Ms | undefined
}

const openKinds: readonly VerdictKind[] = ['untested', 'unknown', 'lasting']
const testedKinds: readonly VerdictKind[] = ['cleared', 'restarted']

export class ServiceVerdicts {
  readonly comparisons = new ServiceComparisons()
  readonly #past = new Map<Hex16, Past>()

  /** The entries are in the order of their activation. */
  decide(entries: readonly VerdictEntry[], sight: SurveySight): readonly VerdictFinding[] {
    const { nowMs } = sight
    const testable: ComparisonCandidate[] = []
    for (const entry of entries) {
      const candidate = candidateOf(entry)
      this.comparisons.noteOffers(candidate)
      if (isTestable(entry)) testable.push(candidate)
      else this.comparisons.drop(candidate.changeId)
    }
    this.comparisons.observe(testable, nowMs)
    const findings = entries.map((entry) => this.#decideOne(entry, sight))
    if (findings.some(({ kind }) => isDecisive(kind) || kind === 'early')) {
      return findings.map((one) =>
        one.kind === 'lasting' || one.kind === 'untested' ? { ...one, kind: 'unknown' } : one,
      )
    }
    const suspects = findings.filter((one) => this.#needsTest(one, sight))
    const failing = suspects.filter(({ requests }) => requests === undefined)
    if (failing.length > 0) this.comparisons.orderOneOf(failing.map(candidateOf), 'failure', nowMs)
    else this.comparisons.orderOneOf(suspects.map(candidateOf), 'requests', nowMs)
    return findings
  }

  /** Forgets all other changes. */
  keep(changeIds: ReadonlySet<Hex16>): void {
    for (const id of this.#past.keys()) if (!changeIds.has(id)) this.#past.delete(id)
    this.comparisons.keep(changeIds)
  }

  #decideOne(entry: VerdictEntry, sight: SurveySight): VerdictFinding {
    const { row, survey, replicas, requests } = entry
    const { changeId, reach } = survey.change
    const { nowMs } = sight
    if (reach.change.rolledBackAt !== undefined) {
      const counted = { ...row, ...countAfterRollback(replicas, reach.change.rolledBackAt) }
      const kind = decideAfterRollback(counted)
      return {
        ...entry,
        row: counted,
        requests: undefined,
        kind,
        canCompare: false,
        selection: 'usual',
      }
    }
    const past = this.#past.get(changeId) ?? { outageAt: -Infinity, forwardSince: undefined }
    this.#past.set(changeId, past)
    const stateOf = (symptom: ComparisonSymptom, harmedAt: Ms): VerdictContext['comparison'] =>
      entry.protection === 'none' && mayHaveRunWithout(entry, sight)
        ? this.comparisons.stateOf(changeId, symptom, harmedAt, nowMs)
        : 'none'
    const comparison = stateOf('failure', row.harmedAt)
    const canCompare = comparison !== 'none'
    const kind = decideVerdict(row, {
      ...entry,
      nowMs,
      comparison,
      isNewcomer: entry.isNewcomer && !canCompare,
      outageAt: past.outageAt,
      healthyAnywhere: survey.healthyAnywhere,
      hasOtherSuspect: entry.suspects.length > 0,
    })
    if (isOutage(kind, row)) past.outageAt = nowMs
    past.forwardSince = kind === 'forward' ? (past.forwardSince ?? nowMs) : undefined
    // An outage may reach the replicas with the change last, or leave them first.
    const isEarly = nowMs < (past.forwardSince ?? -Infinity) + reportedWithinMs
    const selection = selectionAfter(kind, row, past, nowMs)
    if (requests !== undefined) {
      const ofRequests = stateOf('requests', requests.since ?? nowMs)
      const byRequests = readRequests(requests, kind, { ...entry, comparison: ofRequests })
      if (byRequests !== undefined && (comparison !== 'running' || isDecisive(byRequests)))
        return { ...entry, kind: byRequests, canCompare: ofRequests !== 'none', selection }
    }
    return { ...entry, requests: undefined, kind: isEarly ? 'early' : kind, canCompare, selection }
  }

  #needsTest(finding: VerdictFinding, sight: SurveySight): boolean {
    const { kind, row, survey, replicas } = finding
    if (!isTestable(finding) || !mayHaveRunWithout(finding, sight)) return false
    // These replicas still serve, so an outcome holds for as long as the same harm lasts.
    if (finding.requests !== undefined) return kind === 'untested'
    // A replica that was healthy until it took the change may have another reason to fail than the others.
    if (kind === 'alike') return row.harm !== 'none' && !hadRunWell(replicas, row.harmedAt)
    const { outageAt = -Infinity } = this.#past.get(survey.change.changeId) ?? {}
    const mayRecover =
      row.without.healthy > 0 && !row.hasCommonCause && sight.nowMs < outageAt + provenMs
    return !mayRecover && (openKinds.includes(kind) || testedKinds.includes(kind))
  }
}

const isTestable = ({ survey, protection }: VerdictEntry): boolean =>
  survey.obstacle === undefined && protection === 'none'

/** A node that started after the change has not seen what came before it. */
const mayHaveRunWithout = (
  { row, isNewcomer, survey }: VerdictEntry,
  { listensSince }: SurveySight,
): boolean =>
  ((row.hasRunWithout || row.failed.length === 0) && !isNewcomer) || survey.change.at < listensSince

function candidateOf({ survey, replicas, row, requests }: VerdictEntry): ComparisonCandidate {
  const { changeId, until = Infinity } = survey.change
  // A replica that failed before the change could show nothing, so those that have failed since make the attempts.
  const isTelling = row.isLatest ? isEvidence : isReached
  const present = replicas.filter((one) => isTelling(one) && !one.unit.isReplaced)
  return {
    changeId,
    until,
    replicas: present.map(({ unit }) => unit),
    raisedSince: requests?.since,
  }
}

function isOutage(kind: VerdictKind, row: VerdictTableRow): boolean {
  if (kind === 'alike' || (row.hasCommonCause && row.isLatest)) return true
  const isUnexplained = [...openKinds, ...testedKinds, 'comparing'].includes(kind)
  return isUnexplained && row.isLatest && row.without.healthy === 0
}

function selectionAfter(
  kind: VerdictKind,
  row: VerdictTableRow,
  past: Past,
  nowMs: Ms,
): VerdictFinding['selection'] {
  if (past.forwardSince !== undefined) {
    const isCertain =
      nowMs >= Math.max(past.forwardSince + provenMs, past.outageAt + recoveredWithinMs)
    return isCertain ? 'failing' : 'usual'
  }
  // A replica that fails with the earlier values too cannot try a change, so the stage needs another.
  if (kind === 'cleared' || row.with.healthy > 0) return 'usual'
  const isSuspect = row.harmedAt <= past.outageAt || kind === 'comparing'
  return isSuspect && row.with.failing > 0 && row.failed.some(({ unit }) => !unit.isReplaced)
    ? 'closed'
    : 'usual'
}
