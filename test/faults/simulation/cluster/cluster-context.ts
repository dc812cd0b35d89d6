/** What all simulated servers share. */
import type { Logger } from 'pino'
import type { Verify } from '../../../../src/core/signing/index.js'
import type { EventDigest } from '../digest.js'
import type { Oracles } from '../oracles.js'
import type { Schedule } from '../schedule.js'
import type { Ledger } from './ledger.js'
import type { Links } from './links.js'
import type { LogTimeOracle } from './log-time-oracle.js'
import type { AuditOracle } from './audit-oracle.js'
import type { ClusterOptions } from './options.js'
import type { InitialCluster } from './people.js'
import type { RarePaths } from './rare-paths.js'

export interface ClusterContext {
  readonly options: ClusterOptions
  readonly schedule: Schedule
  readonly links: Links
  readonly digest: EventDigest
  readonly oracles: Oracles
  readonly ledger: Ledger
  readonly logTime: LogTimeOracle
  readonly audit: AuditOracle
  readonly founded: InitialCluster
  readonly verify: Verify
  readonly log: Logger
  readonly rare: RarePaths
  /** Counts an event by name, for the report. */
  readonly count: (what: string) => void
  /** Reports a violation, which ends the run. */
  readonly violated: (thrown: unknown) => void
}
