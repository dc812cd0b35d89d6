/** Names the first few of many paths in one escaped line. */
import { firstFew } from '../../base/wording.js'
import { escapeLine } from '../../domain/wording/index.js'

const namesMax = 10

export function namesOf(paths: readonly string[]): string {
  return firstFew(paths, namesMax, escapeLine)
}
