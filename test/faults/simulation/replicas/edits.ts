/** What people do in a generated history. It knows which values are awkward, and no order of steps that does harm. */
import { groupedBy } from '../../../../src/base/grouped-by.js'
import type { SeededRandom } from '../../../support/random.js'
import { paths, twinOf, type Nature } from './natures.js'
import {
  awkwardNames,
  firstName,
  folderOf,
  isLayout,
  sharedFolder,
  usualNames,
} from './real/readers.js'
import type { Scenario } from './scenario.js'
import { settingsAfter, type Standing } from './sim-log.js'
import type { Action, Edit } from './vocabulary.js'

/** What people see of the cluster. */
export interface Past {
  readonly standing: readonly Standing[]
  /** It makes each value new, so that a value tells from which change a replica has it. */
  readonly proposals: number
  readonly awaitsUpgrade?: boolean
  readonly hasDraft?: boolean
  readonly wasRefused?: boolean
  /** The first values stay, so that there is always something that a program can run. */
  undoable(isEnd: boolean): readonly Standing[]
}

interface Draw {
  readonly scenario: Scenario
  readonly past: Past
  readonly dice: SeededRandom
}

const durationsMs = { virtual: [10_000, 40_000, 120_000], real: [300_000, 600_000] }

/** Each action must be played before the next is drawn. */
export function* actionsOf(word: Edit, draw: Draw): Iterable<Action> {
  const { past, dice } = draw
  if (word === 'first values') yield* firstValues(draw)
  else if (word === 'wait' || word === 'upgrade') yield { word }
  else if (word === 'restriction') yield* changeAccess(restriction(draw), draw)
  else if (word === 'scope') yield* changeAccess(scope(draw), draw)
  else if (word === 'move' || word === 'copy' || word === 'clash') yield* share(word, draw)
  else if (word === 'last stage')
    yield { word, paths: past.standing.flatMap(({ writes }) => [...writes.keys()]) }
  else if (word === 'rollback' || word === 'inverse' || word === 'early end') {
    const possible = past.undoable(word === 'early end')
    // The real cluster mostly refuses to undo what was overwritten.
    const recent = possible.findLast(() => draw.scenario.level === 'real' && dice.chance(0.5))
    if (possible.length > 0) yield { word, index: (recent ?? dice.pick(possible)).index }
  } else if (word === 'draft') {
    if (past.hasDraft !== true) yield* write(word, draw)
    if (dice.chance(0.7)) yield* write(word, draw)
    if (dice.chance(0.6)) yield { word: 'approval' }
  } else yield* write(past.awaitsUpgrade === true ? 'change' : word, draw)
}

function* firstValues({ scenario: { services }, dice }: Draw): Iterable<Action> {
  const folders = services.map((service) =>
    usualNames
      .filter((name) => name === firstName || dice.chance(0.5))
      .map((name) => [folderOf(service) + name, 'first'] as const),
  )
  for (const writes of dice.chance(0.5) ? [folders.flat()] : folders)
    yield { word: 'write', kind: 'change', writes: new Map(writes) }
}

function* write(word: Edit, draw: Draw): Iterable<Action> {
  const { scenario, past, dice } = draw
  const isReal = scenario.level === 'real'
  const kind = word === 'emergency' || word === 'choice' ? word : 'change'
  const count = kind === 'choice' && !isReal ? 1 : dice.pick([1, 1, 1, 2, 3])
  const now = settingsAfter(past.standing)
  const own = isReal ? pathsOfServices(count, draw) : dice.sample(paths, count)
  const chosen = own.map((path) => {
    if (scenario.isSharing !== true || !mayBeShared(path)) return path
    const shared = sharedPathOf(path)
    // People mostly write a name where it is.
    const chance = now.has(shared) === now.has(path) ? 0.4 : now.has(shared) ? 0.9 : 0.1
    return dice.chance(chance) ? shared : path
  })
  // Only an emergency may write over a change that is in its stages.
  if (kind !== 'emergency') yield { word: 'last stage', paths: chosen }
  const valueAt = (path: string): string | null => {
    if (isLayout(path)) return dice.shuffled([firstName, 'limit', 'vault']).join()
    // A switch comes back to a value that it has had.
    if (kind === 'choice' && (!isReal || dice.chance(0.5)))
      return now.get(path) === 'on' ? 'off' : 'on'
    if (dice.chance(isReal ? chanceOfDeleting(path) : 0.1) && now.has(path)) return null
    const nature = dice.chance(0.3) ? dice.pick(scenario.natures) : undefined
    if (nature === undefined || !mayHave(path, nature, draw)) return `fine-${past.proposals}`
    return nature === 'null' ? nature : `${nature}-${past.proposals}`
  }
  const isTemporary = word === 'temporary change' || (kind !== 'change' && dice.chance(0.2))
  yield {
    word: 'write',
    kind,
    writes: new Map(chosen.map((path) => [path, valueAt(path)])),
    isStaged: word === 'staged change',
    isDraft: word === 'draft',
    lastsMs: isTemporary ? dice.pick(durationsMs[scenario.level]) : 0,
  }
}

