/**
 * Remembers the newest approvals of each deployment target. Every deployment adds a path that stays, so a node lists the
 * paths of a target once, and from then on reads only those that are written.
 */
import {
  deploymentsPrefix,
  digestSegmentStart,
  type Path,
  type Revision,
} from '../../../core/approval/index.js'
import { sortInSteps } from '../../../base/lists-in-steps.js'
import { sharedSteps, type Steps } from '../../../base/steps.js'
import { truncate } from '../../../base/wording.js'
import {
  deploymentLimits,
  imagesOfRelease,
  releaseDigest,
  type Deployment,
} from '../../deployments/index.js'
import { readRelease, releasePath } from '../../kubernetes/index.js'
import { compareCodeUnits, type Json } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  indexOfActivationRowId,
  writeRowId,
  type WriteRow,
} from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { lastRevisionsFrom, originOf } from './folders.js'
import { targetApprovalsMax, unreadApprovalsMax } from './limits.js'
import { approvalIn, targetAt } from './targets.js'
import type { ServiceDeployment } from './types.js'

export interface FleetApproval {
  readonly path: Path
  /** When people approved it. Neither a revocation nor a rollback makes it newer. */
  readonly revision: Revision
  /** When it was proposed. One that has waited for staging can take effect after a newer version. */
  readonly openedIndex: Revision
  readonly deployment: ServiceDeployment
  /** Set for a release. */
  readonly images?: readonly Deployment[]
}

export interface FleetApprovals {
  release: FleetApproval | undefined
  /** Newest first, also those that no longer hold. */
  artifacts: readonly FleetApproval[]
}

interface Remembered {
  readonly read: () => Steps<FleetApprovals>
  /** The paths that may have changed since the last question. */
  readonly written: Set<Path>
}

const memories = new WeakMap<State, Map<string, Remembered>>()

export function* approvalsOf(
  current: () => ReadContext,
  target: string,
): Steps<Readonly<FleetApprovals>> {
  const memory = memoryOf(current().state)
  // A replica can report any folder, so a target without values takes no memory.
  if (!memory.has(target) && !current().state.writeIndex.isWrittenBelow(deploymentsPrefix + target))
    return { release: undefined, artifacts: [] }
  const { read, written } = memory.get(target) ?? {
    read: sharedSteps(() => readNewest(current, target)),
    written: new Set([releasePath(target)]),
  }
  memory.set(target, { read, written })
  const approvals = yield* read()
  for (const path of written) {
    const approval = approvalAt(current().state, target, path)
    if (path === releasePath(target)) approvals.release = approval
    else approvals.artifacts = newestWith(approvals.artifacts, path, approval)
    written.delete(path)
    yield 0
  }
  return approvals
}

function memoryOf(state: State): Map<string, Remembered> {
  const known = memories.get(state)
  if (known !== undefined) return known
  const memory = new Map<string, Remembered>()
  memories.set(state, memory)
  state.entries.listen((path) => {
    const target = targetAt(path) ?? ''
    const written = memory.get(target)?.written.add(path)
    if (written !== undefined && written.size > unreadApprovalsMax) memory.delete(target)
  })
  return memory
}

function* readNewest(current: () => ReadContext, target: string): Steps<FleetApprovals> {
  const last = yield* lastRevisionsFrom(
    current,
    `${deploymentsPrefix}${target}/${digestSegmentStart}`,
  )
  let artifacts: readonly FleetApproval[] = []
  for (const [path, revision] of yield* sortInSteps([...last], (a, b) => b[1] - a[1])) {
    // No approval is newer than the last write of its path.
    if (revision < (artifacts[targetApprovalsMax - 1]?.revision ?? 0)) break
    artifacts = newestWith(artifacts, path, approvalAt(current().state, target, path))
    yield 0
  }
  return { release: undefined, artifacts }
}

function newestWith(
  known: readonly FleetApproval[],
  path: Path,
  approval: FleetApproval | undefined,
): readonly FleetApproval[] {
  return known
    .filter((one) => one.path !== path)
    .concat(approval ?? [])
    .sort((a, b) => b.revision - a.revision || compareCodeUnits(a.path, b.path))
    .slice(0, targetApprovalsMax)
}

const endings = { change: 'revoked', rollback: 'rolled-back', end: 'ended' } as const

/** Returns undefined if the path has no approval, and had none before it was deleted. */
export function approvalAt(state: State, target: string, path: Path): FleetApproval | undefined {
  const last = state.writes.get(writeRowId(path, state.writeIndex.lastRevision(path) ?? 0))
  if (last === undefined) return undefined
  const isGone = last.content.kind === 'deleted'
  const put = isGone ? writeBefore(state, last) : last
  if (put === undefined || !('value' in put.content)) return undefined
  const subject = subjectOf(target, path, put.content.value)
  if (subject === undefined) return undefined
  const { images, ...named } = subject
  const approving = approvingWrite(state, put)
  const deployment: ServiceDeployment = {
    target,
    ...named,
    state: isGone ? endings[originOf(state, last.changeId, last.modRevision).of] : 'approved',
    changeId: (isGone ? last : approving).changeId,
  }
  const revision = approving.modRevision
  const openedIndex = state.changes.get(approving.changeId)?.openedIndex ?? revision
  return { path, revision, openedIndex, deployment, ...(images && { images }) }
}

function writeBefore(state: State, { path, modRevision }: WriteRow): WriteRow | undefined {
  return state.writes.get(writeRowId(path, state.writeIndex.revisionBefore(path, modRevision) ?? 0))
}

/** A rollback brings back what the path had before the change that it undoes. */
function approvingWrite(state: State, put: WriteRow): WriteRow {
  let write = put
  for (let step = 0; step < targetApprovalsMax; step++) {
    const { changeId, modRevision } = write
    if (originOf(state, changeId, modRevision).of === 'change') break
    const undone = indexOfActivationRowId(state.changes.get(changeId)?.activation ?? '0')
    const earlier = writeBefore(state, { ...write, modRevision: undone })
    if (earlier === undefined) break
    write = earlier
  }
  return write
}

type Subject = Pick<ServiceDeployment, 'kind' | 'name' | 'digest'> & Pick<FleetApproval, 'images'>

function subjectOf(target: string, path: Path, value: Json): Subject | undefined {
  if (path !== releasePath(target)) {
    const approval = approvalIn(path, value)
    return approval && { kind: 'artifact', name: approval.artifact, digest: approval.digest }
  }
  const read = readRelease(value, target)
  if (read.kind !== 'ok') return undefined
  const { release } = read
  const name = truncate(release.source?.commit ?? '', deploymentLimits.textBytesMax)
  const images = imagesOfRelease(release).slice(0, deploymentLimits.releaseImagesMax)
  return { kind: 'release', name, digest: releaseDigest(release), images }
}
