/** `countersign allow` without options. */
import { relatedIfKnown } from '../../client/changes/index.js'
import { standingPathOf } from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { firstFew } from '../../base/wording.js'
import { standingStateText } from '../../domain/changes/index.js'
import { standingText, stepsTexts } from '../../domain/governance/index.js'
import type { StandingView } from '../../domain/queries/index.js'
import { relatedChangeLines } from '../present/related.js'
import { fact } from '../present/review.js'
import { freezeLines } from '../present/standing-state.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

export async function listApprovals(session: Session, name: string | undefined): Promise<void> {
  const { output } = session
  const client = await session.client()
  const { value, revision } = await client.listStanding()
  const approvals = value.approvals.filter((one) => name === undefined || one.name === name)
  if (name !== undefined && approvals.length === 0) throw unknownApproval(name, value.approvals)
  const related =
    name === undefined ? [] : await relatedIfKnown(client, { path: standingPathOf(name) })
  const sheet = { style: output.style, nowMs: session.environment.wallMs() }
  output.result({ approvals, revision }, () =>
    approvals.length === 0
      ? ['There are no standing approvals. To add one, see `countersign allow --help`.']
      : approvals.flatMap((one) => [
          `${output.style.bold(escapeLine(one.name))}: ${standingStateText(one)}`,
          `  ${escapeLine(standingText(one.document, timeText))}`,
          ...stepsTexts(one.document).map((text) => `  ${text}`),
          ...freezeLines(one),
          ...(name === undefined ? [] : detailLines(one)),
          ...relatedChangeLines(related, sheet),
        ]),
  )
}

function detailLines({ people, approvers, maySuspend, changeId }: StandingView): string[] {
  const namesText = (names: readonly string[]): string => escapeLine(names.join(', ')) || 'nobody'
  return [
    ...fact('may use', namesText(people)),
    ...fact('may suspend', namesText(maySuspend)),
    ...fact('approved by', namesText(approvers)),
    ...fact('all terms', `countersign show ${shortId(changeId)}`),
  ]
}

export function unknownApproval(
  name: string,
  known: readonly { readonly name: string }[],
): CountersignError {
  const others =
    known.length === 0 ? '' : `These exist: ${firstFew(known, 20, (one) => one.name)}. `
  return badInput(
    `There is no standing approval ${name}.`,
    `${others}One that still waits for approvals is in \`countersign changes --open\`.`,
  )
}
