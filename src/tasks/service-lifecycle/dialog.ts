/** What a retirement or a rename asks its author, and tells them on the way. */
import type { CountersignError } from '../../base/errors.js'
import type { ComposedChange, Warn } from '../../client/changes/index.js'

export interface PartsToConfirm {
  readonly title: string
  readonly changes: readonly ComposedChange[]
  /** Sentences to show before the question. */
  readonly remarks: readonly string[]
}

export interface LifecycleDialog {
  /** Returns how the nodes would refuse the part now, if that can be found out. */
  readonly refusalOf: (part: ComposedChange) => Promise<CountersignError | undefined>
  /** Rejects unless the author wants to propose these changes. */
  readonly confirm: (parts: PartsToConfirm) => Promise<void>
  /** Lets the author review and activate the approved end of a rename. */
  readonly activate: (changeId: string) => Promise<void>
  readonly warn: Warn
  /** An outdated part could not be withdrawn. */
  readonly onLeftOpen: (changeId: string, error: CountersignError) => void
}
