/**
 * Determines the status of a deployment: approved, requested, refused, or none of these. Everything is read from the
 * cluster, so the gate keeps no state and every attempt of a job gets the same answer.
 */
import { isOpen, type Hex32, type Path, type Revision } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { gateRequestIn } from '../../base/stored-marks.js'
import {
  approvedBy,
  checkDeployment,
  deploymentPath,
  deploymentValue,
  type DeploymentClaim,
  type Deployment,
  type DeploymentEntry,
} from '../../domain/deployments/index.js'
import { openRevision, type OpenedRevision } from '../../client/api/index.js'
import {
  isClosedAsTwin,
  objectionIn,
  replacementOf,
  revocationIn,
  setsPath,
  strandedComment,
  withdrawalComment,
} from '../../domain/changes/index.js'
import type { ChangeSummary, ChangeView, HistoryView } from '../../domain/queries/index.js'
import type {
  ApprovedSubject,
  DeploymentStatus,
  GateIdentity,
  GateObstacle,
  Unrequested,
} from './subject.js'

export async function readStatus(
  identity: GateIdentity,
  deployment: Deployment,
  expired: Revision,
): Promise<DeploymentStatus> {
  const { clusterId } = identity
  const { status, changes } = await readDigest(identity, deployment, expired)
  const change = oldestAsking(changes, clusterId, (each) => asksFor(each, clusterId, deployment))
  return change === undefined ? status : { kind: 'asked', change }
}

/** Returns whether the digest is approved, and if it is not, the changes that have asked for it since its last write. */
export async function readDigest(
  identity: GateIdentity,
  deployment: Deployment,
  expired: Revision,
): Promise<{
  readonly status: ApprovedSubject | Unrequested
  readonly changes: readonly ChangeView[]
}> {
  const { client, clusterId } = identity
  const path = deploymentPath(deployment)
  const check: DeploymentClaim['check'] = (entry) => checkDeployment(entry, deployment)
  // List the changes first, so that one that becomes active between the two reads appears in the write.
  const { value: listed } = await client.listChanges({ prefix: path })
  const [write] = (await client.history(path, { limit: 1 })).value
  const summaries = listed.filter(({ paths }) => paths.includes(path))
  const isApproved = write !== undefined && check(write).kind === 'approved'
  const overruled = isApproved
    ? await vetoAgainst(write, summaries, identity, { path, check })
    : undefined
  if (isApproved && overruled === undefined && write.modRevision > expired) {
    const { changeId, modRevision: revision } = write
    return { status: { kind: 'approved', changeId, revision, needs: [] }, changes: [] }
  }

  const changes: ChangeView[] = []
  for (const { changeId, updatedIndex, state } of summaries) {
    // The last write of the path supersedes all changes that were closed before it.
    if (!isOpen(state) && updatedIndex <= (write?.modRevision ?? 0)) continue
    const { value: change } = await client.getChange(changeId)
    if (setsPath(change, clusterId, path) && !isClosedAsTwin(change)) changes.push(change)
  }
  if (overruled !== undefined) changes.push(overruled)
  const objections = changes.flatMap((change) => objectionFor(identity, change) ?? [])
  const revocation = write === undefined || isApproved ? [] : [endOf(write, check)]
  const status: Unrequested = {
    kind: 'unasked',
    // A replacement comes last, so that it hides no rejection.
    obstacles: [...objections, ...revocation]
      .sort((a, b) => Number(a.kind === 'superseded') - Number(b.kind === 'superseded'))
      .slice(0, 1),
    newest: summaries[0]?.changeId ?? null,
    attempt: changes[0],
    isRenewal: isApproved,
    writes: [{ path, value: deploymentValue(deployment), modRevision: revisionOf(write) }],
    asserts: [],
  }
  return { status, changes }
}

/** An approval with another summary of the plan blocks like a revocation. */
function endOf(write: HistoryView, check: DeploymentClaim['check']): GateObstacle {
  const checked = check(write)
  const isOtherPlan = checked.kind === 'malformed' && approvedBy(write) !== null
  return { ...revocationIn(write), write, ...(isOtherPlan && { text: checked.why }) }
}

export function revisionOf(write: HistoryView | undefined): Revision {
  return write === undefined || write.content.kind === 'deleted' ? 0 : write.modRevision
}

