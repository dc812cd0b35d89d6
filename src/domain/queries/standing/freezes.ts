/** Names the freeze that stops the use of a standing approval. */
import type { Freeze, Id, Ms, Path } from '../../../core/approval/index.js'
import type { Effect } from '../../../core/approval/rules/effect.js'
import { stopsKind } from '../../../core/approval/rules/effective.js'
import { timeText } from '../../../base/time-text.js'
import { firstFew } from '../../../base/wording.js'

export function frozenPaths(freeze: Freeze, effect: Effect, at: Ms): readonly Path[] {
  return stopsKind(freeze, 'config', at) ? effect.pathsReaching(freeze.paths) : []
}

/** The text names the freeze that ends last, if several apply. */
export function whyFrozen(
  freezes: ReadonlyMap<Id, Freeze>,
  effect: Effect,
  at: Ms,
): string | undefined {
  for (const [name, freeze] of [...freezes].sort(([, a], [, b]) => b.until - a.until)) {
    const paths = frozenPaths(freeze, effect, at)
    if (paths.length > 0)
      return `The freeze ${name} stops changes of ${firstFew(paths, 3)} until ${timeText(freeze.until)}.`
  }
  return undefined
}
