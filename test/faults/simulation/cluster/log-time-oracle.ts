/**
 * Checks log time against true time, which only the simulation knows. The smallest stamp of a majority cannot be later
 * than a time that a majority of clocks may accept. So while most clocks are right, or wrong only briefly, log time is
 * at most slightly ahead.
 */
import type { NodeId } from '../../../../src/core/raft/index.js'
import { majorityOf } from '../../../../src/core/raft/majority.js'
import { OracleViolation } from '../oracles.js'

/** The part of a server that this oracle needs. */
export interface TimedMachine {
  readonly id: NodeId
  readonly clock: { latestAcceptableMs(): number }
}

/** The log time of one node, before and after an entry or a snapshot. */
export interface LogTimes {
  /** The node's name in reports. */
  readonly name: string
  readonly index: number
  readonly beforeMs: number
  readonly afterMs: number
  /** True if an approved change set the time back. Nothing else may. */
  readonly isSetBack: boolean
}

export class LogTimeOracle {
  private readonly machines: () => readonly TimedMachine[]

  constructor(machines: () => readonly TimedMachine[]) {
    this.machines = machines
  }

  /** Checks an applied entry. `voters` are those before the entry, whose stamps it may carry. */
  applied(times: LogTimes, voters: readonly NodeId[]): void {
    neverBack(times)
    if (times.afterMs <= times.beforeMs) return
    const acceptable = this.machines()
      .filter(({ id }) => voters.includes(id))
      .map(({ clock }) => clock.latestAcceptableMs())
      .sort((one, other) => other - one)
    const greatestMs = acceptable[majorityOf(voters.length) - 1] ?? Number.MAX_SAFE_INTEGER
    if (times.afterMs <= greatestMs) return
    throw new OracleViolation('log time is never ahead of what a majority may believe', {
      ...times,
      greatestMs,
      voters,
    })
  }

  /** Checks a restored snapshot. Its entries were already checked on the nodes that applied them. */
  replaced(times: LogTimes): void {
    neverBack(times)
  }
}

function neverBack(times: LogTimes): void {
  if (times.afterMs >= times.beforeMs || times.isSetBack) return
  throw new OracleViolation('log time never goes back', { ...times })
}
