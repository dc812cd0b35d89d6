/** Warns signers of what a change or its rollback does beyond its own diff. It names only its own paths, and ids and documents, which are public. */
import { isOpen } from '../../../core/approval/change-state.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { shortId } from '../../../base/short-id.js'
import { describeWidenings, trueCopyText } from '../../governance/index.js'
import type { ReadContext, ApplyContext } from '../../../core/state-machine/apply-context.js'
import {
  findDependencies,
  findDependents,
  isRevocable,
} from '../../../core/state-machine/dependencies.js'
import { findFollowed } from '../../../core/state-machine/promotion/links.js'
import { widenedBy } from '../../../core/state-machine/readers/widenings.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import { inOwnSlice } from '../../../core/state-machine/state/large-change.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import {
  findUnfinishedBefore,
  stillRestsOn,
} from '../../../core/state-machine/rollback/rests-on.js'
import { grantInForce } from '../../../core/state-machine/rollback/grant.js'
import { warnOfLastAuditor } from './auditor-warnings.js'
import { warnOfFlags } from './flag-warnings.js'
import { warnOfSchemas } from './schema-warnings.js'
import { warnOfOldSecrets } from './secret-warnings.js'
import { isTemporary } from '../../../core/state-machine/state/change-index.js'
import { warnOfEarlyEnd } from '../standing/early-end-warning.js'
import { warnOfStanding } from '../standing/standing-warnings.js'
import { warnOfTemporary } from '../standing/temporary-warnings.js'
import { firstFew, counted } from '../../../base/wording.js'
import { equalsOriginals, findRename } from '../../../core/state-machine/services/unread.js'

export function warnOfSideEffects(
  context: ReadContext,
  change: ChangeRow,
): { readonly warnings?: readonly string[] } {
  if (!isOpen(change)) {
    const { state } = context
    const awaitsRatification = state.changeIndex.underReview.has(change.changeId)
    const warnings = [
      ...(isTemporary(change) ? warnOfEarlyEnd(state, change) : []),
      ...(awaitsRatification ? warnOfRollouts(state, change) : []),
    ]
    return warnings.length === 0 ? {} : { warnings }
  }
  const { state, reader } = context
  const { ops, target, stages } = reader.body(change)
  // Nothing is sealed yet for a service that the change adds, and its own sentences name its folders.
  const widenings = widenedBy(state, ops).filter(
    ({ kind, who }) => kind === 'read' || state.governance.services.has(who),
  )
  const dependents = target === undefined ? [] : findDependents(state, target)
  const warnings = [
    ...describeWidenings(widenings),
    ...warnOfLastAuditor(state, ops),
    ...(dependents.length === 0
      ? []
      : [
          `This rolls back what these active changes depend on: ${dependents.map(shortId).join(', ')}. Check with \`countersign show\` that each is safe without it.`,
        ]),
    ...warnOfOldSecrets(state, reader.body(change)),
    ...warnOfSchemas(state, reader.body(change)),
    ...warnOfFlags(context, change),
    ...warnOfCopies(context, change),
    ...warnOfBlockedRollbacks(context, change),
    ...warnOfRollouts(state, change),
    ...warnOfStanding(context, change),
    ...warnOfTemporary(context, change),
    ...(target === undefined ? warnOfLapses(state, change, (stages?.length ?? 0) > 1) : []),
  ]
  return warnings.length === 0 ? {} : { warnings }
}

/** A choice is never open. `step` is the preview in which it has just taken effect. */
export function warnOfChoice(
  step: ApplyContext,
  change: ChangeRow,
): { readonly warnings?: readonly string[] } {
  const paused = step.events.flatMap((event) =>
    event.kind === 'paused' ? shortId(event.changeId) : [],
  )
  const stale = step.events.flatMap((event) =>
    event.kind === 'stateChanged' && event.to === 'STALE' ? shortId(event.changeId) : [],
  )
  const warnings = [
    ...paused.map(
      (id) =>
        `It overwrites a value of change ${id}, and pauses its rollout. See: countersign show ${id}`,
    ),
    ...(stale.length === 0
      ? []
      : [
          `It closes these open changes, which must then be proposed and approved again: ${firstFew(stale, 5)}.`,
        ]),
    ...warnOfTemporary(step, change),
  ]
  return warnings.length === 0 ? {} : { warnings }
}

