/** What a unit needs from the library, `exec` or the file agent that it runs in. */
import type { CountersignError } from '../base/errors.js'
import type { KeptTrials } from './reverter.js'
import type { ConfigChange, ValuesView, VersionedValue } from './values.js'

/** What a unit keeps on its disk for the next start. */
export interface KeptValues extends KeptTrials {
  readonly revision: number
  readonly values: readonly (readonly [string, VersionedValue])[]
  /**
   * True if no watch can go on from these values. They leave out a change that is held back, or they come from another
   * unit, which other stages may have reached.
   */
  readonly needsListing?: boolean
}

/** Lists all values that are kept, with those that a trial would go back to. */
export function keptValuesIn({
  values,
  trials = [],
}: KeptValues): readonly VersionedValue['value'][] {
  return [...values, ...trials.flatMap(({ undo }) => undo)].map(([, held]) => held?.value ?? null)
}

export interface Service {
  /** True if `accept` only checks, so that it may be asked about values that the service will not get. */
  readonly isRepeatable: boolean
  /** Rejects to refuse the values, with the reason in `details.why`. `isNew` is false if the service has these. */
  accept(candidate: ValuesView, isNew: boolean): Promise<void>
  /** Called when the values have changed. Resolves when the service uses them. Later changes do not wait for that. */
  use(change: ConfigChange, isStart: boolean): Promise<void>
  /** Writes {@link Uptake.kept} to the disk. It does not reject. */
  keep(): Promise<void>
  /** True if it fails its checks since its last values, while it still has time to start. A fix then needs no turn. */
  isFailingToStart?(): boolean
  problem(error: CountersignError): void
  /** Says why a reporting unit cannot start yet. */
  waiting?(text: string): void
}
