/** Decides whether a value or a receipt approves a digest for a target. The caller has checked the signatures. */
import {
  durationMs,
  type Hex16,
  type Id,
  type Ms,
  type Path,
  type PlanSummary,
} from '../../core/approval/index.js'
import type { ReceiptFileReport, ProvenChange } from '../../core/audit/receipt/index.js'
import { canonicalText } from '../../core/signing/index.js'
import type { RecordedWrite } from './recorded-write.js'
import { deploymentAt, shortDigest, type DeploymentKey } from './names.js'
import { readDeploymentValue, type Deployment } from './document.js'

export interface NotApproved {
  /**
   * `absent`: there is no value for this digest and target. `revoked`: the value was deleted or rolled back.
   * `malformed`: the value at the path is not a matching approval. `unverified`: the receipt is not valid.
   */
  readonly kind: 'absent' | 'revoked' | 'malformed' | 'unverified'
  /** A sentence for people. It quotes nothing but the target and the digest. */
  readonly why: string
}

export type EntryVerdict =
  | { readonly kind: 'approved'; readonly deployment: Deployment }
  | NotApproved

export interface DeploymentEntry {
  readonly path: Path
  readonly content: RecordedWrite['content']
}

/**
 * Checks an entry, a write from a watch or a history row. Pass null if the path is not set. The verdict is only as
 * trustworthy as the entry: read it with `trust`, or from an edge's verified copy.
 */
export function checkDeployment(
  entry: DeploymentEntry | null | undefined,
  requested: DeploymentKey & Pick<Deployment, 'plan'>,
): EntryVerdict {
  const checked = readApproval(entry, requested)
  if (checked.kind !== 'approved') return checked
  const why = planMismatch(checked.deployment, requested)
  return why === null ? checked : { kind: 'malformed', why }
}

/** The summary is the proposer's claim. So only somebody who derives it from the file again may rely on the approval. */
function planMismatch(approved: Deployment, { plan }: Pick<Deployment, 'plan'>): string | null {
  const what = `The approval of ${shortDigest(approved.digest)} for ${approved.target}`
  if (approved.plan === undefined) {
    return plan === undefined
      ? null
      : `${what} has no summary, so its approvers did not see the plan.`
  }
  if (plan === undefined) return `${what} is for a plan. Check it with --plan.`
  if (canonicalText(plan) === canonicalText(approved.plan)) return null
  const withoutRuns = (summary: PlanSummary): string =>
    canonicalText({ ...summary, provision: [], other: [] })
  return withoutRuns(plan) === withoutRuns(approved.plan)
    ? `${what} has another summary of what the plan runs. Version 0.2 left out removed blocks and ephemeral resources. Plan again, and have that file approved with this version's \`countersign gate\`.`
    : `${what} has another summary than the file, so its approvers saw other changes.`
}

/** As {@link checkDeployment}, with any summary of a plan. It serves to list and revoke approvals, not to deploy. */
export function readApproval(
  entry: DeploymentEntry | null | undefined,
  requested: DeploymentKey,
): EntryVerdict {
  const what = `${shortDigest(requested.digest)} for ${requested.target}`
  const key = entry == null ? null : deploymentAt(entry.path)
  if (entry == null || key === null || !isSame(key, requested)) {
    return { kind: 'absent', why: `There is no approval of ${what}.` }
  }
  const { content } = entry
  if (content.kind === 'deleted') {
    return { kind: 'revoked', why: `The approval of ${what} was revoked.` }
  }
  const malformed = (why: string): NotApproved => ({
    kind: 'malformed',
    why: `The value at ${entry.path} is not an approval: ${why}.`,
  })
  if (content.kind === 'sealed') return malformed('it is sealed')
  const read = readDeploymentValue(content.value)
  if (read.kind === 'refused') return malformed(read.why)
  // Policies match on the path and reviewers read the value, so the two must agree.
  if (!isSame(read.deployment, requested)) return malformed('it names another target or digest')
  return { kind: 'approved', deployment: read.deployment }
}

