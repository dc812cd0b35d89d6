/**
 * Fixes the seed of fast-check, so that a failure can be repeated and a merge does not fail by chance. PROPERTY_SEED=N
 * tries other cases; a failure prints its seed.
 */
import fc from 'fast-check'
import { isThorough } from './thorough.js'

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? '1') })

/**
 * Returns the number of cases for an expensive property: a third in `npm test`, and all in `npm test -- --all`.
 */
export function casesOf(all: number): number {
  return isThorough ? all : Math.ceil(all / 3)
}
