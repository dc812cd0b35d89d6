/** A world whose clocks were ahead for a while, and whose people set log time back. */
import type { Command } from '../../../src/state-machine/index.js'
import type { AuditedWorld } from './audit-harness.js'
import { approvers, stagedWorld } from './staged-changes.js'
import { day, minute, type Proposed } from './harness.js'

export const clockLevel = 9
export const year = 365 * day

export const aheadWorld = (): AuditedWorld => stagedWorld(clockLevel)

/** The clocks of a majority are so much ahead, and a Tick takes it over. */
export function jump(world: AuditedWorld, ms: number): void {
  world.tick(ms)
}

/** The clocks are right again, and people set log time back to what they show. */
export function setBack(world: AuditedWorld, now: number): Proposed {
  world.now = now
  const proposed = world.propose({ by: 'alice', set: { '/sys/cluster/clock': now } })
  for (const by of approvers) world.approve(by, proposed.changeId)
  return proposed
}

/** Everything that anybody has signed so far. */
export function signedBefore(world: AuditedWorld): readonly Extract<Command, { kind: 'submit' }>[] {
  return world.log.flatMap((command) => (command?.kind === 'submit' ? [command] : []))
}

/** The story of a jump by a year and of the way back, with something of everything that waits for time. */
export function clockStory(world: AuditedWorld): void {
  const right = world.now
  const waiting = world.propose({ by: 'alice', set: { '/prod/waits': 1 } })
  world.propose({ by: 'bob', set: { '/nowhere/x': 1 } })
  jump(world, year)
  const ahead = world.propose({ by: 'alice', set: { '/prod/ahead': 1 } })
  world.approve('bob', waiting.changeId)
  world.approve('bob', ahead.changeId)
  world.tick(minute)
  world.carry({ by: 'alice', set: { '/prod/b': 3 } }, approvers)
  world.tick(minute)
  setBack(world, right + 10 * minute)
  world.approve('carol', ahead.changeId)
  world.tick(minute)
  world.tick(20 * minute)
  world.carry({ by: 'alice', set: { '/prod/b': 4 } }, approvers)
  world.tick(day)
}
