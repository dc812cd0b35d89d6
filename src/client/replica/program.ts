/** What the library, `exec` and the file agent do for a replica: they check, apply and probe. They choose no values. */
import type { RequestCounts } from '../../core/approval/index.js'
import { CountersignError, messageOf } from '../../base/errors.js'
import type { ReadPrefixes } from '../../base/prefixes.js'
import { Undeliverable } from '../../domain/formats/settings/undeliverable.js'
import type { ValueFault } from './decision/faults.js'
import type { Apply, ProgramHealth, Traits } from './decision/types.js'
import type { Values } from './decision/values.js'

export interface ProgramStep {
  readonly reason: Apply['reason'] | 'comparison'
  readonly values: Values
  /** What the program must be left with if it rejects the values. Undefined means what it has. */
  readonly fallback: Values | undefined
  /** True if it has rejected them before. */
  readonly wasRejected: boolean
  /** True if they only stand in for newer ones that could not be applied. */
  readonly isMakeshift: boolean
  /** Set if they lack a change that a node has delivered. A job fails with this error. */
  readonly outdated?: CountersignError | undefined
  /** Works out what the replica would choose if the program rejected them, and what if it rejected that too. */
  readonly alternatives: () => AsyncIterable<Values> | Iterable<Values>
}

export interface Rejection {
  readonly error: CountersignError
  /** False if other values would have failed too. */
  readonly isBlamed: boolean
}

export interface Program {
  /** It changes nothing, and may be asked about values that the program will never get. */
  check(values: Values): Promise<ValueFault | null>
  /** Results of earlier checks no longer hold, because a check may also read other files. */
  forgetChecks?(): void
  /** Default: all new values restart or reload the program. */
  interrupts?(values: Values): Promise<boolean>
  /** After `later` it calls `Unit.wake`, and the replica decides again, because a rollback may have come meanwhile. */
  apply(step: ProgramStep): Promise<'taken' | 'later' | Rejection>
  /** The next values are to restart or reload the program as if these paths had changed. */
  expectRestart(paths: readonly string[]): void
  /** Begins to find out how the program does with the values that it has now, for `Unit.runsWith` and `Unit.noteHealth`. */
  probe(values: Values): void
  health(): ProgramHealth
  /** Returns the latest counts. Undefined while nothing counts the program's requests. */
  requests?(): RequestCounts | undefined
  /** The longest delays, of which the replica takes a random share. Default: none. */
  delays?(): Pick<Traits, 'delayMs' | 'spreadMs'>
  problem(error: CountersignError): void
  warn(text: string): void
  /** Says why a reporting replica has no first values yet. */
  waiting(why: string): void
}

/** Words what the check of a service or of an environment has thrown. */
export function refusalBy(
  thrown: unknown,
  { revision }: Values,
  prefixes: ReadPrefixes,
  why = messageOf(thrown),
): ValueFault {
  const message = `The service has refused the values of index ${revision}: ${why}`
  const details = { why, ...(thrown instanceof CountersignError && { cause: thrown.code }) }
  const error = new CountersignError('VALUES_REFUSED', message, { details })
  const reads = [prefixes].flat()
  return faultOf(thrown, error, reads[0] ?? '/', reads)
}

/** Returns what a failed check blames. Without better knowledge, that is all that the program reads. */
export function faultOf(
  thrown: unknown,
  error: CountersignError,
  prefix: string,
  reads: readonly string[],
): ValueFault {
  if (thrown instanceof Undeliverable) {
    const { isClash, ...blame } = thrown.blame
    return { kind: isClash === true ? 'clash' : 'named', error, ...blame }
  }
  const { code, details } = (thrown ?? {}) as Partial<CountersignError>
  const path = details?.['path']
  if (code === 'UNKNOWN_PATH' && typeof path === 'string') {
    // A name that the library misses may have been deleted from any of its prefixes.
    const isName = reads[0] === prefix && path.startsWith(prefix)
    const paths = isName ? reads.map((one) => one + path.slice(prefix.length)) : [path]
    return { kind: 'named', error, paths: paths.flatMap((one) => [one, `${one}/`]) }
  }
  const mayLackIdentity = code === 'CANNOT_OPEN'
  const closed = mayLackIdentity && typeof path === 'string' && { closedSecret: path }
  return { kind: 'vague', error, paths: reads, whole: prefix, mayLackIdentity, ...closed }
}
