/** What the job of a pull request asks, and what it has shown. */
import type { Warn, OpenChange } from '../../client/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type {
  ImportPlan,
  ImportRequest,
  PreparedChange,
  PreparedImport,
  ImportReporter,
  ImportTask,
} from '../file-sync/index.js'
import type { Report } from './forge/index.js'

export interface JobDialog extends ImportReporter {
  /** Adds an escaped line to the job's log. */
  readonly log: (line: string) => void
  readonly logWarning: Warn
  readonly onPlan: (plan: ImportPlan) => void
  readonly warnOfStoredSecrets: (plan: ImportPlan, request: ImportRequest) => Promise<void>
  /** Rejects unless the change may be signed. */
  readonly confirmProposal: (
    task: ImportTask,
    ready: PreparedImport,
    change: PreparedChange,
  ) => Promise<void>
  /** Rejects unless the action may be signed. */
  readonly confirmAction: (action: 'activate' | 'withdraw', title: string) => Promise<void>
  /** Words the status and the comment. Of the unchanged settings, they may show only those in `inFiles`. */
  readonly describe: (
    found: OpenChange,
    notes: readonly string[],
    inFiles: ReadonlySet<string>,
  ) => Report
  readonly beginWait: () => Wait
}

/** One wait for approvals. */
interface Wait {
  /** Ends the wait early, and fails the job. */
  readonly signal: AbortSignal
  readonly seen: (change: ChangeView) => void
  readonly done: () => void
}
