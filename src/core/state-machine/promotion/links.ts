/** A change that follows others is a promotion from them, whether or not a rule asks for one: from the first of two linked changes, or from its sources. */
import { predates } from '../../approval/bodies/features.js'
import { isOpen } from '../../approval/change-state.js'
import { durationText } from '../../approval/forms/duration.js'
import { limits } from '../../approval/limits.js'
import { firstOf } from '../../approval/linked-change.js'
import { mayRead } from '../../approval/read-rights.js'
import type { Promotion } from '../../approval/rules/promotion.js'
import type { Path, ProposeBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { folderOf, isDeployed } from './deployments.js'
import { findSources, promotionsOfSources } from './sources.js'

/** Without a rule, the first change stands for its bake time. That of a deployment is an hour, which a job would not outlast. */
const standMaxMs = 15 * 60_000

export function findFirst(state: State, body: ProposeBody): ChangeRow | undefined {
  if (predates(state.governance, 'promotedDeployments')) return undefined
  const id = firstOf(body)
  return id === undefined ? undefined : state.changes.get(id)
}

/** Production does not build on these, so it holds up no rollback of them. */
export function findFollowed(state: State, body: ProposeBody): readonly ChangeRow[] {
  const first = findFirst(state, body)
  return [...(first ? [first] : []), ...(findSources(state, body)?.changes ?? [])]
}

/** Refuses a change that can no longer follow its first one, or one of its sources. */
export function checkLink(state: State, body: ProposeBody): Refusal | null {
  const first = findFirst(state, body)
  for (const followed of findFollowed(state, body)) {
    const { changeId } = followed
    const why = changeId === first?.changeId ? whyBroken(state, body, first) : whyEnded(followed)
    if (why === undefined) continue
    const details = { paths: [], waits: false, follows: changeId }
    return refusal('NOT_PROMOTED', `It follows change ${shortId(changeId)}, ${why}.`, details)
  }
  return null
}

function whyEnded(change: ChangeRow): string | undefined {
  if (isOpen(change) || change.state === 'ACTIVE') return undefined
  return `which is ${change.state.toLowerCase().replace('_', ' ')}`
}

function whyBroken(
  state: State,
  { person, ops }: ProposeBody,
  first: ChangeRow,
): string | undefined {
  const { paths } = first
  // Every Tick checks these paths.
  if (Math.max(paths.length, ops.length) > limits.opsMax)
    return `and a link takes at most ${limits.opsMax} paths`
  if (!paths.every((path) => mayRead(state.governance, person, path)))
    return `which ${person} may not read`
  const isAlike = paths.every(isDeployed)
    ? ops.every(({ action, path }) => action === 'put' && isDeployed(path))
    : paths.length === ops.length
  if (!isAlike) return 'which makes other edits'
  if (first.state !== 'ACTIVE') return whyEnded(first)
  const index = state.activationOf(first)?.index
  const holds = paths.every((path) => state.writeIndex.lastRevision(path) === index)
  return holds ? undefined : 'which was revoked or overwritten'
}

/** Returns none from a change that is open, because the dependency holds this one until then. */
export function linkedPromotions(state: State, body: ProposeBody): readonly Promotion[] {
  return [...promotionsOfFirst(state, body), ...promotionsOfSources(state, body)]
}

/** Returns a key for caches. It differs whenever the result of {@link linkedPromotions} for one revision does. */
export function versionOfLinks(state: State, promotions: readonly Promotion[]): string {
  if (promotions.length === 0) return ''
  const kinds = new Set(
    promotions.map(({ sourceIndex, requiredMs }) => `${sourceIndex} ${requiredMs}`),
  )
  return [state.governance.policiesVersion, promotions.length, ...kinds].join()
}

function promotionsOfFirst(state: State, body: ProposeBody): readonly Promotion[] {
  const first = findFirst(state, body)
  if (first?.state !== 'ACTIVE' || whyBroken(state, body, first) !== undefined) return []
  const { paths } = first
  const requiredMs = Math.min(first.bake?.forMs ?? 0, standMaxMs)
  const stood = durationText(requiredMs)
  const target = paths.every(isDeployed) ? folderOf(paths[0] ?? '') : undefined
  return body.ops.map(({ path }, at) => {
    // Both lists are sorted, and differ only in a prefix.
    const source =
      target === undefined ? (paths[at] ?? '') : target + path.slice(folderOf(path).length)
    const promote = { from: environmentOf(source), to: environmentOf(path), stood }
    return { path, source, promote, requiredMs, isLinked: true }
  })
}

function environmentOf(path: Path): string {
  return isDeployed(path) ? folderOf(path) : path.slice(0, path.indexOf('/', 1) + 1)
}
