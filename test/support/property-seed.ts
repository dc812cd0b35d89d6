/**
 * Properties (fast-check) run the same cases each time, so that a red run can be repeated and a merge
 * does not fail by luck. PROPERTY_SEED=N looks at other cases; a failure prints its seed.
 */
import fc from 'fast-check'
import { isThorough } from './thorough.js'

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? '1') })

/**
 * Of a property whose cases are whole histories, `npm test` takes the first third. `npm run test:all`
 * takes all, and so does CI.
 */
export function casesOf(all: number): number {
  return isThorough ? all : Math.ceil(all / 3)
}
