/**
 * Proposes changes to people, keys and groups. Related writes go into one signed change. Before it is signed, the user
 * sees its effect on open changes and on who can approve.
 */
import {
  isRedaction,
  checkRulesSatisfiable,
  durationMs,
  featureLevelMax,
  hasFeature,
  openStates,
  overlay,
  whoLosesRights,
  type Op,
  type Genesis,
  type GovernedDocument,
} from '../../core/approval/index.js'
import { failure } from '../../base/failures.js'
import { readLevel } from '../../client/api/index.js'
import { plainWords } from '../../domain/wording/review/index.js'
import { findApprovalGaps } from '../../domain/wording/documents/index.js'
import type { GovernanceSnapshot } from '../../domain/queries/index.js'
import { findApprovalGaps as findingsOfGaps, type Finding } from '../../domain/risk/index.js'
import { documentsOf, delayOf, type IdentityChange } from '../../tasks/people/index.js'
import { proposeOps } from '../changes/propose-change.js'
import {
  valuesOf,
  readGovernance,
  type Governance,
} from '../../client/changes/governed-documents.js'
import type { Output } from '../output.js'
import {
  affectedJson,
  affectedRows,
  predictChanges,
  openWhatIf,
} from '../policies/affected-changes.js'
import type { Session } from '../session.js'
import type { TextOptions } from '../shared-options.js'
import { approveAllLine, renewalsJson } from '../standing/renew.js'
import { keepStandingApprovals } from './keep-standing.js'
import { findLeftBehind, leftBehindLines } from './left-behind.js'

export interface IdentityPlan extends IdentityChange {
  /** Next steps to show after proposing. */
  readonly next?: readonly string[]
  readonly json?: object
  /** The alternative to suggest if too few approvers would be left. */
  readonly otherwise?: string
  /** Proposes further changes that are approved together with this one. */
  readonly followUp?: (changeId: string) => Promise<FollowUp>
  /** Shows what need not hold up the proposals, and returns its part of the JSON. */
  readonly report?: () => Promise<object>
}

export interface FollowUp {
  readonly changeIds: readonly string[]
  readonly json: object
}

/** Returns the change's id. `plan` is called again if people change in the meantime, so it must depend only on its arguments. */
export async function proposeIdentity(
  session: Session,
  { title, reason }: TextOptions,
  plan: (found: Governance, genesis: Genesis) => IdentityPlan | Promise<IdentityPlan>,
): Promise<string> {
  await session.signer() // Report a missing key first.
  const { genesis } = await session.cluster()
  const client = await session.client()
  const found = await readGovernance(client, genesis)
  const first = await plan(found, genesis)
  const documents = documentsOf(first.ops)
  refuseTooFewApprovers(found, documents, genesis, first.otherwise)
  const after = snapshotAfter(found, documents, genesis, await readLevel(client))
  const whatIf = await openWhatIf(session, { ...after, ...found }, after)
  const predicted = await predictChanges(session, whatIf, { states: openStates, limit: openMax })
  const openChanges = predicted.filter(({ effect }) => effect !== 'none')
  const leftBehind = await findLeftBehind(session, found.governed, after.governed, whatIf)
  const { output } = session
  const readers = documentsOf(
    (await client.list('/sys/readers/')).value.flatMap(({ path, content }) =>
      content.kind === 'value' ? { action: 'put', path, value: content.value } : [],
    ),
  )
  const delay = delayOf(
    found,
    documents,
    genesis,
    hasFeature(after, 'accessEffects') ? readers : [],
  )
  if (openChanges.length > 0) {
    output.note('Open changes that this affects:', affectedRows(openChanges, output.columns), '')
  }
  output.note(leftBehindLines(leftBehind))
  const approvals = approvalsAfter(session, found, documents, genesis)
  // The risk report has the same findings, but it is hidden from people who cannot read every path.
  const isReported = valuesOf(readers, 'readers').every((one) => one.members ?? isRedaction(one))
  const remarks = [
    ...(first.remarks ?? []),
    ...(isReported ? [] : approvals.flatMap(({ message, advice }) => [message, `  ${advice}`])),
    ...(delay === undefined
      ? []
      : [
          `This change gives somebody more rights, so it takes effect ${delay} after it is approved.`,
        ]),
  ]
  if (remarks.length > 0) output.note(remarks, '')
  // With --json there is only one line, which also has to name the renewals.
  let json: object = {}
  const result: Output['result'] = (value, lines) => {
    if (output.json) json = value
    else output.result(value, lines)
  }
  const [proposed] = await proposeOps(
    { ...session, output: { ...output, result } },
    async () => {
      const { ops, title: usual } = await plan(await readGovernance(client, genesis), genesis)
      return { ops, title: title ?? usual, reason }
    },
    {
      ...first.json,
      openChanges: openChanges.map(affectedJson),
      leftBehind,
      approvals,
      delay: delay ?? null,
    },
  )
  output.note(first.next ?? [])
  const changeId = proposed?.changeId ?? ''
  const further = await first.followUp?.(changeId)
  const renewals = await keepStandingApprovals(session, {
    changeId,
    after: after.governed,
    losers: [...new Set(first.ops.flatMap((op) => whoLosesRights(found.governed, op as Op)))],
  })
  // `approve` signs in the given order, so the renewals take effect first.
  const ids = [
    ...renewals.flatMap((one) => one.changeId ?? []),
    changeId,
    ...(further?.changeIds ?? []),
  ]
  if (ids.length > 1) output.note(approveAllLine(session, ids))
  const reported = await first.report?.()
  if (output.json)
    output.result(
      { ...json, ...further?.json, ...reported, renewals: renewalsJson(renewals) },
      () => [],
    )
  return changeId
}