const mayBeShared = (path: string): boolean => !path.endsWith(firstName) && !isLayout(path)
const sharedPathOf = (path: string): string =>
  paths.includes(path) ? twinOf(path) : path.replace(/^\/prod\/\w+\//, sharedFolder)

/** Takes names from one prefix to the other, in either direction. */
function* share(word: 'move' | 'copy' | 'clash', { scenario, past, dice }: Draw): Iterable<Action> {
  const { level, services } = scenario
  const now = settingsAfter(past.standing)
  const folder = folderOf(dice.pick(services))
  const own = level === 'real' ? usualNames.map((name) => folder + name) : paths
  const pairs = dice.sample(own.slice(1), dice.int(1, 2)).map((path) => [path, sharedPathOf(path)])
  const writes = new Map<string, string | null>()
  for (const pair of pairs) {
    const from = dice.shuffled(pair).find((path) => now.has(path))
    const to = pair.find((path) => path !== from)
    if (from === undefined || to === undefined) continue
    // At the real level, what is stored names its path, so no value has an exact copy.
    const value = word === 'clash' || level === 'real' ? undefined : now.get(from)
    if (word === 'move') writes.set(from, null)
    if (word !== 'move' || !now.has(to)) writes.set(to, value ?? `fine-${past.proposals}`)
  }
  if (writes.size === 0 || past.awaitsUpgrade === true) return
  const how = dice.pick(['plain', 'plain', 'plain', 'staged', 'temporary', 'emergency'])
  yield { word: 'last stage', paths: pairs.flat() }
  yield {
    word: 'write',
    kind: how === 'emergency' ? how : 'change',
    writes,
    isStaged: how === 'staged',
    lastsMs: how === 'temporary' ? dice.pick(durationsMs[level]) : 0,
  }
}

function pathsOfServices(count: number, { scenario, past, dice }: Draw): readonly string[] {
  const mayBeAwkward = scenario.hasAwkwardNames && past.awaitsUpgrade !== true
  return dice.sample(scenario.services, dice.pick([1, 1, 2])).flatMap((service) => {
    const names = Array.from({ length: count }, () =>
      dice.pick(mayBeAwkward && dice.chance(0.3) ? awkwardNames(service) : usualNames),
    )
    if (scenario.hasLayouts && dice.chance(0.4)) names.push('~layout')
    return names.map((name) => folderOf(service) + name)
  })
}

function chanceOfDeleting(path: string): number {
  if (path.endsWith(firstName)) return 0
  return usualNames.some((name) => path.endsWith(name)) ? 0.2 : 0.6
}

function mayHave(path: string, nature: Nature, { scenario, past }: Draw): boolean {
  if (path.startsWith(sharedFolder) && nature !== 'null') return false
  // A reader without an identity refuses to start beside a secret, because it may have been started wrongly.
  const lacksIdentity = scenario.readers.some(
    ({ service, prefix }) => service === undefined && path.startsWith(prefix),
  )
  return past.awaitsUpgrade !== true && (nature === 'null' || !lacksIdentity)
}

function restriction({ scenario: { services }, dice }: Draw): Action {
  const folder = folderOf(dice.pick(services))
  const globs = [`${folder}**`, `${folder}**`, `${folder}vault/**`, '/prod/*/vault/**', '/prod/**']
  const people = dice.sample(services, dice.pick([0, 0, 1, 2])).sort()
  const to = dice.chance(0.2) ? null : { paths: [dice.pick(globs)], people }
  return { word: 'restriction', name: dice.pick(['a', 'a', 'b']), to }
}

/** A service keeps its own folder and the shared one, and gains or loses another. */
function scope({ scenario: { services }, dice }: Draw): Action {
  const service = dice.pick(services)
  const names = new Set([service, 'shared', dice.pick(services)])
  return { word: 'scope', service, to: [...names].map((name) => `${folderOf(name)}**`).sort() }
}

/** After a refusal, the author mostly writes the values again in changes that each have one set of readers. */
function* changeAccess(action: Action, { past, dice }: Draw): Iterable<Action> {
  yield action
  if (past.wasRefused !== true || dice.chance(0.3)) return
  const partOf = (path: string): string => /^\/prod\/\w+\/(vault)?/.exec(path)?.[0] ?? ''
  for (const part of groupedBy([...settingsAfter(past.standing).keys()], partOf).values())
    yield { word: 'rewrite', paths: part }
  yield action
}