function warnOfBlockedRollbacks(context: ReadContext, change: ChangeRow): readonly string[] {
  const { state, reader } = context
  if (change.kind === 'emergency') return []
  const body = reader.body(change)
  const followed = new Set(findFollowed(state, body).map(({ changeId }) => changeId))
  const blocked = findDependencies(state, body).filter((id) => {
    const other = state.changes.get(id)
    return (
      other !== undefined &&
      !followed.has(id) &&
      !other.paths.every(isRevocable) &&
      grantInForce(context, other).kind === 'granted'
    )
  })
  if (blocked.length === 0) return []
  return [
    `It depends on ${blocked.map(shortId).join(', ')}, whose pre-approved rollback may then have to wait for that of this change.`,
  ]
}

/** The diff is against the latest values, although most replicas may still run those from before a rollout. */
function warnOfRollouts(state: State, change: ChangeRow): readonly string[] {
  const { changeId, kind, paths } = change
  if (kind !== 'emergency') return []
  const index = state.activationOf(change)?.index ?? Infinity
  const byRollout = inOwnSlice(state, `rollouts under ${changeId}`, paths, () =>
    groupedBy(paths, (path) => findUnfinishedBefore(state, { index }, path)?.changeId ?? ''),
  )
  return [...byRollout].flatMap(([rolloutId, own]) => {
    if (rolloutId === '') return []
    const id = shortId(rolloutId)
    return `It skips the stages of change ${id} at ${firstFew(own, 3)}, and pauses that rollout. That change had not reached all replicas, so even what is shown as unchanged is new to some. See: countersign show ${id}`
  })
}

/** The change shares a path with each of these emergencies, and so has their readers. */
function warnOfLapses(
  state: State,
  { paths, kind }: ChangeRow,
  isStaged: boolean,
): readonly string[] {
  const { underReview } = state.changeIndex
  if (underReview.size === 0) return []
  const own = new Set(paths)
  return [...underReview].sort(compareCodeUnits).flatMap((changeId) => {
    const activation = state.activationOf(state.changes.get(changeId))
    const resting =
      activation?.written.filter(({ path }) => stillRestsOn(state, activation, path)) ?? []
    const shared = resting.filter(({ path }) => own.has(path)).length
    const isPart = shared < resting.length
    if (shared === 0 || (kind === 'emergency' && !isPart)) return []
    const id = shortId(changeId)
    const end = kind === 'emergency' ? 'ratified' : 'fully rolled out'
    const then =
      isPart && (isStaged || kind === 'emergency')
        ? `both are rolled back unless this one is ${end}`
        : isStaged
          ? 'a pause rolls both back, and after its last stage this change has no pre-approved rollback'
          : 'this change has no pre-approved rollback'
    return `It writes over ${isPart ? 'a part of ' : ''}the emergency ${id}. Once the time to ratify that has run out, ${then}. See: countersign show ${id}`
  })
}

/** A renamed service's settings look like new ones, so the node tells the approvers whether they equal the old ones. */
function warnOfCopies(context: ReadContext, change: ChangeRow): readonly string[] {
  const { reader } = context
  const body = reader.body(change)
  const rename = findRename(context, body)
  if (rename === undefined) return []
  if (!equalsOriginals(context, body, rename, () => reader.parts(change))) {
    return [
      `This is no true copy of ${rename.from}: a value differs, or is not final there. Its author should withdraw it, and run the command again.`,
    ]
  }
  const secrets = body.ops.filter((op) => 'sealed' in op).length
  const except = secrets === 0 ? '' : `, but cannot compare ${counted(secrets, 'secret')}`
  return [trueCopyText(rename.from, except)]
}
