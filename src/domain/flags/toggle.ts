/** Tells whether a flag is on, and which of its variants turn it on and off. */
import type { Targeted } from './flag.js'
import { isForAll } from './ruled.js'

export interface Toggle {
  /** False if no rule in reach names another variant than `off`. A rollout at 0 % is on. */
  readonly isOn: boolean
  readonly off: string
  /** Undefined unless there is exactly one other variant. */
  readonly on: string | undefined
}

/** Returns the variant that a kill switch gives all users. */
export const killVariantOf = (flag: Targeted): string => toggleOf(flag)?.off ?? flag.otherwise

/** Returns undefined unless one variant clearly means off: the only one that is false, or else the one named so. */
export function toggleOf({ variants, rules, otherwise }: Targeted): Toggle | undefined {
  const names = Object.keys(variants)
  const [isFalse, other] = names.filter((name) => variants[name] === false)
  const named = names.find((name) => name === 'off' && variants[name] !== true)
  const off = other === undefined ? (isFalse ?? named) : named
  if (off === undefined) return undefined
  const last = rules.findIndex(isForAll)
  const reached = last < 0 ? [...rules, { variant: otherwise }] : rules.slice(0, last + 1)
  const [on, further] = names.filter((name) => name !== off)
  return {
    isOn: reached.some(({ variant }) => variant !== off),
    off,
    on: further === undefined ? on : undefined,
  }
}
