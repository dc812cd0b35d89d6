/** Turns a click on a flag's toggle or percentage into a write, with the code of `propose --set`. */
import { openStates } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { findUses, readCurrent, readStoredFlag } from '../../client/api/in-browser.js'
import { withFlagWords } from '../../client/changes/index.js'
import type { Json } from '../../core/signing/index.js'
import {
  killVariantOf,
  percentIn,
  rulesPathOf,
  toggleOf,
  type StoredFlag,
} from '../../domain/flags/index.js'
import type { EntryView, StandingView } from '../../domain/queries/index.js'
import type { FlagCell } from '../../server/api/status-port/index.js'
import { nodeClient } from '../node-client.js'
import { mayChoose } from '../standing/standing-list.js'

export interface Planned {
  /** That of the flag, or of its rules if it is stored as a folder. */
  readonly path: string
  readonly value: Json
  /** What the write replaces. */
  readonly entry: EntryView | undefined
}

export interface CoveredWish {
  readonly path: string
  readonly wish: string
  readonly plan: Planned
  readonly approval: StandingView
  /** The open changes that the write makes stale. */
  readonly overtaken: FlagCell['waiting']
}

/** `wish` is `on`, `off` or a percentage such as `50%`. */
export async function planWish(path: string, wish: string): Promise<Planned> {
  // This is read first, so that a write in between counts as one that the person has not seen.
  const { entries } = await readCurrent(nodeClient, [path, rulesPathOf(path)])
  const stored = await readStoredFlag(nodeClient, path)
  if (stored === undefined) throw badInput(`${path} holds no flag that can be switched.`)
  const isRestored = wish === 'on' && toggleOf(stored.flag)?.isOn === true
  const value = isRestored ? stored.value : await valueOfWord(path, wordOf(stored, wish))
  return { path: stored.path, value, entry: entries.get(stored.path) }
}

function wordOf({ flag }: StoredFlag, wish: string): string {
  if (wish === 'off') return killVariantOf(flag)
  if (percentIn(wish) !== undefined) return wish
  if (wish !== 'on') throw badInput('A flag can be turned on or off, or be given a percentage.')
  const on = toggleOf(flag)?.on
  if (on !== undefined) return on
  throw badInput('This flag has no single variant that means on. Edit its targeting instead.')
}

async function valueOfWord(path: string, word: string): Promise<Json> {
  const { flagWords: [found] = [] } = await withFlagWords(
    nodeClient,
    { ops: [{ action: 'put', path, value: word }], asserts: [], dependsOn: [] },
    [{ path, word, plain: word }],
    () => undefined,
  )
  if (found !== undefined) return found.value
  throw badInput(`${path} cannot be set this way. Edit its targeting instead.`)
}

export const requestOfPlan = ({ path, value }: Planned) =>
  ({ ops: [{ action: 'put', path, value }], asserts: [], dependsOn: [] }) as const

/** Returns the standing approval under which this person can make the write alone now. */
export async function findCover(plan: Planned, person: string): Promise<StandingView | undefined> {
  const [{ uses }, { value: list }] = await Promise.all([
    findUses(nodeClient, requestOfPlan(plan), person),
    nodeClient.listStanding(),
  ])
  return uses
    .flatMap(({ approval }) => list.approvals.filter(({ name }) => name === approval.name))
    .find((view) => mayChoose(view, person))
}

const overtakenMax = 10

/** Returns the open changes that write the same path. */
export async function findOvertaken({ path }: Planned): Promise<FlagCell['waiting']> {
  const filter = { states: openStates, prefix: path, limit: overtakenMax }
  const { value: open } = await nodeClient.listChanges(filter)
  // A listed change has only its first few paths.
  const writes = await Promise.all(
    open.map(
      async ({ changeId, paths }) =>
        paths.includes(path) || (await nodeClient.getChange(changeId)).value.paths.includes(path),
    ),
  )
  return open.filter((_, at) => writes[at])
}

/** Returns a phrase such as "Turn off checkout". */
export function wishText(wish: string, name: string): string {
  const percent = percentIn(wish)
  return percent === undefined ? `Turn ${wish} ${name}` : `Set ${name} to ${percent} %`
}
