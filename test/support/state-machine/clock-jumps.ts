/** Clocks that run ahead for a while, and people who set log time back. */
import type { Command } from '../../../src/core/state-machine/index.js'
import type { AuditHarness } from './audit-harness.js'
import { approvers, stagedHarness } from './staged-changes.js'
import { day, minute, type Proposed } from './harness.js'

export const clockLevel = 9
export const year = 365 * day

export const aheadHarness = (): AuditHarness => stagedHarness(clockLevel)

/** Advances the clocks of a majority by `ms`, and log time with them. */
export function jump(harness: AuditHarness, ms: number): void {
  harness.tick(ms)
}

/** Resets the clocks to `now`, and has people set log time back to it. */
export function setBack(harness: AuditHarness, now: number): Proposed {
  harness.now = now
  const proposed = harness.propose({ by: 'alice', set: { '/sys/cluster/clock': now } })
  for (const by of approvers) harness.approve(by, proposed.changeId)
  return proposed
}

/** Returns every signed message in the log. */
export function signedBefore(
  harness: AuditHarness,
): readonly Extract<Command, { kind: 'submit' }>[] {
  return harness.log.flatMap((command) => (command?.kind === 'submit' ? [command] : []))
}

/** Jumps a year ahead and back, with one of everything that depends on time in between. */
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
