/** Compares a followed cluster's changes with their local proposals. The courier stores nothing itself. */
import { durationMs, followedSince, isOpen, pathHere } from '../../core/approval/index.js'
import type { ChangeState, Hex16, Path } from '../../core/approval/index.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import { CountersignError } from '../../base/errors.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import { findDependencies, pathsNamedMax, type IsSettled } from './dependencies.js'
import type { Followed, Route } from './followed.js'
import { mayProposeAgain, noProposals, proposalsOf, type Proposals } from './proposals.js'
import { findStanding, isSameValue, replacedBy, type Standing } from './standing.js'
import { isWrittenAfter } from './write-order.js'

export interface Surveyed extends Standing {
  readonly there: ChangeSummary
  readonly here: Proposals
  /** The local proposals to roll the change back. */
  readonly back: Proposals
  readonly next: NextStep
  /** The earliest time for the `propose` step. */
  readonly dueAt?: number
  /** The local paths that wait for its values. People settle a path by writing it themselves. */
  readonly lacking: readonly Path[]
  /** The local changes on which its proposal must depend. */
  readonly dependsOn?: readonly Hex16[]
  /** It waits for another change, so a step for that one may free it. */
  readonly isBehind?: true
  /** It gets no proposal until people here have set a path. */
  readonly stuck?: 'DEP_NOT_READY' | 'SECRET_MISSING'
}

/** Lists the followed cluster's changes in the order of their activation, each with its next step. */
export async function survey(
  route: Route,
  followed: Followed,
  newest: { readonly limit?: number } = {},
): Promise<readonly Surveyed[]> {
  const { cluster } = followed
  const all: Surveyed[] = []
  const nextWriters = new Map<Path, ChangeSummary>()
  const listed = await listFollowed(route, followed, newest)
  const routine = new Map(listed.filter(isRoutine).map((one) => [one.changeId, one]))
  const changes = await mapInGroups(
    listed.filter((one) => !isRoutine(one) && one.paths.length > 0),
    async (there) => ({
      there,
      here: await proposalsOf(route, there.changeId, 'carry'),
      back:
        there.state === 'ACTIVE'
          ? noProposals
          : await proposalsOf(route, there.changeId, 'take back'),
    }),
  )
  const imported = new Set(changes.flatMap(({ here, back }) => [here.nextId, back.nextId]))
  const isSettled: IsSettled = async (path, write) => {
    const [local] = (await route.here.history(path, { limit: 1 })).value
    if (isSameValue(local, write)) return true
    const isByHand = local !== undefined && local.isEnd !== true && !imported.has(local.changeId)
    return isByHand && isWrittenAfter(route, local, write)
  }
  for (const { there, here, back } of changes.toReversed()) {
    const isActive = there.state === 'ACTIVE'
    const later = there.paths.flatMap((path) => nextWriters.get(path) ?? []).sort(byActivation)
    if (isActive) for (const path of there.paths) nextWriters.set(path, there)

    let standing: Standing = { kept: [] }
    if (isActive && (here.state === undefined || isOpen(here.state))) {
      if (later.length === there.paths.length) standing = replacedBy(later[0])
      else if (there.kind === 'config')
        standing = await findStanding(route.there, cluster, there, later[0], routine)
      else standing = { kept: [], note: 'an emergency, which only people can propose here' }
    }
    const { time, isReplaced, isTroubled, kept } = standing
    const isHeld = isReplaced === true || isTroubled === true || here.isStranded === true
    const step = nextStep({
      there: isActive && isHeld ? 'HELD' : there.state,
      here: here.state,
      back: back.state,
    })
    const next = step === 'propose' && time === undefined ? 'none' : step
    const due = next === 'propose' &&
      time && { dueAt: Math.max(time.from + durationMs(cluster.after), here.notBefore ?? 0) }
    const lacking = await mapInGroups(
      here.state === undefined || isHeld ? kept : [],
      async (write) => {
        const path = pathHere(write.path, cluster.carry) ?? write.path
        // A path that cannot be read fails in its own step, and must not hold up the other changes.
        return (await isSettled(path, write).catch(() => false)) ? [] : [path]
      },
    )
    all.push({ there, here, back, next, ...standing, ...due, lacking: lacking.flat() })
  }
  const ordered = await holdBack(route, followed, all.reverse(), isSettled)
  const staying = [
    ...latestOnTheirPaths(listed)
      .filter(isRoutine)
      .map((there) => {
        const what = there.end ? 'a temporary change' : 'a pre-approved change'
        return notCarried(there, `${what}, which holds only there`)
      }),
    ...listed
      .filter(({ paths }) => paths.length === 0)
      .map((there) => notCarried(there, 'all its paths are left out by `except`')),
  ]
  return [...ordered, ...staying].sort((a, b) => byActivation(a.there, b.there))
}

function notCarried(there: ChangeSummary, note: string): Surveyed {
  return { there, here: noProposals, back: noProposals, next: 'none', kept: [], lacking: [], note }
}

