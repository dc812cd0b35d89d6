/**
 * Attrition runs combine replaced members, permanently lost machines and short logs. Each is common alone. Together
 * they leave a healed majority in which one member needs a snapshot from the only other live one, a state that ordinary
 * seeds rarely reach.
 */
import { SeededRandom } from '../../support/random.js'

/** Seeds 2, 7, 12 and so on, so that any five consecutive seeds include one. */
const isDrawnFor = (seed: number): boolean => seed % 5 === 2

/**
 * Returns the generator for the options of an attrition run, or null for other seeds. `asked` overrides the seed's
 * choice. It is a separate stream, so the seed's other draws are unaffected.
 */
export function attritionOf(seed: number, asked: boolean | undefined): SeededRandom | null {
  return (asked ?? isDrawnFor(seed)) ? new SeededRandom(seed ^ 0xa77) : null
}