/** Returns findings on how the change affects the approval of later changes. */
function approvalsAfter(
  { environment }: Session,
  { governed, standings }: Governance,
  documents: readonly GovernedDocument[],
  { coolOff }: Genesis,
): readonly Finding[] {
  const now = environment.wallMs()
  const gaps = findApprovalGaps({
    before: governed,
    after: overlay(governed, documents),
    registeredAt: (keyId) => {
      const standing = standings.get(keyId)
      // Nodes with an older version do not report the state of keys.
      if (standing === undefined) return governed.key(keyId) === undefined ? undefined : 0
      // A genesis key has no registration time, and counts from the start.
      return standing.registeredAt ?? (standing.state === 'active' ? 0 : undefined)
    },
    coolOffMs: durationMs(coolOff),
    now,
  })
  return findingsOfGaps({ approvals: { gaps, coolOff }, now })
}

/** Refuses a change that would leave too few approvers. The nodes refuse it too, but cannot suggest an alternative. */
function refuseTooFewApprovers(
  { governed }: Governance,
  documents: readonly GovernedDocument[],
  { floor: minimum }: Genesis,
  otherwise: string | undefined,
): void {
  const after = overlay(governed, documents)
  const refused = checkRulesSatisfiable(after, minimum, 'identity', featureLevelMax)
  if (refused?.code !== 'WOULD_STRAND_QUORUM') return
  const { group, policy, rule, without, keys } = refused.details ?? {}
  if (keys !== undefined) {
    const next = 'First register a security key or a device-bound passkey of one more person.'
    throw failure(refused.code, refused.message, next, refused.details)
  }
  const namesGroup =
    typeof group === 'string' && typeof rule === 'string' && typeof policy === 'string'
  const author = typeof without === 'string' ? ` when ${without} proposes` : ''
  throw failure(
    refused.code,
    namesGroup
      ? `Too few people would be left to approve: ${policy}/${rule} needs one more person from ${group}${author}.`
      : `Too few people would be left to approve: ${plainWords(refused.message).replace(/\.$/, '')}.`,
    otherwise ??
      `First add another person${namesGroup ? ` to ${group}` : ''}: \`countersign invite\` or \`countersign person groups\`.`,
    refused.details,
  )
}

function snapshotAfter(
  found: Governance,
  documents: readonly GovernedDocument[],
  genesis: Genesis,
  featureLevel: number,
): GovernanceSnapshot {
  const standings = new Map(found.standings)
  for (const document of documents) {
    // A new key cannot approve a change that is already open.
    if (document.kind === 'key' && found.governed.key(document.name) === undefined) {
      standings.set(document.name, { state: 'pending' })
    }
  }
  return { genesis, governed: overlay(found.governed, documents), standings, featureLevel }
}

const openMax = 100