/** Takes the oldest open change, so that all jobs wait for the same one. `changes` has the newest first. */
export function oldestAsking(
  changes: readonly ChangeView[],
  clusterId: Hex32,
  asks: (change: ChangeView) => boolean,
): ChangeView | undefined {
  const veto = lastVeto(changes)
  return changes.findLast(
    (change) =>
      isOpen(change) &&
      asks(change) &&
      (veto === undefined || isAskedAgain(change, veto, clusterId)),
  )
}

/** A withdrawal is an objection only on the gate's own change, because any proposer can open one and withdraw it. */
export function objectionFor(
  { person }: Pick<GateIdentity, 'person'>,
  change: ChangeView,
): GateObstacle | null {
  const objection = objectionIn(change)
  const isOthers = person !== undefined && change.revisions[0]?.author !== person
  if (objection?.kind !== 'withdrawn') return objection
  if (isOthers || withdrawalComment(change) === strandedComment) return null
  const newer = replacementOf(change)
  if (newer === undefined) return objection
  const { changeId } = change
  const text = `Change ${shortId(changeId)} was replaced by the newer change ${shortId(newer)}.`
  return { kind: 'superseded', changeId, text }
}

/** Returns the vetoed change that this approval bypassed. Below feature level 11, identical changes survive a veto. */
export async function vetoAgainst(
  write: HistoryView,
  summaries: readonly ChangeSummary[],
  { client, clusterId }: GateIdentity,
  { path, check }: Pick<DeploymentClaim, 'path' | 'check'>,
): Promise<ChangeView | undefined> {
  const rejected = summaries.filter(
    ({ state, updatedIndex }) => state === 'REJECTED' && updatedIndex < write.modRevision,
  )
  // A rollback has no author, and restores an approval that was given before.
  if (rejected.length === 0 || write.author === '') return undefined
  const vetoed: ChangeView[] = []
  for (const { changeId } of rejected) {
    const { value: change } = await client.getChange(changeId)
    const isOfThis = check(entryIn(openRevision(change, { clusterId }), path)).kind === 'approved'
    if (isOfThis && !isClosedAsTwin(change)) vetoed.push(change)
  }
  const veto = lastVeto(vetoed)
  if (veto === undefined) return undefined
  const { value: approving } = await client.getChange(write.changeId)
  return isAskedAgain(approving, veto, clusterId) ? undefined : veto
}

function lastVeto(changes: readonly ChangeView[]): ChangeView | undefined {
  const vetoed = changes.filter(({ state }) => state === 'REJECTED')
  return vetoed.sort((a, b) => a.updatedIndex - b.updatedIndex).at(-1)
}

/**
 * Returns true if the change was proposed deliberately after the veto: with `--again`, or manually by a person. Its
 * approvers have then seen the veto, unlike those of an identical change that was already open.
 */
function isAskedAgain(change: ChangeView, veto: ChangeView, clusterId: Hex32): boolean {
  const { body, rationale = '' } = openRevision(change, { clusterId })
  const isLater = (change.revisions.at(-1)?.index ?? 0) > veto.updatedIndex
  // The gate renews only an approval that has answered the veto.
  const isOfGate = gateRequestIn(rationale) !== undefined
  return isLater && (body.sponsor === undefined || isOfGate)
}

/**
 * Checks in the signed bytes that the change approves this artifact and does nothing else. Its source may differ,
 * because two commits can build the same digest.
 */
export function asksFor(change: ChangeView, clusterId: Hex32, deployment: Deployment): boolean {
  const opened = openRevision(change, { clusterId })
  const checked = checkDeployment(entryIn(opened, deploymentPath(deployment)), deployment)
  const isSame = checked.kind === 'approved' && checked.deployment.artifact === deployment.artifact
  return isSame && opened.body.ops.length === 1
}

/** Returns the value that a revision puts at the path, unless it is sealed or missing. */
export function entryIn({ body, values }: OpenedRevision, path: Path): DeploymentEntry | undefined {
  const op = body.ops.find((each) => each.path === path)
  if (op?.action !== 'put' || 'sealed' in op) return undefined
  const value = 'value' in op ? op.value : values.get(op.detached.digest)
  return value === undefined ? undefined : { path, content: { kind: 'value', value } }
}
