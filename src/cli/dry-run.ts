/**
 * `--dry-run` runs a command up to the point where it would ask for a signature (docs/reference/cli.md#dry-runs). The
 * session enforces that: see `confirm` there, and guarded-signer.ts.
 */
import type { Command } from 'commander'
import { CountersignError } from '../base/errors.js'
import type { Output } from './output.js'
import { escapeLine } from './terminal-text.js'

export const dryRunFlag = '--dry-run'

export function takesDryRun(command: Command): boolean {
  return command.options.some(({ long }) => long === dryRunFlag)
}

export interface DryRun {
  /** The JSON of the changes that were shown. */
  readonly changes?: readonly object[]
  /** Sentences about what the command would do besides. */
  readonly further?: readonly string[]
}

/** Unwinds a command as the answer "no" does. */
export class DryRunEnd extends CountersignError {
  readonly changes: readonly object[]
  readonly further: readonly string[]

  constructor({ changes = [], further = [] }: DryRun = {}) {
    super('CANCELLED', 'This is a dry run, so nothing is signed.')
    this.changes = changes
    this.further = further
  }

  followedBy(further: readonly string[]): DryRunEnd {
    return new DryRunEnd({ changes: this.changes, further: [...this.further, ...further] })
  }
}

/** For `catch`: lets every failure pass on. */
export function asDryRunEnd(thrown: unknown): DryRunEnd {
  if (thrown instanceof DryRunEnd) return thrown
  throw thrown
}

export function reportDryRun(output: Output, { changes, further }: DryRunEnd): void {
  output.result({ dryRun: true, changes, further }, () => [
    further.map(escapeLine),
    'This was a dry run. Nothing was signed or written.',
  ])
}
