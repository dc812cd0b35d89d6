/**
 * Determines the status of a deployment: approved, requested, refused, or none of these. Everything is read from the
 * cluster, so the gate keeps no state and every attempt of a job gets the same answer.
 */
import { isOpen, type Hex16, type Hex32, type Id, type Revision } from '../../approval/index.js'
import {
  deploymentPath,
  checkDeployment,
  type Deployment,
  type DeploymentKey,
} from '../../client/deployments/index.js'
import { openRevision, type CountersignClient, type OpenedRevision } from '../../client/index.js'
import {
  isClosedAsTwin,
  objectionIn,
  revocationIn,
  setsPath,
  type Objection,
} from '../../client/review/index.js'
import type { ChangeSummary, ChangeView, HistoryView } from '../../state-machine/index.js'

export type DeploymentStatus =
  | { readonly kind: 'approved'; readonly changeId: Hex16 }
  | { readonly kind: 'asked'; readonly change: ChangeView }
  | Unrequested

export interface Unrequested {
  readonly kind: 'unasked'
  /** The latest rejection, withdrawal or revocation. It blocks new proposals until `--again` names its change. */
  readonly objection: Objection | null
  /** The newest change on the path, in any state. */
  readonly newest: Hex16 | null
  /** The path's revision, or 0 if the path is not set. */
  readonly modRevision: Revision
}

export interface GateIdentity {
  readonly client: CountersignClient
  readonly clusterId: Hex32
  /** The person that the gate runs as, if any. */
  readonly person: Id | undefined
}

/** Prefix of the reason of a change that the gate proposes after an objection. */
export const askedAgain = 'Asked again.'

export async function readStatus(
  identity: GateIdentity,
  deployment: Deployment,
): Promise<DeploymentStatus> {
  const { client, clusterId } = identity
  const path = deploymentPath(deployment)
  // List the changes first, so that one that becomes active between the two reads appears in the write.
  const { value: listed } = await client.listChanges({ prefix: path })
  const [write] = (await client.history(path, { limit: 1 })).value
  const summaries = listed.filter(({ paths }) => paths.includes(path))
  const isApproved = write !== undefined && checkDeployment(write, deployment).kind === 'approved'
  const overruled = isApproved
    ? await vetoAgainst(write, summaries, identity, deployment)
    : undefined
  if (isApproved && overruled === undefined) return { kind: 'approved', changeId: write.changeId }

  const changes: ChangeView[] = []
  for (const { changeId, updatedIndex, state } of summaries) {
    // The last write of the path supersedes all changes that were closed before it.
    if (!isOpen(state) && updatedIndex <= (write?.modRevision ?? 0)) continue
    const { value: change } = await client.getChange(changeId)
    if (setsPath(change, clusterId, path) && !isClosedAsTwin(change)) changes.push(change)
  }
  if (overruled !== undefined) changes.push(overruled)
  const veto = lastVeto(changes)
  // Take the oldest, so that all jobs wait for the same change.
  const asked = changes.findLast(
    (change) =>
      isOpen(change) &&
      asksFor(change, clusterId, deployment) &&
      (veto === undefined || isAskedAgain(change, veto, clusterId)),
  )
  if (asked !== undefined) return { kind: 'asked', change: asked }
  const [latestObjection] = changes.flatMap((change) => objectionFor(identity, change) ?? [])
  return {
    kind: 'unasked',
    objection: latestObjection ?? (write === undefined ? null : revocationIn(write)),
    newest: summaries[0]?.changeId ?? null,
    modRevision: write === undefined || write.content.kind === 'deleted' ? 0 : write.modRevision,
  }
}

/** A withdrawal is an objection only on the gate's own change, because any proposer can open one and withdraw it. */
export function objectionFor({ person }: GateIdentity, change: ChangeView): Objection | null {
  const objection = objectionIn(change)
  const isOthers = person !== undefined && change.revisions[0]?.author !== person
  return objection?.kind === 'withdrawn' && isOthers ? null : objection
}

/** Returns the vetoed change that this approval bypassed. Below feature level 11, identical changes survive a veto. */
async function vetoAgainst(
  write: HistoryView,
  summaries: readonly ChangeSummary[],
  { client, clusterId }: GateIdentity,
  key: DeploymentKey,
): Promise<ChangeView | undefined> {
  const rejected = summaries.filter(
    ({ state, updatedIndex }) => state === 'REJECTED' && updatedIndex < write.modRevision,
  )
  // A rollback has no author, and restores an approval that was given before.
  if (rejected.length === 0 || write.author === '') return undefined
  const vetoed: ChangeView[] = []
  for (const { changeId } of rejected) {
    const { value: change } = await client.getChange(changeId)
    const isOfThis = approvalIn(openRevision(change, { clusterId }), key) !== null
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
  return isLater && (body.sponsor === undefined || rationale.startsWith(askedAgain))
}

/**
 * Checks in the signed bytes that the change approves this artifact and does nothing else. Its source may differ,
 * because two commits can build the same digest.
 */
export function asksFor(change: ChangeView, clusterId: Hex32, deployment: Deployment): boolean {
  const opened = openRevision(change, { clusterId })
  return (
    opened.body.ops.length === 1 && approvalIn(opened, deployment)?.artifact === deployment.artifact
  )
}

function approvalIn({ body, values }: OpenedRevision, key: DeploymentKey): Deployment | null {
  const op = body.ops.find(({ path }) => path === deploymentPath(key))
  if (op?.action !== 'put' || 'sealed' in op) return null
  const value = 'value' in op ? op.value : values.get(op.detached.digest)
  if (value === undefined) return null
  const checked = checkDeployment({ path: op.path, content: { kind: 'value', value } }, key)
  return checked.kind === 'approved' ? checked.deployment : null
}
