/** Applies the rules of evidence to each service of a change, and remembers why failures did not count. */
import type { Ms } from '../../../core/approval/index.js'
import { filterInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import { maxOf } from '../../../base/lists.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import {
  allOf,
  countsAgainst,
  findingOf,
  firstHarmOf,
  hadRunWell,
  isLost,
  isFailing,
  isHealthyWith,
  isOutweighed,
  recoveredWithinMs,
  unitForgottenAfterMs,
  reportedServiceOf,
  serviceOf,
  type Documents,
  type Doubt,
  type Failure,
  type Finding,
  type History,
  type OutsideCause,
  type Reach,
  type Register,
  type Reporters,
  type Standing,
} from '../../../domain/rollouts/index.js'
import type { RecentChange } from './recent-changes.js'

/** How long the failure of one unrelated service holds a stage. */
const strangerMsMax = 120_000

export interface Circumstances {
  readonly nowMs: Ms
  readonly history: History
  readonly reads: Documents
  readonly outsideCauses: ReadonlyMap<string, OutsideCause>
}

/** One change's doubts. */
export class Doubts {
  /** Why the latest failures were not counted. */
  current: readonly Doubt[] = []
  /** For each service, the last doubt that outlasts the reports on which it rests. */
  readonly #earlier = new Map<string, { readonly doubt: Doubt; readonly atMs: Ms }>()
  /** True for a secret, a choice or an emergency that has run well. People may know that the old values are worse. */
  #isBeyondReports = false

  add(kind: Doubt['kind']): void {
    this.current = [...this.current, { kind, changeIds: [] }]
  }

  /** Returns the failure without the services that have no evidence, or null if none is left. */
  *weigh(
    { reach, isUrgent = false }: Pick<RecentChange, 'reach' | 'isUrgent'>,
    failure: Failure | null,
    reporters: Reporters,
    circumstances: Circumstances,
  ): Steps<Failure | null> {
    const { nowMs, history, outsideCauses } = circumstances
    for (const [key, { atMs }] of this.#earlier)
      if (nowMs > atMs + 2 * unitForgottenAfterMs) this.#earlier.delete(key)
    const readers = yield* filterInSteps(allOf(reporters), ({ state }) => state !== 'elsewhere')
    // Units that are too few for a rollback are looked at too, because people want to know of them.
    const suspected = yield* filterInSteps(readers, (one) => countsAgainst(one, history))
    this.current = []
    if (suspected.length === 0) return null
    const keyOf = ({ unit }: Standing): string => serviceOf(unit)
    const services = yield* groupInSteps(readers, keyOf)
    const doubts: Doubt[] = []
    const certain = new Set<string>()
    const { moves, stages } = reach.change.delivery
    const isLastStage = moves.length >= (stages?.length ?? 1)
    const isTrusted = isUrgent || (yield* setsSecret(reach, circumstances))
    const failures = yield* groupInSteps(suspected, keyOf)
    this.#isBeyondReports ||=
      isTrusted && hadRunWell(readers, maxOf(Array.from(failures.values(), firstHarmOf)))
    if (this.#isBeyondReports) {
      this.add('trusted')
      return null
    }
    const { length: healthyAnywhere } = yield* filterInSteps(readers, isHealthyWith)
    const running = yield* filterInSteps(services, ([, own]) =>
      own.some(({ unit }) => unit.revision > 0 && !isFailing(unit)),
    )
    for (const [key, failed] of failures) {
      const cause = failed[0] && outsideCauses.get(reportedServiceOf(failed[0].unit))
      const others = (cause?.changes ?? []).filter((one) => one !== reach)
      const changeIds = others.map(({ change }) => change.delivery.changeId)
      const otherCause =
        others.length > 0 ? 'later-change' : cause?.isCalleeDown ? 'callee' : undefined
      const service = services.get(key) ?? []
      const kind = findingOf({
        service,
        failed,
        healthyAnywhere,
        isShared: running.some(([other]) => other !== key),
        isLastStage,
        isTrusted,
        otherCause,
        history,
        nowMs,
      })
      const isDoubt = kind !== 'sudden' && kind !== 'lasting' && kind !== 'early'
      if (isDoubt && kind !== 'few' && kind !== 'new')
        this.#earlier.set(key, { doubt: { kind, changeIds }, atMs: nowMs })
      const doubt = isDoubt ? { kind, changeIds } : this.#remainingDoubt(key, kind, failed)
      if (doubt !== undefined) doubts.push(doubt)
      else if (kind !== 'early') certain.add(key)
      yield 0
    }
    this.current = doubts
    const failed = yield* filterInSteps(failure?.failed ?? [], (one) => certain.has(keyOf(one)))
    return failure === null || failed.length === 0 ? null : { ...failure, failed }
  }

  /** When a shared cause is gone, only a unit that fails much longer than the others does worse than they. */
  #remainingDoubt(key: string, finding: Finding, failed: readonly Standing[]): Doubt | undefined {
    const { doubt, atMs = -Infinity } = this.#earlier.get(key) ?? {}
    if (doubt?.kind === 'brief' && finding === 'lasting') return undefined
    const isRecovering = failed.every(({ unit }) => unit.heardAt <= atMs + recoveredWithinMs)
    return firstHarmOf(failed) <= atMs && isRecovering ? doubt : undefined
  }
}

function* setsSecret({ change }: Reach, { reads }: Circumstances): Steps<boolean> {
  for (const path of change.paths) {
    if ((yield* paced(() => reads.get(path, 'tree')))?.content.kind === 'sealed') return true
    yield 0
  }
  return false
}

/** Returns the services that do not read the change, and of which half have failed since just after it went out. */
export function callersHarmedBy(
  reach: Reach,
  { outsideCauses }: Pick<Circumstances, 'outsideCauses'>,
): readonly OutsideCause[] {
  return [...outsideCauses.values()].filter(
    ({ failed, units, changes }) =>
      changes.includes(reach) &&
      2 * failed.filter((one) => !isLost(one)).length >= units &&
      !failed.some((one) => reach.isReadBy(one)),
  )
}

/** One service that no document connects with the change holds its stage only long enough for people to pause it. */
export function* isDelayedBy(
  callers: readonly OutsideCause[],
  reach: Reach,
  reporters: Reporters,
  { nowMs, reads }: { readonly nowMs: Ms; readonly reads: Register },
): Steps<boolean> {
  if (callers.some(({ called, since }) => called.includes(reach) || nowMs < since + strangerMsMax))
    return true
  return callers.length > 0 && !(yield* isOutweighed(failedOf(callers), reach, reporters, reads))
}

function failedOf(callers: readonly OutsideCause[]): readonly Standing[] {
  return allOf(
    callers.map(({ failed }) =>
      failed.map((unit) => ({ unit, at: undefined, state: unit.problem?.kind ?? 'failing' })),
    ),
  )
}
