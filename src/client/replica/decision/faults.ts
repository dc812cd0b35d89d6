/** Why a program cannot take some values. The kind of a fault says where to look for the change that caused it. */
import type { CountersignError } from '../../../base/errors.js'
import type { Blame } from '../../../domain/formats/settings/undeliverable.js'

export type ValueFault = Cause & Omit<Blame, 'isClash'> & { readonly error: CountersignError }

type Cause =
  /** The program's check has named the paths that it refuses or misses. */
  | { readonly kind: 'named' }
  /** The paths give one name from two prefixes. */
  | { readonly kind: 'clash' }
  /** The check does not say which value it refuses, so `paths` has all that the program reads. */
  | { readonly kind: 'vague'; readonly closedSecret?: string }
  /** A vague refusal by a check that cannot run, or that refuses the earlier values too. */
  | { readonly kind: 'broken check' }
  /** A deletion must wait for the change that moves its value to another prefix. */
  | { readonly kind: 'gap' }
  /** The program got these values, and rejected them. */
  | { readonly kind: 'refused' }
  /** The program got these values, and the replica then lost the cluster. */
  | { readonly kind: 'reverted' }

/** True if any value that the program reads may be the cause. */
export function isVague({ kind }: ValueFault): boolean {
  return kind === 'vague' || kind === 'broken check'
}

/** True if the values passed the check, and were given up only after a program had got them. */
export function wasTried(fault: ValueFault | undefined): boolean {
  return fault?.kind === 'refused' || fault?.kind === 'reverted'
}
