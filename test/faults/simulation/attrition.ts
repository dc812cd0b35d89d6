/**
 * Attrition: members are replaced, machines die for good, and logs are short, all in one run. Each
 * alone is common among the options of seeds; together they leave a healed majority with a member that
 * needs a snapshot from the only other one alive, which ordinary seeds hardly ever reach.
 */
import { SeededRandom } from '../../support/random.js'

/** Seeds 2, 7, 12 and so on: any few seeds in a row have their share. */
const isDrawnFor = (seed: number): boolean => seed % 5 === 2

/**
 * For the options of such a seed; null for all others. `asked` decides instead of the seed. A stream of
 * its own: what a seed draws besides stays what it was.
 */
export function attritionOf(seed: number, asked: boolean | undefined): SeededRandom | null {
  return (asked ?? isDrawnFor(seed)) ? new SeededRandom(seed ^ 0xa77) : null
}
