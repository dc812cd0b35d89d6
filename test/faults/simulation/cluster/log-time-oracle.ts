/**
 * Log time against the true time, which only the simulation knows. The smallest stamp of a majority
 * is no later than what one of any majority may believe: so as long as most clocks are right, or have
 * been wrong for a short time, log time is ahead by no more than a moment.
 */
import type { NodeId } from '../../../../src/raft/index.js'
import { majorityOf } from '../../../../src/raft/majority.js'
import { OracleViolation } from '../oracles.js'

/** A machine as far as its clock goes. */
export interface TimedMachine {
  readonly id: NodeId
  readonly clock: { greatestBelievableMs(): number }
}

/** Log time of one node, before and after something. */
export interface LogTimes {
  /** Whose, as observers call it. */
  readonly name: string
  readonly index: number
  readonly beforeMs: number
  readonly afterMs: number
  /** People have set it back: nothing else may. */
  readonly isSetBack: boolean
}

export class LogTimeOracle {
  private readonly machines: () => readonly TimedMachine[]

  constructor(machines: () => readonly TimedMachine[]) {
    this.machines = machines
  }

  /** An entry was applied. `voters`: of the state before it, whose stamps it may carry. */
  applied(times: LogTimes, voters: readonly NodeId[]): void {
    neverBack(times)
    if (times.afterMs <= times.beforeMs) return
    const believable = this.machines()
      .filter(({ id }) => voters.includes(id))
      .map(({ clock }) => clock.greatestBelievableMs())
      .sort((one, other) => other - one)
    const greatestMs = believable[majorityOf(voters.length) - 1] ?? Number.MAX_SAFE_INTEGER
    if (times.afterMs <= greatestMs) return
    throw new OracleViolation('log time is never ahead of what a majority may believe', {
      ...times,
      greatestMs,
      voters,
    })
  }

  /** The whole state was replaced: its entries were judged where they were applied. */
  replaced(times: LogTimes): void {
    neverBack(times)
  }
}

function neverBack(times: LogTimes): void {
  if (times.afterMs >= times.beforeMs || times.isSetBack) return
  throw new OracleViolation('log time never goes back', { ...times })
}
