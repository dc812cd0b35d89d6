/** Conditions that are normal for a moment, as after a start, and need an operator if they last. */
import { shortId } from '../../../base/short-id.js'
import type { WarningKind } from '../../../domain/cluster-health/index.js'
import type { NodeStatus, WebhookFacts } from '../../node/ports/index.js'
import type { NodeWarning } from '../../../domain/queries/index.js'
import type { CourierFacts } from './couriers.js'

export interface WarningFacts {
  readonly status: NodeStatus
  readonly webhooks: readonly WebhookFacts[]
  readonly logLinesLost: number
  readonly couriers?: readonly CourierFacts[]
}

type Condition = readonly [kind: WarningKind, subject: string, afterMs: number]

// These follow the rules in cluster/monitoring/alerts.yml.
const minute = 60_000
const cosignedMsMax = 5 * minute
const lagMax = 1000
const warningsMax = 50

export class LastingWarnings {
  current: readonly NodeWarning[] = []
  #since = new Map<string, number>()
  readonly #counters = new Map<string, { readonly count: number; readonly roseAtMs: number }>()

  /** `nowMs` is from a steady clock. */
  update(facts: WarningFacts, nowMs: number): void {
    const since = new Map<string, number>()
    const due: NodeWarning[] = []
    for (const [kind, subject, afterMs] of [
      ...this.#losses(facts, nowMs),
      ...conditionsIn(facts.status),
      ...conditionsOfCouriers(facts),
    ]) {
      const key = `${kind} ${subject}`
      const beganMs = this.#since.get(key) ?? nowMs
      since.set(key, beganMs)
      if (nowMs - beganMs >= afterMs) due.push({ kind, subject })
    }
    this.#since = since
    this.current = due.slice(0, warningsMax)
  }

  *#losses({ status, webhooks, logLinesLost }: WarningFacts, nowMs: number): Generator<Condition> {
    const hasRisen = (key: string, count: number, withinMs: number): boolean => {
      if (count > (this.#counters.get(key)?.count ?? 0))
        this.#counters.set(key, { count, roseAtMs: nowMs })
      return nowMs - (this.#counters.get(key)?.roseAtMs ?? -Infinity) < withinMs
    }
    for (const [at, { name, givenUp, isGone }] of webhooks.entries()) {
      if (hasRisen(`webhook ${at}`, givenUp, 60 * minute) || isGone) yield ['webhook', name, 0]
    }
    if (hasRisen('log', logLinesLost, 10 * minute)) yield ['log-lines-lost', status.nodeId, 0]
  }
}

function* conditionsIn({
  nodeId,
  ready,
  raft,
  audit,
  witnesses,
  machine,
}: NodeStatus): Generator<Condition> {
  for (const { name, alarm } of witnesses) if (alarm !== null) yield ['witness-alarm', name, 0]
  // A node that is cut off has old facts, and the verdict names it already.
  if (!ready) return
  if (audit !== null && isOld(audit.certified)) yield ['not-certified', '', 2 * minute]
  if (audit?.missing) yield ['audit-incomplete', nodeId, 10 * minute]
  if (raft.role === 'leader') {
    for (const { name, cosigned, problem } of witnesses)
      if (isOld(cosigned) || problem !== null) yield ['witness-silent', name, 2 * minute]
    for (const { id, matchIndex } of raft.peers) {
      if (raft.lastIndex - matchIndex > lagMax) yield ['lagging', id, 3 * minute]
    }
  }
  for (const { changeId, state } of machine.unratified) {
    if (state === 'overdue') yield ['emergency-overdue', shortId(changeId), 0]
  }
  for (const { changeId, state } of machine.rollouts) {
    if (state === 'held') yield ['rollout-held', shortId(changeId), 30 * minute]
  }
}

function* conditionsOfCouriers({ status, couriers = [] }: WarningFacts): Generator<Condition> {
  // A node that is not ready takes no reports.
  if (!status.ready) return
  for (const { source, state, lacksSecret } of couriers) {
    if (lacksSecret) yield ['secret-missing', source, 0]
    if (state === 'silent') yield ['courier-silent', source, 5 * minute]
    if (state === 'stuck') yield ['courier-stuck', source, 15 * minute]
  }
}

function isOld(cosigned: { readonly ageMs: number | null } | null): boolean {
  return cosigned === null || (cosigned.ageMs ?? 0) > cosignedMsMax
}
