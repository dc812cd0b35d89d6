/** Compares a followed cluster's changes with their local proposals. The courier stores nothing itself. */
import { durationMs, followedSince, isOpen, type ChangeState } from '../../core/approval/index.js'
import type { Hex16, Path } from '../../core/approval/index.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { isReplacedAtOrigin } from '../../base/stored-marks.js'
import type { ChangeSummary, ChangeView, HistoryView } from '../../domain/queries/index.js'
import { sha256OfText } from '../../core/signing/index.js'
import { pathHere } from '../../core/state-machine/index.js'
import { lookUpDerivedId } from '../../client/changes/index.js'
import { openRevision } from '../../domain/wording/review/index.js'
import type { Followed, Route } from './followed.js'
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
}

interface Proposals {
  readonly last?: ChangeSummary | undefined
  /** The state of the last proposal, unless another may follow it. */
  readonly state?: ChangeState
  /** The id of the proposal that has `state`, or else of the next. A second courier computes the same id and finds it taken. */
  readonly nextId: Hex16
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
    listed.filter((one) => !isRoutine(one)),
    async (there) => ({
      there,
      here: await proposalsOf(route, there, 'carry'),
      back: there.state === 'ACTIVE' ? none : await proposalsOf(route, there, 'take back'),
    }),
  )
  const imported = new Set(changes.flatMap(({ here, back }) => [here.nextId, back.nextId]))
  const isSettled = async (path: Path, write: HistoryView): Promise<boolean> => {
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
    const { time, isReplaced, kept } = standing
    const step = nextStep({
      there: isReplaced ? 'REPLACED' : there.state,
      here: here.state,
      back: back.state,
    })
    const next = step === 'propose' && time === undefined ? 'none' : step
    const due = next === 'propose' && time && { dueAt: time.from + durationMs(cluster.after) }
    const lacking = await mapInGroups(due || isReplaced ? kept : [], async (write) => {
      const path = pathHere(write.path, cluster.carry) ?? write.path
      // A path that cannot be read fails in its own step, and must not hold up the other changes.
      return (await isSettled(path, write).catch(() => false)) ? [] : [path]
    })
    all.push({ there, here, back, next, ...standing, ...due, lacking: lacking.flat() })
  }
  for (const there of latestOnTheirPaths(listed).filter(isRoutine)) {
    const what = there.end ? 'a temporary change' : 'a pre-approved change'
    const note = `${what}, which holds only there`
    all.push({ there, here: none, back: none, next: 'none', kept: [], lacking: [], note })
  }
  return all.reverse().sort((a, b) => byActivation(a.there, b.there))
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

const none: Proposals = { nextId: '' }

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
      if (isNew && paths.length > 0 && change.kind !== 'rollback')
        found.set(change.changeId, { ...change, paths })
    }
  }
  return [...found.values()].sort(byActivation)
}

/**
 * Finds the local proposals by ids derived from the change, so that none is made twice. `purpose` is hashed into the
 * id, so its values must not change.
 */
async function proposalsOf(
  { here, clusterId }: Route,
  { changeId }: ChangeSummary,
  purpose: 'carry' | 'take back',
): Promise<Proposals> {
  let last: ChangeSummary | undefined
  for (let attempt = 0; ; attempt += 1) {
    const text = `${clusterId} ${changeId} ${purpose} ${attempt}`
    const nextId = sha256OfText(text).slice(0, 32)
    const change = await lookUpDerivedId(here, nextId)
    if (change === 'free') return { nextId, last }
    if (change === 'taken') continue
    // The nodes have verified the origin, which an unrelated change under this id lacks.
    const { origin, kind } = openRevision(change, { clusterId, revision: 1 }).body
    if (origin?.changeId !== changeId || (kind === 'rollback') === (purpose === 'carry')) continue
    last = change
    if (!mayProposeAgain(last.state) && !wasReplaced(change))
      return { nextId, last, state: last.state }
  }
}

function wasReplaced({ actions }: ChangeView): boolean {
  const comments = actions.find(({ action }) => action === 'withdraw')?.detached ?? []
  return comments.some((part) => isReplacedAtOrigin(new TextDecoder().decode(part)))
}

/** The local action that follows from a change's state in the other cluster. */
export type NextStep = 'propose' | 'withdraw' | 'take-back' | 'none'

export interface ChangeStates {
  /** The change's state in the followed cluster. */
  readonly there: ChangeState | 'REPLACED'
  /** The state of its latest local proposal. */
  readonly here?: ChangeState | undefined
  /** The state of the latest local proposal to roll it back. */
  readonly back?: ChangeState | undefined
}

/** A proposal that ended without a decision may be made again, based on the current values. */
function mayProposeAgain(state: ChangeState | undefined): boolean {
  return state === undefined || state === 'STALE' || state === 'EXPIRED'
}

export function nextStep({ there, here, back }: ChangeStates): NextStep {
  if (there === 'ACTIVE') return mayProposeAgain(here) ? 'propose' : 'none'
  if (here !== undefined && isOpen(here)) return 'withdraw'
  if (there !== 'ROLLED_BACK') return 'none'
  return here === 'ACTIVE' && mayProposeAgain(back) ? 'take-back' : 'none'
}
