/** What an import is to do, and what it tells its author on the way. */
import type { CountersignError } from '../../../base/errors.js'
import type { composeChange, Requesters, Warn } from '../../../client/changes/index.js'
import type { ImportRequest } from '../plan/plan-import.js'

/** How the differences are proposed. */
export interface ImportTerms {
  readonly title: string
  /** True if nobody has chosen the title. Each change then adds what it deletes. */
  readonly isDefaultTitle?: boolean
  readonly reason?: string
  readonly ticket?: string
  readonly model?: string
  readonly requestedBy?: readonly string[]
  /** The paths that the changes mark as false alarms. */
  readonly notSecret?: readonly string[]
  /** The most paths in one change. */
  readonly perChange?: number
  readonly isDryRun?: boolean
  /** True if the author has agreed beforehand, and so reads no warning before the changes are signed. */
  readonly isAgreed?: boolean
}

/** The one change of a pull request. It waits to be activated. */
export interface SingleChange {
  readonly next: NonNullable<Parameters<typeof composeChange>[3]>
  /** True if it revises an open change, or takes the place of one. */
  readonly replaces: boolean
}

export interface ImportTask {
  readonly request: ImportRequest
  readonly terms: ImportTerms
  readonly asked: Requesters
  readonly single?: SingleChange
}

export interface ImportReporter {
  readonly onProgress: (step: string) => void
  readonly warn: Warn
  /** A hardware key is about to wait for its owner. */
  readonly onTouch: (purpose: string) => void
  /** The cluster has changed since the comparison, which is now made again. */
  readonly onConflict: (error: CountersignError) => void
  /** Words an error that becomes part of another message. */
  readonly explain: (error: CountersignError) => { readonly message: string; readonly next: string }
}
