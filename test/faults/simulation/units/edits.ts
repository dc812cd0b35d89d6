/** What people do to the values in a generated history. */
import type { SeededRandom } from '../../../support/random.js'
import { paths, type Nature } from './natures.js'
import type { Edit } from './scenario.js'
import { settingsAfter } from './sim-log.js'
import type { SimNode } from './sim-node.js'

export function edit(
  node: SimNode,
  word: Edit,
  natures: readonly Nature[],
  random: SeededRandom,
): void {
  if (word === 'last stage') node.finishStages(paths)
  else if (word === 'rollback' || word === 'early end') undo(node, word === 'early end', random)
  else write(node, word, natures, random)
}

/** The first values stay, so that there is always something that a program can run. */
function undo(node: SimNode, isEnd: boolean, random: SeededRandom): void {
  const { log } = node
  const possible = log.standing
    .slice(1)
    .filter((one) =>
      isEnd ? one.endsAt !== undefined : log.pathsOn(one).length === one.writes.size,
    )
  if (possible.length > 0) node.undo(random.pick(possible), isEnd)
}

function write(node: SimNode, word: Edit, natures: readonly Nature[], random: SeededRandom): void {
  const kind = word === 'emergency' || word === 'choice' ? word : 'change'
  const chosen = random.sample(paths, kind === 'choice' ? 1 : random.pick([1, 1, 1, 2, 3]))
  // Only an emergency may write over a change that is in its stages.
  if (kind !== 'emergency') node.finishStages(chosen)
  const now = settingsAfter(node.log.standing)
  const valueAt = (path: string): string | null => {
    // These are the only values that are written more than once.
    if (kind === 'choice') return now.get(path) === 'on' ? 'off' : 'on'
    if (random.chance(0.1) && now.has(path)) return null
    return `${random.chance(0.3) ? random.pick(natures) : 'fine'}-${node.log.changes.length}`
  }
  const isTemporary = word === 'temporary change' || (kind !== 'change' && random.chance(0.2))
  node.activate(kind, new Map(chosen.map((path) => [path, valueAt(path)])), {
    isStaged: word === 'staged change',
    lastsMs: isTemporary ? random.pick([10_000, 40_000, 120_000]) : 0,
  })
}
