/** What `services rename` and `services retire` both ask and print. */
import { shortId } from '../../base/short-id.js'
import { verifiedSheet } from '../../client/changes/index.js'
import type {
  LifecycleDialog,
  PartsToConfirm,
  ContinuedRun,
  ProposedParts,
} from '../../tasks/service-lifecycle/index.js'
import { decide } from '../changes/decide.js'
import { dryRunJson, foresee, refusalIn } from '../changes/foresee.js'
import { leftOpenNotice } from '../deployments/withdraw-outdated.js'
import { reviewLines, proposalQuestion } from '../present/review.js'
import { signingLines } from '../present/signing.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

export function lifecycleDialog(session: Session): LifecycleDialog {
  return {
    refusalOf: async (part) => refusalIn(await foresee(session, part)),
    confirm: (parts) => confirm(session, parts),
    async activate(changeId) {
      await decide(session, 'activate', [changeId], {})
    },
    warn: session.output.warn,
    onLeftOpen: leftOpenNotice(session),
  }
}

async function confirm(
  session: Session,
  { title, changes, remarks }: PartsToConfirm,
): Promise<void> {
  const { output } = session
  const { remarkStyle: style, detail } = output
  for (const { reviewed } of changes) {
    output.note(
      reviewLines(await verifiedSheet(session, reviewed, !output.json), { style, detail }),
      '',
    )
  }
  output.note(remarks.map((text) => style.yellow(escapeLine(text))))
  if (changes[0] !== undefined) output.note(await signingLines(session, changes[0].message.body))
  await session.confirm(proposalQuestion([{ title }]), () => ({
    changes: changes.map((one) => dryRunJson(one)),
  }))
}

export function printProposed(
  { output }: Session,
  { changeId, changes, remarks }: ProposedParts,
  json: object,
): void {
  output.result({ changeId, state: 'OPEN', changes, remarks, ...json }, () => [
    `change ${changeId}  OPEN`,
  ])
  const ids = changes.map((part) => shortId(part.changeId))
  output.note(`Ask the approvers to run: countersign approve ${ids.join(' ')}`)
}

export function printContinued(
  { output }: Session,
  name: string,
  { hasLeftovers }: ContinuedRun,
): void {
  if (hasLeftovers)
    output.note(`To clear what is left of the old name: countersign services retire ${name}`)
}