/** Keeps a change from being proposed before what it builds on. `all` is in the order of activation. */
async function holdBack(
  route: Route,
  { cluster: { carry } }: Followed,
  all: readonly Surveyed[],
  isSettled: IsSettled,
): Promise<readonly Surveyed[]> {
  // The nodes take no older change after a later one, so the rest of the older one would never come.
  const unfinished = new Map<Path, Hex16>()
  async function decide(one: Surveyed): Promise<Surveyed> {
    const { dueAt: _dueAt, ...undated } = one
    const held = (note: string): Surveyed => ({ ...undated, next: 'none', note })
    // The whole would overwrite what people have set, with values that are replaced in part.
    if (one.kept.length < one.there.paths.length && one.lacking.length === 0) return held(setByHand)
    const aboutSecrets = noteOnSecrets(one)
    if (aboutSecrets !== undefined)
      return { ...held(aboutSecrets), ...(one.lacking.length > 0 && { stuck: 'SECRET_MISSING' }) }
    const [earlier] = one.there.paths.flatMap((path) => unfinished.get(path) ?? [])
    if (earlier !== undefined)
      return {
        ...held(`it waits for ${shortId(earlier)}, which wrote one of its paths before it`),
        isBehind: true,
      }
    const { dependsOn, note, needsPeople } = await findDependencies({
      route,
      carry,
      change: one.there,
      isSettled,
    }).catch((thrown: unknown) => ({
      needsPeople: true,
      dependsOn: [],
      note: `what it depends on cannot be read: ${CountersignError.from(thrown).message}`,
    }))
    if (note === undefined) return { ...one, dependsOn }
    if (one.lacking.length === 0) return held(setByHand)
    return {
      ...held(note),
      isBehind: true,
      ...(needsPeople === true && { stuck: 'DEP_NOT_READY' }),
    }
  }
  const decided: Surveyed[] = []
  for (const one of all) {
    decided.push(one.next === 'propose' ? await decide(one) : one)
    const isWaiting = one.here.state !== undefined && isOpen(one.here.state) && one.next === 'none'
    if (!isWaiting && one.lacking.length === 0) continue
    for (const path of one.there.paths) unfinished.set(path, one.there.changeId)
  }
  return decided
}

const setByHand = 'people have set its paths here themselves'

/** Returns why a change with secrets gets no proposal. Otherwise its proposal asks for them. */
function noteOnSecrets({ kept, there, lacking }: Surveyed): string | undefined {
  const secrets = kept.filter(({ content }) => content.kind === 'sealed')
  if (secrets.length > 0 && lacking.length === 0) return setByHand
  if (secrets.length < there.paths.length) return undefined
  return `it writes only secrets, which are not carried. Seal your own: ${firstFew(lacking, pathsNamedMax)}`
}

const isRoutine = ({ standing, end }: ChangeSummary): boolean => (standing ?? end) !== undefined

function latestOnTheirPaths(changes: readonly ChangeSummary[]): readonly ChangeSummary[] {
  const latest = new Map<Path, ChangeSummary>()
  for (const change of changes) {
    if (change.state !== 'ACTIVE' || (change.end?.state ?? 'running') !== 'running') continue
    for (const path of change.paths) latest.set(path, change)
  }
  return [...new Set(latest.values())]
}

const byActivation = (a: ChangeSummary, b: ChangeSummary): number =>
  (a.activatedIndex ?? 0) - (b.activatedIndex ?? 0)

/** Each change lists only its carried paths. A rollback shows in the state of its target. */
async function listFollowed(
  { there }: Route,
  { cluster, versions }: Followed,
  newest: object,
): Promise<readonly ChangeSummary[]> {
  const found = new Map<Hex16, ChangeSummary>()
  for (const { from } of cluster.carry) {
    const query = { states: ['ACTIVE', 'ROLLED_BACK'], prefix: from, ...newest } as const
    for (const change of (await there.listChanges(query)).value) {
      const paths = change.paths.filter((path) => pathHere(path, cluster.carry) !== null)
      const isNew = (change.activatedIndex ?? 0) > followedSince(cluster, versions, paths)
      const isUnder = change.paths.some((path) => path.startsWith(from))
      if (isNew && isUnder && change.kind !== 'rollback')
        found.set(change.changeId, { ...change, paths })
    }
  }
  return [...found.values()].sort(byActivation)
}

/** The local action that follows from a change's state in the other cluster. */
export type NextStep = 'propose' | 'withdraw' | 'take-back' | 'none'

export interface ChangeStates {
  /** The change's state in the followed cluster. `HELD`: it is active there, and must not take effect here now. */
  readonly there: ChangeState | 'HELD'
  /** The state of its latest local proposal. */
  readonly here?: ChangeState | undefined
  /** The state of the latest local proposal to roll it back. */
  readonly back?: ChangeState | undefined
}

export function nextStep({ there, here, back }: ChangeStates): NextStep {
  if (there === 'ACTIVE') return mayProposeAgain(here) ? 'propose' : 'none'
  if (here !== undefined && isOpen(here)) return 'withdraw'
  if (there !== 'ROLLED_BACK') return 'none'
  return here === 'ACTIVE' && mayProposeAgain(back) ? 'take-back' : 'none'
}
