/** Compares a followed cluster's changes with their local proposals. The courier stores nothing itself. */
import { durationMs, followedSince, isOpen, pathHere } from '../../core/approval/index.js'
import type { ChangeState, FederatedCluster, Hex16, Path } from '../../core/approval/index.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import { CountersignError } from '../../base/errors.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import { openRevision } from '../../domain/changes/index.js'
import {
  findDependencies,
  pathsNamedMax,
  type Dependencies,
  type IsSettled,
} from './dependencies.js'
import type { Followed, FederationRoute } from './followed.js'
import { findLocalWrites, type LocalWrites } from './local-writes.js'
import { CourierMemory } from './memory.js'
import { mayProposeAgain, noProposals, proposalsOf } from './proposals.js'
import { findKeptValues, isSameValue, replacedBy, type KeptValues } from './kept-values.js'
import type { FederationStep, Surveyed } from './surveyed.js'
import { isWrittenAfter } from './write-order.js'

/** Lists the followed cluster's changes in the order of their activation, each with its next step. */
export async function survey(
  route: FederationRoute,
  followed: Followed,
  memory = new CourierMemory(),
): Promise<readonly Surveyed[]> {
  const { cluster } = followed
  const all: Surveyed[] = []
  const { listed, rolledBack } = await listFollowed(route, followed, memory)
  const routine = new Map(listed.filter(isRoutine).map((one) => [one.changeId, one]))
  const changes = await mapInGroups(
    withLaterWriters(listed.filter((one) => !isRoutine(one) && one.paths.length > 0)),
    async (one) => {
      const recalled = memory.recall(one.there, one.isOverwritten)
      const { here, back } = recalled ?? (await findProposals(route, one.there))
      return { ...one, here, back, recalled }
    },
  )
  const imported = new Set(changes.flatMap(({ here, back }) => [here.nextId, back.nextId]))
  const isSettled: IsSettled = async (path, write) => {
    const [local] = (await route.here.history(path, { limit: 1 })).value
    if (isSameValue(local, write)) return true
    const isByHand = local !== undefined && local.isEnd !== true && !imported.has(local.changeId)
    return isByHand && isWrittenAfter(route, local, write)
  }
  for (const { there, here, back, successor, isOverwritten, recalled } of changes) {
    if (recalled !== undefined) {
      all.push(recalled)
      continue
    }
    const isActive = there.state === 'ACTIVE'
    let standing: KeptValues = { kept: [] }
    if (isActive && (here.state === undefined || isOpen(here.state))) {
      if (isOverwritten) standing = replacedBy(successor)
      else if (there.kind === 'config')
        standing = await findKeptValues(route.there, cluster, there, successor, routine)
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
  const ordered = await holdBack(route, followed, all, isSettled)
  for (const [at, one] of ordered.entries()) memory.keep(one, changes[at]?.isOverwritten === true)
  const former = await surveyFormer(route, rolledBack, memory)
  const formerIds = new Set(former.map(({ there }) => there.changeId))
  const staying = [
    ...latestOnTheirPaths(listed)
      .filter(isRoutine)
      .map((there) => {
        const what = there.end ? 'a temporary change' : 'a pre-approved change'
        return notCarried(there, `${what}, which holds only there`)
      }),
    ...listed
      .filter(({ changeId, paths }) => paths.length === 0 && !formerIds.has(changeId))
      .map((there) => notCarried(there, 'all its paths are left out by `except`')),
  ]
  return [...ordered, ...staying, ...former].sort((a, b) => byActivation(a.there, b.there))
}

interface Succeeded {
  readonly there: ChangeSummary
  /** The first later change to one of its paths that is still active. */
  readonly successor: ChangeSummary | undefined
  /** Such changes have written all its paths. */
  readonly isOverwritten: boolean
}

function withLaterWriters(changes: readonly ChangeSummary[]): readonly Succeeded[] {
  const nextWriters = new Map<Path, ChangeSummary>()
  const newestFirst = changes.toReversed().map((there) => {
    const later = there.paths.flatMap((path) => nextWriters.get(path) ?? []).sort(byActivation)
    if (there.state === 'ACTIVE') for (const path of there.paths) nextWriters.set(path, there)
    return { there, successor: later[0], isOverwritten: later.length === there.paths.length }
  })
  return newestFirst.reverse()
}

async function findProposals(
  route: FederationRoute,
  { changeId, state }: ChangeSummary,
): Promise<Pick<Surveyed, 'here' | 'back'>> {
  return {
    here: await proposalsOf(route, changeId, 'carry'),
    back: state === 'ACTIVE' ? noProposals : await proposalsOf(route, changeId, 'take back'),
  }
}

/** A copy that an earlier document has brought still follows the rollback of its source. */
async function surveyFormer(
  route: FederationRoute,
  rolledBack: readonly ChangeSummary[],
  memory: CourierMemory,
): Promise<readonly Surveyed[]> {
  const all = await mapInGroups(rolledBack, async (there): Promise<Surveyed> => {
    const { here, back } = memory.recall(there, false) ?? (await findProposals(route, there))
    const next = nextStep({ there: there.state, here: here.state, back: back.state })
    return { there, here, back, next, kept: [], lacking: [] }
  })
  for (const one of all) memory.keep(one, false)
  return all.filter(({ here }) => here.last !== undefined)
}

function notCarried(there: ChangeSummary, note: string): Surveyed {
  return { there, here: noProposals, back: noProposals, next: 'none', kept: [], lacking: [], note }
}

type Examined = Dependencies & { readonly writes?: LocalWrites }

/** Keeps a change from being proposed before what it builds on. `all` is in the order of activation. */
async function holdBack(
  route: FederationRoute,
  { cluster: { carry } }: Followed,
  all: readonly Surveyed[],
  isSettled: IsSettled,
): Promise<readonly Surveyed[]> {
  // The nodes take no older change after a later one, so the rest of the older one would never come.
  const unfinished = new Map<Path, Hex16>()
  async function examine(change: ChangeSummary): Promise<Examined> {
    const { value: view } = await route.there.getChange(change.changeId)
    const { body } = openRevision(view, { clusterId: route.sourceId })
    const dependencies = await findDependencies({ route, carry, change, isSettled }, body)
    return { ...dependencies, writes: await findLocalWrites(route, { carry }, body) }
  }
  async function decide(one: Surveyed): Promise<Surveyed> {
    const { dueAt: _dueAt, ...undated } = one
    const held = (note: string): Surveyed => ({ ...undated, next: 'none', note })
    // The whole would overwrite what people have set, with values that are replaced in part.
    if (one.kept.length < one.there.paths.length && one.lacking.length === 0) return held(setByHand)
    const hasSecrets = one.kept.some(({ content }) => content.kind === 'sealed')
    if (hasSecrets && one.lacking.length === 0) return held(setByHand)
    const [earlier] = one.there.paths.flatMap((path) => unfinished.get(path) ?? [])
    if (earlier !== undefined)
      return {
        ...held(`it waits for ${shortId(earlier)}, which wrote one of its paths before it`),
        isBehind: true,
      }
    const { dependsOn, note, needsPeople, writes } = await examine(one.there).catch(
      (thrown: unknown): Examined => ({
        needsPeople: true,
        dependsOn: [],
        note: `it or what it depends on cannot be read: ${CountersignError.from(thrown).message}`,
      }),
    )
    if (note === undefined && writes?.ops.length === 0)
      return { ...undated, next: 'none', ...(await explainEmpty(route, one, writes, dependsOn)) }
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

/** A proposal must write something. So people are asked for such secrets without one, once all that they need is in effect. */
async function explainEmpty(
  { here }: FederationRoute,
  { lacking }: Surveyed,
  { secrets }: LocalWrites,
  dependsOn: readonly Hex16[],
): Promise<Pick<Surveyed, 'note' | 'stuck'>> {
  if (secrets.length === 0) return { note: 'it only deletes what does not exist here' }
  for (const changeId of dependsOn) {
    const { state, rollout } = (await here.getChange(changeId)).value
    if (state !== 'ACTIVE' || (rollout !== undefined && rollout.moves.length < rollout.stages))
      return { note: `it writes only secrets, which wait for ${shortId(changeId)} here` }
  }
  const own = `Seal your own: ${firstFew(lacking, pathsNamedMax)}`
  return { note: `it writes only secrets, which are not carried. ${own}`, stuck: 'SECRET_MISSING' }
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

interface Listing {
  /** The changes that the document admits. Each lists only its carried paths. */
  readonly listed: readonly ChangeSummary[]
  /** The changes that are rolled back, and that only an earlier version of the document may have brought. */
  readonly rolledBack: readonly ChangeSummary[]
}

/** A rollback shows in the state of its target. */
async function listFollowed(
  route: FederationRoute,
  { cluster, versions }: Followed,
  memory: CourierMemory,
): Promise<Listing> {
  const own = versions.flatMap((one) => (one?.clusterId === cluster.clusterId ? [one] : []))
  const listed = new Map<Hex16, ChangeSummary>()
  const rolledBack = new Map<Hex16, ChangeSummary>()
  for (const prefix of new Set(own.flatMap(({ carry }) => carry.map(({ from }) => from)))) {
    const isCurrent = cluster.carry.some(({ from }) => from === prefix)
    for (const change of await memory.list(route, prefix)) {
      const { changeId, kind, state, activatedIndex = 0 } = change
      if (kind === 'rollback' || !change.paths.some((path) => path.startsWith(prefix))) continue
      const carriedBy = ({ carry }: FederatedCluster): readonly Path[] =>
        change.paths.filter((path) => pathHere(path, carry) !== null)
      const paths = carriedBy(cluster)
      const isNew = activatedIndex > followedSince(cluster, versions, paths)
      if (isNew && isCurrent) listed.set(changeId, { ...change, paths })
      const mayHaveCome = (one: FederatedCluster): boolean =>
        activatedIndex > one.since && carriedBy(one).length > 0
      if (state === 'ROLLED_BACK' && !(isNew && paths.length > 0) && own.some(mayHaveCome))
        rolledBack.set(changeId, change)
    }
  }
  return {
    listed: [...listed.values()].sort(byActivation),
    rolledBack: [...rolledBack.values()].filter((one) => !isRoutine(one)),
  }
}

export interface ChangeStates {
  /** The change's state in the followed cluster. `HELD`: it is active there, and must not take effect here now. */
  readonly there: ChangeState | 'HELD'
  /** The state of its latest local proposal. */
  readonly here?: ChangeState | undefined
  /** The state of the latest local proposal to roll it back. */
  readonly back?: ChangeState | undefined
}

export function nextStep({ there, here, back }: ChangeStates): FederationStep {
  if (there === 'ACTIVE') return mayProposeAgain(here) ? 'propose' : 'none'
  if (here !== undefined && isOpen(here)) return 'withdraw'
  if (there !== 'ROLLED_BACK') return 'none'
  return here === 'ACTIVE' && mayProposeAgain(back) ? 'take-back' : 'none'
}
