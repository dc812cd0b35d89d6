/** Lists what is still open of the keys that a change revokes, or whose person it suspends or removes. */
import type { Governed } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import type { InvitationTerms } from '../../client/api/invitations/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { canSign, isOpenInvitation, subjectText, type Effects } from '../../tasks/people/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { readRecords } from './invitation-records.js'

interface Ending {
  /** The command that ends it. Null if the proposed change does. */
  readonly command: string | null
}

export interface LeftByPerson {
  readonly changes: readonly (Pick<ChangeView, 'changeId' | 'title' | 'state'> & Ending)[]
  readonly invitations: readonly (InvitationTerms & Ending)[]
}

export async function findLeftBehind(
  session: Session,
  before: Governed,
  { after, endedKeys, signedWithEnded }: Effects,
): Promise<LeftByPerson> {
  const records = await Promise.all(endedKeys.map(({ keyId }) => readRecords(session, { keyId })))
  return {
    changes: signedWithEnded.map(({ change, effect }) => ({
      changeId: change.changeId,
      title: change.title,
      state: change.state,
      command: effect === 'voided' ? null : endingCommand(change, after),
    })),
    invitations: records
      .flatMap((found) => [...found.values()])
      .filter((record) => isOpenInvitation(record, before))
      .map(({ terms }) => ({ ...terms, command: `countersign invite ${terms.id} --withdraw` })),
  }
}

export function leftBehindLines({ changes, invitations }: LeftByPerson): readonly string[] {
  const section = (title: string, lines: readonly string[]): readonly string[] =>
    lines.length === 0 ? [] : [title, ...lines, '']
  const ending = ({ command }: Ending): string =>
    command === null ? '    It ends with this change.' : `    To end it: ${command}`
  return [
    ...section(
      'Open changes that were signed with a key that will no longer count:',
      changes.flatMap((one) => [
        `  ${shortId(one.changeId)}  ${one.state}  ${escapeLine(one.title)}`,
        ending(one),
      ]),
    ),
    ...section(
      'Open invitations, which work only while their key counts:',
      invitations.flatMap((one) => [
        `  for ${subjectText(one)}, until ${timeText(one.notAfter)}`,
        ending(one),
      ]),
    ),
  ]
}

/** Only an owner can withdraw a change, and a rejection ends it only as a veto. Suspending its author always does. */
function endingCommand(change: ChangeView, governed: Governed): string {
  const id = shortId(change.changeId)
  const owner = [...governed.keys()].find(
    ({ keyId, person, uses }) =>
      change.explanation.mayWithdraw.includes(person) &&
      uses.includes('propose') &&
      canSign(governed, keyId),
  )
  if (owner !== undefined) return `countersign withdraw ${id} --as ${owner.person}`
  return change.rules.some(({ rule }) => (rule.veto ?? []).length > 0)
    ? `countersign reject ${id} --reason "Its key is revoked"`
    : `countersign person suspend ${escapeLine(change.author)}`
}