export interface DeploymentApproval {
  readonly kind: 'approved'
  readonly deployment: Deployment
  readonly changeId: Hex16
  /** The log index at which the approval took effect. */
  readonly revision: number
  /** Set if the change replaced or revoked this approval, and its rollback restored it at this time. */
  readonly restoredAt?: Ms
  /** Set if the approval is a temporary change. The caller must compare it with its clock. */
  readonly endsAt?: Ms
  /** Null if the receipt lacks the approving change: after such a rollback, or after a restore of the cluster. */
  readonly signed: {
    readonly author: Id
    readonly approvers: readonly Id[]
    /** The time at which the change took effect, as recorded in the log. */
    readonly at: Ms
    /** Absent unless it was an emergency. */
    readonly emergency?: { readonly ratifiedBy: readonly Id[] }
    readonly standing?: NonNullable<ProvenChange['standing']>
  } | null
}

/** What a receipt must show. It needs no cluster. */
export interface DeploymentClaim extends DeploymentKey {
  readonly path: Path
  readonly check: (entry: DeploymentEntry | undefined) => EntryVerdict
}

/**
 * Checks a `report` from `checkReceiptFile`. A receipt covers a rollback that happened before it was issued. It covers
 * nothing later, and no other change that deleted the value.
 */
export function checkReceiptAt(
  report: Pick<ReceiptFileReport, 'verdict' | 'change'> & Partial<Pick<ReceiptFileReport, 'stood'>>,
  { path, check, ...requested }: DeploymentClaim,
): DeploymentApproval | NotApproved {
  const { verdict, change, stood = [] } = report
  if (verdict !== 'valid' || (change === null && stood.length === 0)) {
    return { kind: 'unverified', why: 'The receipt is not verified.' }
  }
  const at = <T extends DeploymentEntry>(entries: readonly T[] = []): T | undefined =>
    entries.find((entry) => entry.path === path)
  if (change === null) {
    const entry = at(stood)
    const checked = check(entry)
    if (checked.kind !== 'approved') return checked
    const { changeId, modRevision: revision } = entry as (typeof stood)[number]
    return { ...checked, changeId, revision, signed: null }
  }
  const {
    changeId,
    author,
    approvers,
    emergency,
    standing,
    takenBack: rolledBack,
    undoneBy,
  } = change
  const restored = at(rolledBack?.written)
  const written = check(at(change.written))
  const checked = restored === undefined ? written : check(restored)
  // The rollback of a release writes the previous release in its place.
  const isReplaced = checked.kind === 'malformed' && written.kind === 'approved'
  const what = `${shortDigest(requested.digest)} for ${requested.target}`
  if (rolledBack?.isEnd && written.kind === 'approved' && checked.kind !== 'approved') {
    return { kind: 'revoked', why: `The approval of ${what} was temporary, and has ended.` }
  }
  if (checked.kind !== 'approved' && !isReplaced) return checked
  if (checked.kind !== 'approved' || undoneBy !== undefined) {
    return { kind: 'revoked', why: `The change that approved ${what} was rolled back.` }
  }
  // A rollback restored the approval, so this change's signers and time are not those of the approval.
  if (restored !== undefined && rolledBack != null) {
    return {
      ...checked,
      changeId,
      revision: rolledBack.index,
      restoredAt: rolledBack.at,
      signed: null,
    }
  }
  const signed = {
    author,
    approvers,
    at: change.at,
    ...(emergency && { emergency }),
    ...(standing && { standing }),
  }
  return { ...checked, changeId, revision: change.index, signed, ...endOf(change) }
}

/** The nodes count from their next Tick, up to some seconds later. Their word can only shorten what people signed. */
function endOf({ temporary, at }: ProvenChange): Pick<DeploymentApproval, 'endsAt'> {
  if (temporary === undefined) return {}
  const { lasts, endedAt = Infinity } = temporary
  return { endsAt: Math.min(at + durationMs(lasts), endedAt) }
}

function isSame(one: DeploymentKey, other: DeploymentKey): boolean {
  return one.target === other.target && one.digest === other.digest
}
