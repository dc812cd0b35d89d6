/**
 * Proposes changes to people, keys and groups. Related writes go into one signed change. Before it is signed, the user
 * sees its effect on open changes and on who can approve.
 */
import type { Genesis } from '../../core/approval/index.js'
import { delayText, findEffects, type IdentityChange } from '../../tasks/people/index.js'
import { proposeOps } from '../changes/propose-change.js'
import { readGovernance, type Governance } from '../../client/changes/governed-documents.js'
import type { Output } from '../output.js'
import { affectedJson, affectedRows } from '../policies/affected-changes.js'
import type { Session } from '../session.js'
import type { TextOptions } from '../shared-options.js'
import { approveAllLine, renewalsJson } from '../standing/renew.js'
import { asDryRunEnd } from '../dry-run.js'
import { keepStandingApprovals, stoppedStandingTexts } from './keep-standing.js'
import { findLeftBehind, leftBehindLines } from './left-behind.js'

export interface IdentityPlan extends IdentityChange {
  /** Next steps to show after proposing. */
  readonly next?: readonly string[]
  readonly json?: object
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
  const { clusterId, genesis } = await session.cluster()
  const client = await session.client()
  const found = await readGovernance(client, genesis)
  const first = await plan(found, genesis)
  const { output } = session
  const effects = await findEffects(
    { client, clusterId, genesis, nowMs: session.environment.wallMs() },
    found,
    first,
    (text) => output.progress(text),
  )
  const { after, openChanges, approvals, delay } = effects
  const leftBehind = await findLeftBehind(session, found.governed, effects)
  if (openChanges.length > 0) {
    output.note('Open changes that this affects:', affectedRows(openChanges, output.columns), '')
  }
  output.note(leftBehindLines(leftBehind))
  const remarks = [
    ...(first.remarks ?? []),
    ...(effects.isReported
      ? []
      : approvals.flatMap(({ message, advice }) => [message, `  ${advice}`])),
    ...(delay === undefined ? [] : [delayText(delay)]),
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
  ).catch(async (thrown: unknown) => {
    const end = asDryRunEnd(thrown)
    await first.report?.()
    throw end.followedBy(await stoppedStandingTexts(session, effects))
  })
  output.note(first.next ?? [])
  const changeId = proposed?.changeId ?? ''
  const further = await first.followUp?.(changeId)
  const renewals = await keepStandingApprovals(session, { changeId, after, losers: effects.losers })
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
