/** A world whose clocks were ahead for a while, and whose people set log time back. */
import type { Command } from '../../../src/state-machine/index.js'
import type { AuditHarness } from './audit-harness.js'
import { approvers, stagedHarness } from './staged-changes.js'
import { day, minute, type Proposed } from './harness.js'

export const clockLevel = 9
export const year = 365 * day

export const aheadHarness = (): AuditHarness => stagedHarness(clockLevel)

/** The clocks of a majority are so much ahead, and a Tick takes it over. */
export function jump(harness: AuditHarness, ms: number): void {
  harness.tick(ms)
}

/** The clocks are right again, and people set log time back to what they show. */
export function setBack(harness: AuditHarness, now: number): Proposed {
  harness.now = now
  const proposed = harness.propose({ by: 'alice', set: { '/sys/cluster/clock': now } })
  for (const by of approvers) harness.approve(by, proposed.changeId)
  return proposed
}

/** Everything that anybody has signed so far. */
export function signedBefore(
  harness: AuditHarness,
): readonly Extract<Command, { kind: 'submit' }>[] {
  return harness.log.flatMap((command) => (command?.kind === 'submit' ? [command] : []))
}

/** The story of a jump by a year and of the way back, with something of everything that waits for time. */
export function clockStory(harness: AuditHarness): void {
  const right = harness.now
  const waiting = harness.propose({ by: 'alice', set: { '/prod/waits': 1 } })
  harness.propose({ by: 'bob', set: { '/nowhere/x': 1 } })
  jump(harness, year)
  const ahead = harness.propose({ by: 'alice', set: { '/prod/ahead': 1 } })
  harness.approve('bob', waiting.changeId)
  harness.approve('bob', ahead.changeId)
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/b': 3 } }, approvers)
  harness.tick(minute)
  setBack(harness, right + 10 * minute)
  harness.approve('carol', ahead.changeId)
  harness.tick(minute)
  harness.tick(20 * minute)
  harness.carry({ by: 'alice', set: { '/prod/b': 4 } }, approvers)
  harness.tick(day)
}
