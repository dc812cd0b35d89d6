import { CountersignError } from '../../../base/errors.js'

export interface Blame {
  /** The cause is a value at or below one of these paths, or that one of them is not set. */
  readonly paths: readonly string[]
  /** The prefix, if the reader takes all values under it as one file or environment. */
  readonly whole?: string | undefined
  /** A path or prefix. If the reader can take no value there, the mistake may be its own, and not that of a change. */
  readonly mustKeep?: string | undefined
  /** True if the paths give one name from two prefixes. */
  readonly isClash?: boolean
  /** True if the reader may only lack the right identity, while the values are sound. */
  readonly mayLackIdentity?: boolean | undefined
}

/** Says that a reader cannot be given some values, and which are to blame. It quotes no value, because others read it. */
export class Undeliverable extends CountersignError {
  readonly blame: Blame

  constructor({ code, message, details }: CountersignError, blame: Blame) {
    super(code, message, { details })
    this.blame = blame
  }
}
